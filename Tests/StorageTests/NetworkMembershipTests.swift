import Catalogue
import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Storage

@Suite struct NetworkMembershipTests {
    let scratch: Scratch
    let database: Storage.Database

    init() throws {
        scratch = try Scratch()
        database = try Storage.Database(at: scratch.path + "/potluck.sqlite")
    }

    @Test func `a node belongs to one network at a time`() throws {
        let founder = NetworkMembership(
            founder: node(1), networkKey: Bytes32(1, 2, 3, 4), certificate: nil, cardVersion: 3)
        try database.write(founder)
        #expect(try database.membership() == founder)
        let certificate = MembershipCertificate(
            subject: node(1), issuer: node(2), network: node(9), issuedAt: WallTime(milliseconds: 5))
        let member = NetworkMembership(
            founder: node(9), networkKey: .zero, certificate: certificate, cardVersion: 4)
        try database.write(member)
        #expect(try database.membership() == member)
    }

    @Test func `certificates are remembered by issuer and subject`() throws {
        func certificate(_ subject: UInt64, _ issuer: UInt64, at time: Int64 = 0) -> Verified<MembershipCertificate> {
            Verified(
                checked: MembershipCertificate(
                    subject: node(subject), issuer: node(issuer), network: node(1),
                    issuedAt: WallTime(milliseconds: time)))
        }
        try database.write([certificate(3, 2), certificate(2, 1), certificate(3, 1)])
        try database.write([certificate(3, 1, at: 8)])
        #expect(try database.certificates() == [certificate(2, 1), certificate(3, 1, at: 8), certificate(3, 2)])
    }

    @Test func `the certificate of a member outlives its card`() throws {
        let certificate = MembershipCertificate(
            subject: node(3), issuer: node(2), network: node(1), issuedAt: WallTime(milliseconds: 5))
        let member = ContactCard(
            nodeID: node(3), agreementKey: .zero, network: node(1), version: 1, name: "n3",
            endpoints: [Endpoint("192.0.2.1:8080")].compactMap { $0 }, url: "http://192.0.2.1:8080", place: nil,
            share: .gigabytes(8), period: .month, certificate: certificate)
        try database.write([
            .member(.news(Verified(checked: .card(member)))), .member(.news(card(1))),
            .member(.news(departure(3, version: 9))),
        ])
        #expect(try database.certificates() == [])
        // The founder has no certificate, and node 7 is unknown.
        try database.write([.member(.forget(node(3))), .member(.forget(node(1))), .member(.forget(node(7)))])
        for database in [database, try Storage.Database(at: scratch.path + "/potluck.sqlite")] {
            #expect(try database.certificates() == [Verified(checked: certificate)])
            #expect(try database.load().news == [])
        }
    }

    @Test func `leaving forgets the network and keeps what is the node's own`() throws {
        let certificate = MembershipCertificate(
            subject: node(1), issuer: node(9), network: node(9), issuedAt: WallTime(milliseconds: 5))
        try database.write(
            NetworkMembership(founder: node(9), networkKey: .zero, certificate: certificate, cardVersion: 4))
        try database.write([Verified(checked: certificate)])
        try database.write(
            InviteRecord(secretHash: .zero, expires: WallTime(milliseconds: 9), usesLeft: 1),
            at: WallTime(milliseconds: 0))
        try database.set("yes", for: .joinedOpenNetwork)
        try database.set("kept", for: .leftNetworks)
        let (own, others) = (holding(of: [1], isOwn: true), holding(of: [2]))
        try database.write([
            .member(.news(card(3))), .member(.ownVersion(7)), .holding(.holding(own)), .holding(.holding(others)),
            .holding(.denial(.publisher(node(5)))), .ledger(ledger(100)),
        ])

        let alone = NetworkMembership(
            founder: node(1), networkKey: Bytes32(1, 2, 3, 4), certificate: nil, cardVersion: 4)
        #expect(try database.leaveNetwork(founding: alone) == [others.file])
        #expect(try database.leftovers() == [others.file], "until their bytes are gone")
        try database.forgetLeftovers(goneFrom: PieceFolder(at: scratch.path + "/files"))
        #expect(try database.leftovers() == [])
        for database in [database, try Storage.Database(at: scratch.path + "/potluck.sqlite")] {
            #expect(try database.membership() == alone)
            #expect(try database.certificates() == [])
            #expect(try database.invites(at: WallTime(milliseconds: 0)) == [])
            #expect(try database.setting(.joinedOpenNetwork) == nil)
            #expect(try database.setting(.leftNetworks) == "kept")
            let restored = try database.load()
            #expect(restored.news == [] && restored.holdings == [own] && restored.lastVersion == 7)
            #expect(restored.denials == [.publisher(node(5)): .unwanted] && restored.ledger == ledger(100))
        }
    }

    @Test func `settings are kept replaced and forgotten`() throws {
        #expect(try database.setting(.seenAs) == nil)
        try database.set("http://a", for: .seenAs)
        try database.set("http://b", for: .seenAs)
        try database.set("x", for: .leftNetworks)
        #expect(try database.setting(.seenAs) == "http://b")
        try database.set(nil, for: .seenAs)
        #expect(try database.setting(.seenAs) == nil)
        #expect(try database.setting(.leftNetworks) == "x")
    }
}
