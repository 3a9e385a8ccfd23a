import Catalogue
import Library
import Membership
import Operations
import Overlay
import Primitives
import Storage
import Transport
import Workers

/// Invites and bans members, and lets this node join and leave.
struct MemberAdmission: MemberOperations {
    let inbox: Inbox
    let commands: DurableCommands
    let identity: Identity
    let currentNetwork: CurrentNetwork
    let writeQueue: DurableWriteQueue
    let card: OwnContactCard
    let joiner: Joiner
    let leaver: Leaver
    let admitsNewcomers: Bool

    func invite(uses: Int, lifetime: Duration, for purpose: InvitePurpose?) async throws -> String {
        if let name = purpose?.account, joiner.library.read({ $0.accounts[name] }) == nil || purpose?.kind == .merge {
            throw AdminError(
                .unknown, "There is no account “\(name.excerpt)” to support; `\(program) account list` shows all.")
        }
        guard admitsNewcomers || purpose?.kind == .supporter else {
            throw AdminError(
                .conflict,
                "This node admits no newcomers; remove “admitNewcomers” from its settings and use `\(program) restart`, or ask "
                    + "another member for an invite.")
        }
        let (now, known) = (SystemClock.wallTime, joiner.library.checkedTimes().known)
        let invite = Invite(
            inviter: identity.nodeID, network: currentNetwork.membership.founder,
            url: card.url + (purpose?.account.map { "/" + $0 } ?? ""), expires: now + lifetime,
            purpose: purpose.map { $0.kind == .merge ? .merge : .supporter } ?? .member)
        do {
            let record = InviteRecord(secretHash: invite.id, expires: invite.expires, usesLeft: uses)
            try await writeQueue.perform { database in
                try database.write(record, at: known)
                guard let purpose else { return }
                let usable = Set(try database.invites(at: known).map(\.id))
                var purposes = try Self.purposes(in: database).filter { usable.contains($0.key) }
                purposes[record.id] = purpose
                try database.set(encoding: purposes, for: .invitePurposes)
            }
        } catch {
            throw AdminError(.failed, "The invite could not be saved: \(error)")
        }
        return invite.description
    }

    func invites() async throws -> [InviteUsageView] {
        let now = SystemClock.wallTime
        do {
            let invites = try await writeQueue.perform { try $0.invites(at: now) }
            return await views(of: invites)
        } catch {
            throw AdminError(.failed, "The invites could not be read: \(error)")
        }
    }

    func revoke(_ words: [String]) async throws -> [InviteUsageView] {
        let (own, now) = (identity.nodeID, SystemClock.wallTime)
        do {
            // The look-up and the revocation are one job on the queue, so that no node can use an invite in between.
            let revoked = try await writeQueue.perform { database in
                let meant = try InviteLookup(own: own, usable: database.invites(at: now)).invites(meantBy: words)
                try database.revoke(meant.map(\.secretHash))
                return meant
            }
            return await views(of: revoked)
        } catch let error as StorageError {
            throw AdminError(.failed, "The invites were not revoked: \(error)")
        }
    }

    private func views(of invites: [InviteRecord]) async -> [InviteUsageView] {
        let membership = await inbox.ask { $0.membership }
        let purposes = try? await writeQueue.perform(Self.purposes)
        return invites.map { invite in
            var view = InviteUsageView(invite) { membership?[$0]?.card.value.name }
            view.purpose = purposes?[invite.id]
            return view
        }
    }

    /// Only for showing them, by the IDs of the invites.
    @Sendable private static func purposes(in database: Database) throws -> [String: InvitePurpose] {
        try database.setting(decoding: .invitePurposes) ?? [:]
    }

    func join(_ peer: String, isFromWebsite: Bool) async throws -> JoinResult {
        var joiner = joiner
        if isFromWebsite { joiner.client = joiner.client.confined(at: joiner.card) }
        return try await joiner.join(peer)
    }

    func leave(within limit: Duration) async throws -> HandoverProgress { try await leaver.leave(within: limit) }

    func publish(_ draft: NetworkStatement) async throws {
        let statement =
            switch draft {
            case .ban(let ban): identity.sign(ban).part(NetworkStatement.ban)
            case .charter(let charter): identity.sign(charter).part(NetworkStatement.charter)
            case .revocation(let revocation): identity.sign(revocation).part(NetworkStatement.revocation)
            }
        try await commands.perform(.publish(statement))
    }
}
