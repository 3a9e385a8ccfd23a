import Catalogue
import Membership
import Overlay
import Primitives
import Testing

@testable import Simulation

@Suite struct PeerRequestTests {
    private static let file = FileID(Bytes32(1, 2, 3, 4))
    private static let node = NodeID(Bytes32(5, 6, 7, 8))
    private static let card = ContactCard(
        nodeID: node, agreementKey: .zero, network: node, version: 1, name: "a node",
        endpoints: [Endpoint(address: .v4(0xC000_0201), port: 8080)], url: "http://192.0.2.1:8080", place: nil,
        share: .zero, period: .month, certificate: nil)
    private static let requests: [PeerRequest] = [
        .catalogue(.lookUp(file)), .catalogue(.pieces(file)), .introduce([]), .introduce([], wantsTable: false),
        .prove(nonce: Bytes32(1, 1, 1, 1), by: card),
        .callBack(card), .rules(.compare(digest: 7)), .rules(.exchange([], wanted: [8, 9])),
        .batch([.manifest(file), .pieces(file)]),
    ]
    private static let answers: [PeerAnswer] = [
        .catalogue(.unknown), .catalogue(.noted), .table([]),
        .proof(URLProof(node: node, nonce: Bytes32(1, 1, 1, 1), url: card.url)),
        .dialBack(
            DialBackResult(url: .answered, endpoints: [DialBackResult.EndpointResult(card.endpoints[0], .silent)])),
        .dialBack(DialBackResult(url: .untried, endpoints: [], newer: card)), .rules(.same), .rules(.held([7, 8])),
        .rules(.statements([])), .batch([.unknown, .noted]),
    ]

    @Test(arguments: requests)
    func `a request reads back as it was`(request: PeerRequest) throws {
        #expect(try PeerRequest(wireBytes: request.wireBytes) == request)
        #expect(request.wireCount == request.wireBytes.count)
    }

    @Test(arguments: answers)
    func `an answer reads back as it was`(answer: PeerAnswer) throws {
        #expect(try PeerAnswer(wireBytes: answer.wireBytes) == answer)
        #expect(answer.wireCount == answer.wireBytes.count)
    }

    @Test(arguments: requests)
    func `a request of another version is refused by that name`(request: PeerRequest) {
        var bytes = request.wireBytes
        bytes[0] = 9
        #expect(throws: WireError.unknownVersion(9)) { try PeerRequest(wireBytes: bytes) }
    }

    @Test(arguments: requests)
    func `a request that ends early, or goes on, is refused`(request: PeerRequest) {
        let bytes = request.wireBytes
        for length in bytes.indices {
            #expect(throws: WireError.self) { try PeerRequest(wireBytes: bytes.prefix(length)) }
        }
        #expect(throws: WireError.trailingBytes(1)) { try PeerRequest(wireBytes: bytes + [0]) }
    }

    @Test
    func `a table that claims more than it holds costs nothing`() {
        #expect(throws: WireError.tooLong(what: "news", count: 0xFFFF_FFFF, limit: tableLimit)) {
            try PeerAnswer(wireBytes: [1, 2, 0xFF, 0xFF, 0xFF, 0xFF])
        }
        #expect(throws: WireError.truncated) { try PeerAnswer(wireBytes: [1, 2, 0, 0, 0x70, 0]) }
    }
}
