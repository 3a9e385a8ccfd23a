import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Transport
import Workers

/// Moves this node into another network.
struct Joiner: Sendable {
    let inbox: Inbox
    var client: PeerClient
    let statementVerifier: StatementVerifier
    let datagrams: DatagramTransport
    let currentNetwork: CurrentNetwork
    let writeQueue: DurableWriteQueue
    let card: OwnContactCard
    let library: Library
    let leaving: LeavingGate
    let advertised: @Sendable () -> AdvertisedAddressSnapshot

    /// How long to wait until a host name resolves, and the pause between two look-ups.
    private static let patience = Duration.seconds(120)
    private static let pause = Duration.seconds(2)
    /// How long a starting node waits to hear from a member.
    private static let contactPatience = Duration.seconds(5)

    /// Joins a network. `peer` is an invite, or the address of a member of an open network.
    /// - Parameter waiting: called once, with a sentence, if the peer's host name does not resolve yet. Without this
    ///   closure, joining does not wait for the name.
    func join(_ peer: String, waiting: ((String) -> Void)? = nil) async throws -> JoinResult {
        try await join(at: door(of: peer), waiting: waiting)
    }

    func join(acceptedBy member: NodeID, at url: String) async throws -> JoinResult {
        try await join(at: .accepted(by: member, url: url), waiting: nil)
    }

    private func join(at door: PeerClient.JoinTarget, waiting: ((String) -> Void)?) async throws -> JoinResult {
        try leaving.enterJoining()
        defer { leaving.exitJoining() }
        let before = currentNetwork.membership
        // These checks come first, so that the invite is not used up if one of them fails.
        if case .invite(let invite) = door {
            if let result = await existingMembership(in: invite, isStarting: waiting != nil) { return result }
            try await checkFree(for: invite.network)
        }
        try checkUsable(door, isRunning: waiting == nil)
        if let waiting { try await waitForName(in: door, waiting) }
        try await library.confinePrivateFiles()
        let joined = try await requestAdmission(at: door)
        // The founder's ID is not enough to compare networks: the same node may later create another network, with a
        // new network key.
        let wasMember = joined.founder == before.founder && joined.networkKey == before.networkKey
        try await checkFree(for: joined.founder)
        var entry = Entry(joined, for: card.identity.nodeID, after: before)
        if case .open = door { entry.isOpen = true }
        if wasMember { (entry.membership, entry.isOpen) = (before, currentNetwork.isOpen) }
        try await enter(entry)
        var result = await result(joined.founder, through: joined.issuer, wasMember: wasMember, seenAs: joined.seenAs)
        result.hasRejoined = wasMember ? true : nil
        return result
    }

    private func result(
        _ network: NodeID, through peer: NodeID, wasMember: Bool, seenAs: IPAddress? = nil
    ) async -> JoinResult {
        let membershipProtocol = await inbox.ask { $0.membership }
        return JoinResult(
            network: network, peer: peer, peerName: membershipProtocol?[peer]?.card.value.name ?? "",
            memberCount: 1 + (membershipProtocol?.members.count(where: \.isPresent) ?? 0), wasMember: wasMember,
            advice: advertised().advice(on: seenAs))
    }

    /// Returns a result if this node is already in the invite's network and need not join again; otherwise nil. A node
    /// that hears from no member does join again, to learn the members' current addresses. So does a running node that has
    /// lost the inviter; a starting one may be given the same old invite each time.
    private func existingMembership(in invite: Invite, isStarting: Bool) async -> JoinResult? {
        guard invite.network == currentNetwork.membership.founder, await isInTouch() else { return nil }
        let knowsInviter = await inbox.ask {
            $0.membership[invite.inviter].map { $0.condition != .dead && $0.card.value.url == invite.url } ?? false
        }
        guard isStarting || knowsInviter == true else { return nil }
        let result = await result(invite.network, through: invite.inviter, wasMember: true)
        return result.memberCount > 1 ? result : nil
    }

    /// Whether any member answers within `contactPatience`. Usually, one answers at once.
    private func isInTouch() async -> Bool {
        guard await inbox.ask({ $0.membership.memberCount > 0 }) == true else { return false }
        return await inbox.wait(atMost: Self.contactPatience) { $0.membership.members.contains { $0.heard != nil } }
    }

    /// Waits until a name server answers, but no longer than `patience`. "No such name" is an answer too.
    private func waitForName(in door: PeerClient.JoinTarget, _ waiting: (String) -> Void) async throws {
        guard let host = NodeURL(door.url)?.authority.host else { return }
        let end = ContinuousClock.now + Self.patience
        var isTold = false
        while await AdvertisedAddresses.isUnanswered(host), ContinuousClock.now < end {
            if !isTold {
                waiting(
                    "The host name \(host) does not resolve yet. This node keeps trying for "
                        + "\(Self.patience.components.seconds) seconds; check that this machine has a network.")
            }
            isTold = true
            try await Task.sleep(for: Self.pause)
        }
    }

    /// Throws if this node and the peer both have private addresses, but this node's settings forbid such addresses.
    /// This node could then reach no member.
    func checkUsable(_ door: PeerClient.JoinTarget, isRunning: Bool) throws(AdminError) {
        let url = door.url
        guard let address = advertised().unusable, NodeURL(url)?.authority.address?.isPrivate == true else { return }
        throw AdminError(
            .unusable,
            "This node could not join: both its address \(address) and \(url) are private; "
                + (isRunning
                    ? "write “private: true” into its node.yaml, start it again, and join then."
                    : "add --private, which allows such addresses."))
    }

    func requestAdmission(at door: PeerClient.JoinTarget) async throws -> AcceptedJoin {
        do {
            return try await client.join(door, reachedAt: advertised().addresses)
        } catch {
            guard error.isAboutAddress, let usual = door.atUsualPort, usual.url != card.url else {
                throw AdminError(.failed, "This node could not join: \(error).", isUnanswered: error.isAboutAddress)
            }
            do {
                return try await client.join(usual, reachedAt: advertised().addresses)
            } catch {
                let reason =
                    error.isAboutAddress
                    ? "no node answers at \(door.url) or \(usual.url); ask its operator for the address with its port, "
                        + "or for an invite" : "\(error)"
                throw AdminError(.failed, "This node could not join: \(reason).", isUnanswered: error.isAboutAddress)
            }
        }
    }

    private func door(of peer: String) throws -> PeerClient.JoinTarget {
        if peer.lowercased().hasPrefix("potluck") {
            let invite: Invite
            do {
                invite = try Invite(peer)
            } catch {
                throw AdminError(.unusable, "This node could not join: \(error).")
            }
            guard invite.inviter != card.identity.nodeID else {
                throw AdminError(.conflict, "This node made the invite itself; give it to another node's operator.")
            }
            guard invite.purpose != .supporter else {
                throw AdminError(.unusable, "This invite is for a supporter; use it with `\(program) join --support`.")
            }
            return .invite(invite)
        }
        guard let url = NodeURL(peer.contains("://") ? peer : "http://" + peer) else {
            throw AdminError(
                .unusable,
                "“\(peer.excerpt)” is neither an invite nor the address of a node; give one such as "
                    + "192.0.2.1:8080.")
        }
        guard url.description != card.url else {
            throw AdminError(.conflict, "\(url) is the address of this node itself; give that of another one.")
        }
        return .open(url: url.description)
    }

    /// Throws if this node must leave its network before it joins another. Leaving is necessary because other members
    /// rely on this node's copies. A node may join at once only if it founded its network and never had another member.
    /// Any other founder must leave first, even if all members are dead or forgotten, because the old network still
    /// uses the founder's ID. Leaving gives the founder a new identity.
    /// - Parameter network: nil if it is not known yet.
    func checkFree(for network: NodeID?) async throws {
        let membership = currentNetwork.membership
        guard network != membership.founder, await !isFree else { return }
        let founder = await inbox.ask { $0.membership }?[membership.founder]?.card.value.name
        let name = founder.map { "“\(FileNameCheck.printable($0))” (\(membership.founder.short))" }
        throw AdminError(
            .conflict,
            "This node belongs to the network of \(name ?? "\(membership.founder.short)"), and cannot also join "
                + "\(network.map { "the network of \($0.short)" } ?? "another one"); leave with `\(program) leave` first, or run a second node "
                + "with its own --data.")
    }

    var isFree: Bool {
        get async {
            let hasOthers = await inbox.ask { $0.membership.members.contains(where: \.isPresent) } ?? false
            return !hasOthers && currentNetwork.membership.certificate == nil && !statementVerifier.hasCertificates
        }
    }

    /// All that is stored when this node enters a network.
    struct Entry: Sendable {
        var membership: NetworkMembership
        var certificates: [Verified<MembershipCertificate>] = []
        var table: [Verified<MemberNews>] = []
        var seenAs: IPAddress?
        var isOpen = false
        /// This node's own.
        var statements: [Verified<NetworkStatement>] = []
        /// Those without a value are deleted.
        var settings: [StoredValue: String?] = [:]

        init(_ joined: AcceptedJoin, for own: NodeID, after before: NetworkMembership) {
            membership = NetworkMembership(
                founder: joined.founder, networkKey: joined.networkKey,
                certificate: joined.founder == own ? nil : joined.certificate, cardVersion: before.cardVersion)
            (certificates, table, seenAs) = (joined.certificates, joined.table, joined.seenAs)
        }

        init(founding identity: Identity, after before: NetworkMembership) {
            membership = NetworkMembership(foundedBy: identity, cardVersion: before.cardVersion)
        }
    }

    /// Makes this node a member of the network. The steps that can fail are done first.
    /// - Parameter stored: called when the entry is on the disk, before it takes effect.
    func enter(_ entry: Entry, stored: () -> Void = {}) async throws {
        var membership = entry.membership
        let own = try card.signed(for: membership, at: SystemClock.wallTime)
        membership.cardVersion = own.value.version
        // If the node was still leaving a network, joining cancels that.
        let settings = entry.settings.merging([
            .joinedOpenNetwork: entry.isOpen ? "yes" : nil, .seenAs: entry.seenAs?.description,
            .leaving: nil,
        ]) { $1 }
        try await writeQueue.perform { [membership] database in
            try database.enter(
                membership, certificates: entry.certificates, table: entry.table, statements: entry.statements,
                settings: settings)
        }
        stored()
        statementVerifier.enter(network: membership.founder)
        for news in entry.table {
            if case .card(let card) = news.value { statementVerifier.learn(news.part { _ in card }) }
        }
        statementVerifier.learn(own)
        // Their issuers are on the cards.
        statementVerifier.learn(entry.certificates.map(\.value))
        datagrams.enter(networkKey: membership.networkKey)
        currentNetwork.enter(membership, isOpen: entry.isOpen, seenAs: entry.seenAs)
        inbox.post(.admitted(own, entry.table, certificates: entry.certificates))
        if !entry.statements.isEmpty { inbox.post(.rules(entry.statements)) }
    }

}

extension PeerClient.JoinTarget {
    /// The same host with Potluck's default port. The operator may have omitted the port, so this target is tried if no
    /// node answers at port 80. Nil for an invite, for HTTPS, and for any port other than 80.
    var atUsualPort: PeerClient.JoinTarget? {
        guard case .open(let url) = self, url.hasPrefix("http://"), let authority = NodeURL(url)?.authority,
            authority.port == 80
        else { return nil }
        return .open(url: "http://\(HostAndPort(host: authority.host, port: Settings.listenDefault.port))")
    }
}

extension JoinFailure {
    /// Whether a wrong address is a likely cause of the failure.
    var isAboutAddress: Bool {
        switch self {
        case .unreachable, .refused(_, nil), .malformed: true
        case .expired, .unaffordable, .refused(_, _?), .untrusted: false
        }
    }
}
