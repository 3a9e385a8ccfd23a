import Catalogue
@_spi(Verification) import Primitives
import Testing

@testable import Overlay
@testable import Simulation

@Suite struct CommandTests {
    private let id = IncomingRequestID(7)
    private let now: Instant
    private var overlay: OverlayNode
    private var answer: OverlayNode.Action { .persist([], then: [.commandEnded(id, isCarriedOut: true)]) }

    init() throws {
        let network = VirtualNetwork.settled(3, seed: 1)
        (overlay, now) = (try #require(network.nodes[0].process?.overlay), network.now)
    }

    @Test mutating func `a denial is answered after its record`() {
        let actions = handle(.command(.deny(.file(FileID(Bytes32(1, 2, 3, 4))), .legal), id))
        #expect(actions.contains(where: Self.writes) && actions.last == answer)
    }

    @Test mutating func `a withdrawal is answered only when it is signed and written`() throws {
        let (length, piece) = (ByteCount(100), Bytes32(1, 1, 1, 1))
        let file = FileID(geometry: PieceGeometry(length: length), pieces: [piece])
        let posting = Posting(
            file: file, publisher: overlay.catalogue.own, length: length, name: "a", mediaType: "text/plain",
            sha256: piece, audience: .network, keyHash: nil, replicas: 1, postedAt: WallTime(milliseconds: 1),
            expires: nil, sequence: 1)
        let posted = handle(
            .command(.post([Verified(checked: Manifest(posting: try #require(posting), pieces: [piece]))]), id))
        #expect(posted.contains(where: Self.writes) && posted.contains(answer))

        let unsigned = handle(.command(.withdraw(file), id))
        let draft = try #require(unsigned.compactMap { if case .sign(let draft) = $0 { draft } else { nil } }.first)
        #expect(unsigned == [.sign(draft)])
        let signed = handle(.signed(Verified(checked: draft)))
        #expect(signed.contains(where: Self.writes) && signed.last == answer)
        #expect(handle(.command(.withdraw(file), id)) == [answer])
    }

    private static func writes(_ action: OverlayNode.Action) -> Bool {
        if case .persist(let records, _) = action { !records.isEmpty } else { false }
    }

    private mutating func handle(_ event: OverlayNode.Event) -> [OverlayNode.Action] {
        var actions: [OverlayNode.Action] = []
        overlay.handle(event, at: now, into: &actions)
        return actions
    }
}
