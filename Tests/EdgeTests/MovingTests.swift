import Primitives
import Routing
import Synchronization
import Testing
import Transport

@testable import Edge

@Suite("Readers while the network moves")
struct MovingTests {
    private final class Moves: MoveBackend {
        let waits = Mutex(0)
        let hasBegun: Bool

        init(hasBegun: Bool) { self.hasBegun = hasBegun }

        /// At the latest, the move begins as the reader's first wait ends.
        var isSettling: Bool { hasBegun || waits.withLock { $0 > 0 } }

        func answer(_ question: MoveQuestion, from signer: NodeID) throws(HTTPError) -> MoveAnswer {
            throw HTTPError(.forbidden, "No.")
        }
        func take(_ arrivals: Arrivals, from sender: NodeID) async throws(HTTPError) {}
    }

    @Test(arguments: [true, false], [true, false])
    func `a reader who has waited before the move began waits once more`(isFileKept: Bool, holderArrives: Bool)
        async throws
    {
        try await read(during: Moves(hasBegun: false), isFileKept: isFileKept, holderArrives: holderArrives)
    }

    @Test(arguments: [true, false], [true, false])
    func `a reader whose holder is gone again after a wait in the move waits once more`(
        isFileKept: Bool, holderArrives: Bool
    )
        async throws
    {
        try await read(during: Moves(hasBegun: true), isFileKept: isFileKept, holderArrives: holderArrives)
    }

    private func read(during moves: Moves, isFileKept: Bool, holderArrives: Bool) async throws {
        let holder = NodeID(Bytes32(9, 9, 9, 9))
        let world = try await EdgeWorld(copy: .none, moves: moves)
        world.routing.apply(.fileGone(world.file))
        world.backend.onResolve.withLock {
            $0 = { file in
                let waits = moves.waits.withLock {
                    $0 += 1
                    return $0
                }
                let hasArrived = waits > 1 && holderArrives
                if hasArrived { world.route(holder, url: "http://other.example:81", remaining: .gigabytes(1)) }
                if hasArrived || isFileKept {
                    world.routing.apply(.file(world.facts(of: file, .none, holders: [holder])))
                }
            }
        }
        let status = try await world.client().exchange(world.get()).status
        #expect(status == (holderArrives ? 302 : isFileKept ? 503 : 404))
        #expect(moves.waits.withLock { $0 } == 2)
        world.backend.onResolve.withLock { $0 = nil }
        await world.stop()
    }
}
