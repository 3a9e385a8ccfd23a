import Catalogue
import Foundation
import Membership
import Operations
import Overlay
import Primitives
import Storage
import Testing
import Transport

@testable import Runtime

/// The data directory of a member that does not run. `NetworkTests` renews the identity of a running node.
@Suite final class IdentityRenewalTests {
    private let now = WallTime(milliseconds: 1_800_000_000_000)
    private let founder = Identity.generate()
    private let old = Identity.generate()
    private let friend = Identity.generate().nodeID
    private let directory: DataDirectory
    private let database: Database

    init() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "renewal-\(UUID())")
        directory = try DataDirectory(creating: folder.path(percentEncoded: false))
        try directory.create(IdentityKeys(old))
        database = try Database(at: directory.databasePath)
        let certificate = MembershipCertificate(
            subject: old.nodeID, issuer: founder.nodeID, network: founder.nodeID, issuedAt: now)
        try database.write(
            NetworkMembership(
                founder: founder.nodeID, networkKey: .random(), certificate: founder.sign(certificate).value,
                cardVersion: 7))
    }

    deinit { try? FileManager.default.removeItem(atPath: directory.path) }

    @discardableResult
    private func hold(
        _ number: UInt64, by publisher: Identity, for audience: PermittedHolders = .network
    ) throws -> Holding {
        let (pieces, length) = ([Bytes32(number, 0, 0, 0)], ByteCount.kibibytes(1))
        let draft = Posting(
            file: FileID(geometry: PieceGeometry(length: length), pieces: pieces), publisher: publisher.nodeID,
            length: length, name: "film.mp4", mediaType: "video/mp4", sha256: pieces[0], audience: audience,
            replicas: 2, postedAt: now, expires: now + .seconds(60), sequence: 5)
        let holding = Holding(
            manifest: publisher.sign(try #require(draft)).part { Manifest(posting: $0, pieces: pieces) },
            pieces: Bitfield(count: 1, full: true), sha256: pieces[0], isOwn: publisher.nodeID == old.nodeID)
        try database.write([.holding(.holding(holding))])
        return holding
    }

    @Test func `the new key is a member, and signs the postings and bans of the old one`() throws {
        let posted = try hold(1, by: old, for: .named([old.nodeID, friend]))
        let copy = try hold(2, by: founder)
        let ban = try #require(Ban(subject: friend, issuer: old.nodeID, network: founder.nodeID, sequence: 1, at: now))
        try database.write([.member(.statement(old.sign(ban).part(NetworkStatement.ban)))])
        try database.write(InviteRecord(secretHash: .random(), expires: .latest, usesLeft: 1), at: now)

        let view = try LocalNode.renewIdentity(in: directory.path)
        let new = Identity(try directory.identity()).nodeID
        #expect(
            view
                == IdentityRenewalView(id: new, previous: old.nodeID, postedFiles: 1, privateFiles: 0, wasDeputy: false)
        )
        #expect(try database.invites(at: now) == [])
        let verifier = StatementVerifier(founder: founder.nodeID)
        verifier.learn(
            try database.certificates().map(\.value) + [try #require(try database.membership()?.certificate)])
        let restored = try database.load()
        for statement in restored.statements { _ = try verifier.verify(statement.value) }
        #expect(
            Set(restored.statements.map(\.value.key))
                == Set([(new, old.nodeID), (friend, old.nodeID), (friend, new)].map { .init(subject: $0, issuer: $1) }))

        let renewed = try #require(restored.holdings.first { $0.file == posted.file })
        let posting = try verifier.verify(renewed.manifest.value).value.posting
        #expect(renewed.isOwn && renewed.isComplete && restored.holdings.contains(copy))
        #expect(posting.publisher == new && posting.audience == .named([new, friend].sorted()))
        #expect(posting.name == "film.mp4" && posting.expires == now + .seconds(60) && posting.replicas == 2)
        #expect(restored.withdrawals.map { $0.statement.value.voids(posted.manifest.value.posting) } == [true])
        #expect(restored.withdrawals.map(\.audiences) == [[posted.manifest.value.posting.audience]])
    }

    @Test func `a file that was being withdrawn is not posted again`() throws {
        let posting = try hold(1, by: old).manifest.value.posting
        let withdrawal = RememberedWithdrawal(old.sign(Withdrawal(of: posting, at: now)), isEffective: true)
        try database.write([.holding(.withdrawal(withdrawal))])
        #expect(try LocalNode.renewIdentity(in: directory.path).postedFiles == 0)
        #expect(try database.load().holdings.map(\.manifest.value.posting) == [posting])
    }

    @Test(arguments: [false, true])
    func `after a crash, the node has the identity that signed its postings`(isCommitted: Bool) throws {
        try hold(1, by: old)
        let renewal = IdentityRenewal(old: old)
        try directory.prepare(successor: IdentityKeys(renewal.new))
        if isCommitted { try renewal.commit(to: database, at: now) }

        let identity = try Identity(in: directory, database)
        #expect(identity.nodeID == (isCommitted ? renewal.new : old).nodeID)
        #expect(try NetworkMembership(of: identity, in: database).member == identity.nodeID)
        #expect(try directory.identity() == IdentityKeys(identity))
        #expect(try directory.successor() == nil)
        let restored = try database.load()
        #expect(restored.holdings.map(\.manifest.value.posting.publisher) == [identity.nodeID])
        #expect(restored.statements.count == (isCommitted ? 1 : 0))
    }

    @Test func `a founder and a node that is leaving are refused, and keep their keys`() throws {
        func refusal() throws -> String {
            try #require(throws: AdminError.self) { try LocalNode.renewIdentity(in: directory.path) }.sentence
        }
        try database.set(LeavingGate.text(now), for: .leaving)
        #expect(try refusal().hasPrefix("This node is leaving its network;"))
        try database.write(NetworkMembership(foundedBy: old))
        #expect(try refusal().hasPrefix("This node founded its network,"))
        // A node that never had a member has nothing to leave.
        #expect(try refusal().contains(" join <invite>`") && !refusal().contains(" leave`"))
        #expect(try directory.identity() == IdentityKeys(old))
        #expect(try directory.successor() == nil)
    }
}
