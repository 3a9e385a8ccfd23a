import Catalogue
import Logging
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// Takes this node into the next network, with its identity, its copies and its bans. One transaction does that, so a node
/// that is killed is in one network or the other.
struct NetworkChange: Sendable {
    let desk: MoveDesk
    let joiner: Joiner
    let settings: LiveSettings
    let logger: Logger

    private var identity: Identity { joiner.card.identity }

    /// The founder goes first, with an invite.
    func merge(with invite: Invite) async throws {
        try await change(isMerge: true, leads: true) { try await joiner.requestAdmission(at: .invite(invite)) }
    }

    /// This node becomes the founder.
    func found() async throws { try await change(isMerge: false, leads: true) { nil } }

    /// - Parameter networks: those that this node is willing to enter.
    func follow(_ member: Member, into networks: Set<NodeID>, isMerge: Bool) async throws {
        try await change(isMerge: isMerge, leads: false) {
            let joined = try await joiner.requestAdmission(at: .accepted(by: member.id, url: member.card.value.url))
            guard networks.contains(joined.founder) else {
                throw AdminError(
                    .failed, "“\(member.card.value.name.printable)” is in another network than it has said.")
            }
            return joined
        }
    }

    /// The name of the list that the members get in a merge; nil if there are none, or too many for a list.
    func listName(for membership: MembershipProtocol) -> String? {
        guard (1...PermittedHolders.namedLimit).contains(membership.fellows.count) else { return nil }
        return (1...).lazy.map { $0 == 1 ? "circle" : "circle-\($0)" }.first { settings.current.lists[$0] == nil }
    }

    /// - Parameter admission: returns nil if this node founds the network.
    private func change(isMerge: Bool, leads: Bool, admission: () async throws -> AcceptedJoin?) async throws {
        try joiner.leaving.enterJoining()
        defer { joiner.leaving.exitJoining() }
        let before = joiner.currentNetwork.membership
        let joined = try await admission()
        guard let old = await joiner.inbox.ask({ $0.membership }) else { throw CancellationError() }
        let (own, now) = (identity.nodeID, SystemClock.wallTime)
        var entry =
            joined.map { Joiner.Entry($0, for: own, after: before) } ?? Joiner.Entry(founding: identity, after: before)
        let network = entry.membership.founder
        guard network != before.founder else { throw AdminError(.conflict, "This node is in that network already.") }

        let ownVote = desk.votes.first { $0.voter == own }
        let vote = MoveVote(by: own, moving: before.founder, to: network, isMerge: isMerge, replacing: ownVote, at: now)
        var record = EarlierNetwork(
            old, votes: desk.votes.filter { $0.voter != own } + [identity.sign(vote).value], isMerge: isMerge,
            isLeader: leads || own == before.founder, at: now)
        record.missingList = isMerge ? listName(for: old) : nil
        let (formerly, members) = (desk.earlier, record.members.map(\.node.id))
        let earlier = Array((formerly + [record]).suffix(EarlierNetwork.limit))
        entry.settings = [
            .earlierNetworks: try Database.text(of: earlier), .votes: nil, .certificateTerms: nil,
        ]
        entry.statements = bans(in: old, for: network, areForAll: isMerge || leads, at: now)
        if leads {
            entry.certificates += members.filter { $0 != network }.map {
                identity.sign(MembershipCertificate(subject: $0, issuer: own, network: network, issuedAt: now))
            }
        }
        if joined == nil { addCharter(after: old, to: &entry, at: now) }

        desk.beginSettling()
        joiner.inbox.post([.file(.circles(earlier.circles(with: own))), .file(.arriving(members + [own]))])
        do {
            try await waitUntilFilesAreConfined()
            try await joiner.enter(entry) {
                desk.state.withLock { $0 = MoveDesk.State(votes: [], earlier: earlier, settlesAt: $0.settlesAt) }
            }
        } catch {
            joiner.inbox.post(.file(.circles(formerly.circles(with: own))))
            throw error
        }
        logger.notice("Moved with the network.", metadata: ["from": "\(before.founder)", "network": "\(network)"])
    }

    /// Until then, the members of the other network could fetch private files.
    private func waitUntilFilesAreConfined() async throws {
        let patience = await joiner.inbox.ask { $0.catalogue.catchUpPatience } ?? .zero
        guard await joiner.inbox.wait(atMost: patience + .seconds(60), until: { !$0.catalogue.isCatchingUp }) else {
            throw AdminError(.failed, "This node is too busy with its files to move now; try again later.")
        }
    }

    /// - Parameter areForAll: whether this node also signs the bans of others that it follows. After a merge, the old founder
    ///   no longer decides for anybody.
    private func bans(in old: MembershipProtocol, for network: NodeID, areForAll: Bool, at now: WallTime)
        -> [Verified<NetworkStatement>]
    {
        old.banned.filter { areForAll || $0.ban.issuer == identity.nodeID }.compactMap { banned in
            let draft = Ban(
                subject: banned.node, issuer: identity.nodeID, network: network,
                sequence: UInt64(clamping: now.milliseconds),
                at: banned.ban.at, includesInvited: banned.ban.includesInvited, reason: banned.ban.reason)
            return banned.node == network ? nil : draft.map { identity.sign($0).part(NetworkStatement.ban) }
        }
    }

    /// The deputies stay, and the network stays open or closed until this node's setting `open` changes.
    private func addCharter(after old: MembershipProtocol, to entry: inout Joiner.Entry, at now: WallTime) {
        let rules = NetworkRules(own: identity.nodeID, founder: identity.nodeID)
        let charter = rules.draftCharter(
            isOpen: old.rules.isOpen ?? joiner.currentNetwork.isOpen,
            deputies: old.rules.deputies.filter { $0 != identity.nodeID },
            at: now)
        entry.statements += charter.map { [identity.sign($0).part(NetworkStatement.charter)] } ?? []
        entry.settings[.signedOpen] = settings.current.isOpen ? "yes" : "no"
    }
}
