@_spi(Verification) import Primitives
import Testing

@testable import Membership

/// The founder has invited `old`, whose owner has renewed its identity as `new`.
@Suite struct KeyRevocationTests {
    private static let now = WallTime(milliseconds: 1_800_000_000_000)
    private static let founder = node(1)
    private let deputy = Self.node(2)
    private let own = Self.node(3)
    private let old = Self.node(4)
    private let new = Self.node(5)
    private let thief = Self.node(6)
    private let early = Self.node(7)
    private let late = Self.node(8)
    private let guest = Self.node(9)

    private static func node(_ number: UInt64) -> NodeID { NodeID(Bytes32(SeededGenerator.mix(number), number, 0, 0)) }

    private func certificate(_ subject: NodeID, by issuer: NodeID, after seconds: Int = -600) -> MembershipCertificate {
        MembershipCertificate(
            subject: subject, issuer: issuer, network: Self.founder, issuedAt: Self.now + .seconds(seconds))
    }

    private var certificates: [MembershipCertificate] {
        [
            certificate(deputy, by: Self.founder), certificate(old, by: Self.founder),
            certificate(early, by: old, after: -60), certificate(new, by: old, after: 0),
        ]
    }

    private func revocation(_ node: NodeID, for successor: NodeID, after seconds: Int = 0) -> NetworkStatement {
        let at = Self.now + .seconds(seconds)
        return .revocation(KeyRevocation(node: node, successor: successor, network: Self.founder, at: at).signed)
    }

    private func ban(
        _ subject: NodeID, by issuer: NodeID, sequence: UInt64 = 1, after seconds: Int = 0, isLifted: Bool = false
    ) throws -> NetworkStatement {
        let ban = Ban(
            subject: subject, issuer: issuer, network: Self.founder, sequence: sequence,
            at: Self.now + .seconds(seconds), isLifted: isLifted)
        return .ban(try #require(ban).signed)
    }

    private func charter(_ deputies: NodeID...) throws -> NetworkStatement {
        let charter = Charter(
            issuer: Self.founder, network: Self.founder, version: 1, isOpen: false, deputies: deputies)
        return .charter(try #require(charter).signed)
    }

    /// A member that has received these statements, and knows the usual certificates and further ones.
    private func member(
        as id: NodeID? = nil, followsBans: Bool = true, _ statements: [NetworkStatement],
        knowing more: [MembershipCertificate] = []
    ) -> MembershipProtocol {
        let (id, all) = (id ?? own, certificates + more)
        let card = ContactCard(
            nodeID: id, agreementKey: .zero, network: Self.founder, version: 1, name: "attic",
            endpoints: [Endpoint(address: .v4(0xC000_0201), port: 8080)], url: "http://192.0.2.1:8080", place: nil,
            share: .gigabytes(8), period: .month,
            certificate: all.first { $0.subject == id } ?? certificate(id, by: Self.founder))
        var member = MembershipProtocol(
            own: Verified(checked: card), known: [], certificates: all.map { Verified(checked: $0) }, lastVersion: 0,
            settings: MembershipProtocol.Settings(pulse: .seconds(1), followsBans: followsBans),
            generator: SeededGenerator(seed: 1))
        var actions: [MembershipProtocol.Action] = []
        member.handle(.rules(statements.map { Verified(checked: $0) }), at: .zero, into: &actions)
        return member
    }

    private func excluded(_ statements: NetworkStatement..., knowing more: [MembershipCertificate] = []) -> Set<NodeID>
    {
        Set(member(statements, knowing: more).banned.map(\.node))
    }

    @Test func `a revoked key is excluded with those that it invites later, even where no bans are followed`() {
        let more = [certificate(late, by: old, after: 1), certificate(guest, by: late, after: 2)]
        for followsBans in [true, false] {
            let member = member(followsBans: followsBans, [revocation(old, for: new)], knowing: more)
            #expect(member.banned.map(\.node) == [old, late, guest].sorted())
            #expect(member.banned.allSatisfy { $0.ban.isRevocation && $0.ban.subject == old })
            #expect(member.rules.isBinding(revocation(old, for: new)))
        }
    }

    @Test func `a successor can invite others, and renew its own identity`() {
        let more = [certificate(guest, by: new, after: 5), certificate(late, by: new, after: 9)]
        #expect(excluded(revocation(old, for: new), revocation(new, for: late, after: 9), knowing: more) == [old, new])
    }

    @Test func `nothing undoes a revocation`() throws {
        let pardon = try ban(old, by: Self.founder, isLifted: true)
        // This ban has the same key as the revocation.
        let replacement = try ban(new, by: old, sequence: StatementVersion.limit - 1)
        #expect(excluded(revocation(old, for: new), pardon, replacement) == [old])
        #expect(excluded(replacement, pardon, revocation(old, for: new)) == [old])
    }

    @Test func `two successors are both excluded until the founder or a deputy confirms one`() throws {
        let more = [certificate(thief, by: old, after: 30), certificate(guest, by: thief, after: 40)]
        let (owners, thiefs) = (revocation(old, for: new), revocation(old, for: thief, after: 30))
        #expect(excluded(owners, thiefs, knowing: more) == [old, new, thief, guest])
        for (issuer, confirms) in [(Self.founder, true), (deputy, true), (early, false), (old, false)] {
            let (appointment, pardon) = (try charter(deputy), try ban(new, by: issuer, isLifted: true))
            let expected = Set([old, thief, guest] + (confirms ? [] : [new]))
            #expect(excluded(appointment, owners, thiefs, pardon, knowing: more) == expected)
            #expect(excluded(appointment, pardon, thiefs, owners, knowing: more) == expected)
        }
    }

    @Test func `members that a backdated revocation excludes return when the successor is confirmed`() throws {
        let more = [certificate(thief, by: old, after: -300)]
        let (owners, thiefs) = (revocation(old, for: new), revocation(old, for: thief, after: -300))
        #expect(excluded(thiefs, owners, knowing: more) == [old, new, thief, early])
        #expect(
            excluded(thiefs, owners, try ban(new, by: Self.founder, isLifted: true), knowing: more) == [old, thief])
    }

    @Test func `naming members that others have invited as successors does them no harm`() {
        let more = [certificate(guest, by: Self.founder)]
        #expect(excluded(revocation(old, for: deputy), revocation(old, for: guest), knowing: more) == [old])
    }

    @Test func `a banned member does not escape by renewing, whatever times it states`() throws {
        let more = [certificate(late, by: new, after: 1), certificate(guest, by: late, after: 120)]
        let (first, second) = (revocation(old, for: new), revocation(new, for: late, after: 1))
        for issuer in [Self.founder, own] {
            let later = try ban(old, by: issuer, after: 60)
            #expect(excluded(later, first, second, knowing: more) == [old, new, late, guest])
            let lifted = try ban(old, by: issuer, sequence: 2, isLifted: true)
            #expect(excluded(later, first, second, lifted, knowing: more) == [old, new])
        }
    }

    @Test func `a revoked deputy decides nothing, and neither does its successor`() throws {
        let bans = [try ban(deputy, by: old), try ban(guest, by: old), try ban(early, by: new)]
        let member = member([try charter(old), revocation(old, for: new)] + bans)
        #expect(member.rules.deputies == [] && member.banned.map(\.node) == [old])
    }

    @Test func `revocations that concern the founder, name their own key or another network are ignored`() {
        let foreign = KeyRevocation(node: old, successor: new, network: guest, at: Self.now).signed
        let invalid = [
            revocation(Self.founder, for: new), revocation(old, for: Self.founder), revocation(old, for: old),
            .revocation(foreign),
        ]
        #expect(member(invalid).rules.statements == [])
    }

    @Test func `a node learns that it is excluded because of a revoked key`() {
        let (owners, thiefs) = (revocation(old, for: new), revocation(old, for: thief))
        #expect(member(as: old, [owners]).ownBan?.ban.reason == "its key was revoked")
        #expect(member(as: old, [owners]).banned == [])
        #expect(member(as: new, [owners]).ownBan == nil)
        #expect(member(as: new, [owners, thiefs]).ownBan?.ban.reason == "a revoked key has two successors")
    }

    @Test func `only the first two revocations of a key are kept, and all members share them`() {
        let first = [revocation(old, for: new), revocation(old, for: thief)]
        let further = (100..<110).map { revocation(old, for: Self.node($0), after: -1) }
        let rules = member([first[0], revocation(old, for: new, after: -9), first[1]] + further).rules
        #expect(Set(rules.statements.map(\.value)) == Set(first) && rules.shared == rules.statements)
    }

    @Test func `the identities of one member cannot use up the room for the revocations of others`() {
        let limit = MembershipProtocol.revokedKeysPerBranch
        let identities = (0..<UInt64(limit + 10)).map { Self.node(100 + $0) }
        let more = [certificate(guest, by: Self.founder)] + identities.map { certificate($0, by: guest) }
        let member = member(identities.map { revocation($0, for: late) } + [revocation(old, for: new)], knowing: more)
        #expect(member.rules.revokedKeys == Set(identities.prefix(limit) + [old]))
        #expect(!member.hasRoom(toRevoke: guest) && member.hasRoom(toRevoke: deputy))
    }

    @Test func `no more keys are remembered than the limit for the whole network`() {
        let limit = MembershipProtocol.revokedKeyLimit
        let keys = (0..<UInt64(limit + 1)).map { Self.node(100 + $0) }
        let member = member(
            keys.map { revocation($0, for: late) }, knowing: keys.map { certificate($0, by: Self.founder) })
        #expect(member.rules.revokedKeys == Set(keys.prefix(limit)))
    }
}
