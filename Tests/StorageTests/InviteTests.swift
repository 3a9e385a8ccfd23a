import Primitives
import Testing

@testable import Storage

@Suite struct InviteTests {
    let scratch: Scratch
    let database: Storage.Database
    let now = WallTime(milliseconds: 1_000_000)
    let later = WallTime(milliseconds: 2_000_000)
    let secret = Bytes32(1, 1, 1, 1)

    init() throws {
        scratch = try Scratch()
        database = try Storage.Database(at: scratch.path + "/potluck.sqlite")
    }

    @Test func `is good for as many nodes as it has uses`() throws {
        try database.write(InviteRecord(secretHash: secret, expires: later, usesLeft: 2), at: now)
        #expect(try database.redeem(secret, by: node(1), at: now) == .redeemed)
        #expect(
            try database.invites(at: now) == [
                InviteRecord(secretHash: secret, expires: later, usesLeft: 1, joined: [node(1)])
            ])
        #expect(try database.redeem(secret, by: node(2), at: now) == .redeemed)
        #expect(try database.redeem(secret, by: node(3), at: now) == .usedUp)
        #expect(try database.invites(at: now) == [])
    }

    @Test func `costs no second use for who asks again`() throws {
        try database.write(InviteRecord(secretHash: secret, expires: later, usesLeft: 1), at: now)
        #expect(try database.redeem(secret, by: node(1), at: now) == .redeemed)
        #expect(try database.redeem(secret, by: node(1), at: now) == .redeemed)
        #expect(try database.redeem(secret, by: node(2), at: now) == .usedUp)
    }

    @Test func `is worth nothing once expired or when nobody made it`() throws {
        try database.write(InviteRecord(secretHash: secret, expires: later, usesLeft: 1), at: now)
        #expect(try database.redeem(secret, by: node(1), at: later) == .expired)
        #expect(try database.redeem(Bytes32.zero, by: node(1), at: now) == .unknown)
        #expect(try database.redeem(secret, by: node(1), at: now) == .redeemed)
    }

    @Test func `is forgotten long after it expired`() throws {
        try database.write(InviteRecord(secretHash: secret, expires: later, usesLeft: 1), at: now)
        let muchLater = later + .seconds(31 * 86_400)
        try database.write(
            InviteRecord(secretHash: .zero, expires: muchLater + .seconds(1), usesLeft: 1), at: muchLater)
        #expect(try database.redeem(secret, by: node(1), at: muchLater) == .unknown)
    }

    @Test func `is listed while it can be used, with the nodes that joined with it`() throws {
        let (first, last) = (Bytes32(3, 0, 0, 0), Bytes32(2, 0, 0, 0))
        try database.write(InviteRecord(secretHash: last, expires: later, usesLeft: 1), at: now)
        try database.write(InviteRecord(secretHash: first, expires: now + .seconds(1), usesLeft: 3), at: now)
        for number in [2, 1] as [UInt64] {
            #expect(try database.redeem(first, by: node(number), at: now) == .redeemed)
        }
        let unused = InviteRecord(secretHash: last, expires: later, usesLeft: 1)
        #expect(
            try database.invites(at: now) == [
                InviteRecord(
                    secretHash: first, expires: now + .seconds(1), usesLeft: 1, joined: [node(1), node(2)]),
                unused,
            ])
        #expect(try database.invites(at: now + .seconds(1)) == [unused])
        #expect(try database.invites(at: later) == [])
    }

    @Test func `admits no further node once revoked, and who joined with it may ask again`() throws {
        let other = Bytes32(2, 2, 2, 2)
        for secret in [secret, other] {
            try database.write(InviteRecord(secretHash: secret, expires: later, usesLeft: 5), at: now)
        }
        #expect(try database.redeem(secret, by: node(1), at: now) == .redeemed)
        try database.revoke([secret, .zero])
        #expect(try database.redeem(secret, by: node(2), at: now) == .usedUp)
        #expect(try database.redeem(secret, by: node(1), at: now) == .redeemed)
        #expect(try database.invites(at: now) == [InviteRecord(secretHash: other, expires: later, usesLeft: 5)])
        #expect(try database.setDamagedAside().isNone)
        try database.revoke([other])
        #expect(try database.invites(at: now) == [])
    }

    @Test func `is redeemed no more often than allowed however many ask at once`() async throws {
        try database.write(InviteRecord(secretHash: secret, expires: later, usesLeft: 5), at: now)
        let (database, secret, now) = (database, secret, now)
        let admitted = try await withThrowingTaskGroup(of: Redemption.self) { group in
            for number in 1...40 as ClosedRange<UInt64> {
                group.addTask { try database.redeem(secret, by: node(number), at: now) }
            }
            return try await group.reduce(into: 0) { $0 += $1 == .redeemed ? 1 : 0 }
        }
        #expect(admitted == 5)
    }
}
