import Membership
import Overlay
import Primitives
import Testing

@testable import Storage

@Suite("A database that catches up") struct CatchingUpTests {
    @Test(arguments: [false, true]) func `keeps its cards of members, unless the network has moved`(hasMoved: Bool)
        throws
    {
        let scratch = try Scratch()
        func database(_ name: String, founder: UInt64, cardVersion: UInt64) throws -> Database {
            let database = try Database(at: "\(scratch.path)/\(name)")
            let membership = NetworkMembership(
                founder: node(founder), networkKey: .zero, certificate: nil, cardVersion: 1)
            try database.enter(membership, certificates: [], table: [card(3, version: cardVersion)], settings: [:])
            return database
        }
        let old = try database("old", founder: 1, cardVersion: 1)
        try database("newer", founder: hasMoved ? 2 : 1, cardVersion: 2).checkpoint()
        try old.catchUp(with: scratch.path + "/newer") {}
        #expect(try old.load().news == [card(3, version: hasMoved ? 2 : 1)])
        withExtendedLifetime(scratch) {}
    }
}
