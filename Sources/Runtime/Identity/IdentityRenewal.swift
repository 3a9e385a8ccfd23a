import Catalogue
import Membership
import Operations
import Overlay
import Primitives
import Storage
import Transport

/// Replaces the keys of a member. The old key certifies the new one, and revokes itself.
struct IdentityRenewal: Sendable {
    let old: Identity
    let new = Identity.generate()

    /// A description of the planned renewal.
    /// - Throws: a sentence for the operator if the node cannot renew its identity.
    func preview(in database: Database) throws -> IdentityRenewalView {
        let founder = try renewableMembership(in: database).founder
        let restored = try database.load()
        let posted = postedFiles(in: restored)
        let wasDeputy = restored.statements.contains { statement in
            guard case .charter(let charter) = statement.value else { return false }
            return charter.issuer == founder && charter.deputies.contains(old.nodeID)
        }
        return IdentityRenewalView(
            id: new.nodeID, previous: old.nodeID, postedFiles: posted.count,
            privateFiles: posted.count(where: \.file.isPrivate), wasDeputy: wasDeputy)
    }

    /// Renews the identity of a node that has stopped. The caller must hold the directory's lock.
    ///
    /// A single database transaction commits the renewal. If the process is killed before the commit, the node starts
    /// with the old identity, and nothing has changed. If the process is killed after the commit,
    /// `Identity.init(in:_:)` installs the new keys at the next start.
    func perform(in directory: DataDirectory, _ database: Database, at now: WallTime) throws {
        try directory.prepare(successor: IdentityKeys(new))
        try commit(to: database, at: now)
        try directory.succeed(keepingOldAs: old.nodeID.short.description)
    }

    func commit(to database: Database, at now: WallTime) throws {
        var membership = try renewableMembership(in: database)
        let (network, restored) = (membership.founder, try database.load())
        let certificate = MembershipCertificate(
            subject: new.nodeID, issuer: old.nodeID, network: network, issuedAt: now)
        membership.certificate = old.sign(certificate).value
        let revocation = old.sign(KeyRevocation(node: old.nodeID, successor: new.nodeID, network: network, at: now))
        try database.renewIdentity(
            membership, statements: [revocation.part(NetworkStatement.revocation)] + bans(in: restored),
            files: fileChanges(in: restored, at: now))
    }

    private func renewableMembership(in database: Database) throws -> NetworkMembership {
        let membership = try NetworkMembership(of: old, in: database)
        guard membership.certificate != nil else {
            let remedy =
                try database.hadMembers(besides: old.nodeID)
                ? "hand over to a member with `\(program) network --founder <member>`. If none is left, "
                    + "`\(program) leave` gives this node a new key."
                : "join another node's network with `\(program) join <invite>`, and then run this command again."
            throw AdminError(
                .conflict,
                "This node founded its network, which is named after its key, so the key cannot be replaced; first "
                    + remedy)
        }
        guard try database.setting(.leaving) == nil else {
            throw AdminError(
                .conflict, "This node is leaving its network; to stay and renew its identity, join the network again.")
        }
        return membership
    }

    /// The files that were posted with the old key and not withdrawn. A withdrawn file can still be among the holdings
    /// if the node was killed during the withdrawal.
    private func postedFiles(in restored: RestoredState) -> [Holding] {
        let withdrawals = ownWithdrawals(in: restored)
        return restored.holdings.filter { holding in
            holding.isOwn && withdrawals[holding.file]?.statement.value.voids(holding.manifest.value.posting) != true
        }
    }

    private func ownWithdrawals(in restored: RestoredState) -> [FileID: RememberedWithdrawal] {
        let own = restored.withdrawals.filter { $0.publisher == old.nodeID }
        return Dictionary(own.map { ($0.file, $0) }) { first, _ in first }
    }

    /// The postings signed with the new key, and the withdrawals of those of the old key.
    func fileChanges(in restored: RestoredState, at now: WallTime) -> [StoredCatalogueChange] {
        // Unsigned withdrawals are dropped, because the withdrawals below cover them.
        var changes = restored.owed.map { StoredCatalogueChange.withdrawalToSignRemoved($0.file) }
        let earlier = ownWithdrawals(in: restored)
        for holding in postedFiles(in: restored) {
            let posting = holding.manifest.value.posting
            let signed = new.sign(posting.draft(bySuccessor: new.nodeID))
            let renewed = holding.under(signed, isOwn: true)
            let others = (earlier[holding.file]?.audiences ?? []).filter { $0 != posting.audience }
            let withdrawal = RememberedWithdrawal(
                old.sign(Withdrawal(forGood: posting, at: now)), isEffective: true,
                audiences: Array(([posting.audience] + others).prefix(RememberedWithdrawal.audienceLimit)))
            changes += [.holding(renewed), .withdrawal(withdrawal)]
        }
        return changes
    }

    /// The bans that the old key issued, signed again with the new key.
    private func bans(in restored: RestoredState) -> [Verified<NetworkStatement>] {
        restored.statements.compactMap { statement in
            guard case .ban(let ban) = statement.value, ban.issuer == old.nodeID else { return nil }
            let draft = Ban(
                subject: ban.subject, issuer: new.nodeID, network: ban.network, sequence: ban.sequence, at: ban.at,
                includesInvited: ban.includesInvited, isLifted: ban.isLifted, reason: ban.reason)
            return draft.map { new.sign($0).part(NetworkStatement.ban) }
        }
    }
}
