import Catalogue
import Edge
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// Keeps the votes about moving and the earlier networks, and answers other nodes' questions about them.
final class MoveDesk: MoveBackend {
    /// For so long after the last sign of a move, readers wait for a holder.
    private static let settlingTime = Duration.seconds(20)

    struct State {
        var votes: [MoveVote]
        var earlier: [EarlierNetwork]
        /// The members that have said that they have news.
        var informants: Set<NodeID> = []
        /// The present networks of the members that have moved without this node.
        var moved: [NodeID: NodeID] = [:]
        /// The later moves of these networks that their founders have signed.
        var laterMoves: [NodeID: MoveVote] = [:]
        var obstacle: String?
        var settlesAt = ContinuousClock.now
        /// Whether the node has just started, and has yet to find out whether its network is still there.
        var isUnsure = false
    }

    let own: NodeID
    let follows: Bool
    let worker = Worker(spacing: .milliseconds(50))
    let state: Mutex<State>
    private let inbox: Inbox
    private let currentNetwork: CurrentNetwork
    private let verifier: StatementVerifier
    private let writeQueue: DurableWriteQueue

    /// How long a founder has to be away before it can be replaced.
    static var absence: Duration { TestTimeout.founderAbsence.value ?? .seconds(30 * 86_400) }

    init(
        _ node: NodeContext, _ database: Database, currentNetwork: CurrentNetwork, follows: Bool, hasMembers: Bool
    ) throws {
        (own, inbox, writeQueue) = (node.identity.nodeID, node.inbox, node.writeQueue)
        (self.currentNetwork, verifier, self.follows) = (currentNetwork, node.verifier, follows)
        let votes: [String] = try database.setting(decoding: .votes) ?? []
        let earlier = try EarlierNetwork.all(in: database)
        state = Mutex(State(votes: votes.compactMap(MoveVote.init(text:)), earlier: earlier, isUnsure: hasMembers))
        if !earlier.isEmpty { inbox.post(.file(.circles(earlier.circles(with: own)))) }
    }

    var network: NodeID { currentNetwork.membership.founder }
    var votes: [MoveVote] { state.withLock(\.votes).filter { [network] in $0.network == network } }
    var earlier: [EarlierNetwork] { state.withLock(\.earlier) }
    /// Whether this node has come into its network together with an earlier one.
    var hasMoved: Bool { earlier.last?.isOver == false }
    var isSettling: Bool { state.withLock { $0.isUnsure || .now < $0.settlesAt } }

    func beginSettling() { state.withLock { $0.settlesAt = .now + Self.settlingTime } }

    /// Whether the node was a member of an earlier network, and so may join without an invite.
    func admits(_ node: NodeID) -> Bool { earlier.contains { $0.admits(node, at: SystemClock.wallTime) } }

    // MARK: Keeping

    /// Takes what a member has answered.
    func note(_ answer: MoveAnswer, from member: NodeID, among membership: MembershipProtocol) async throws {
        // This node may have moved while it was waiting for the answer.
        let network = membership.rules.founder
        guard network == self.network else { return }
        let known = Dictionary(votes.map { ($0.voter, $0.version) }) { max($0, $1) }
        var voters: Set<NodeID> = []
        // Only one signature is checked for each voter.
        let news = answer.votes.filter {
            $0.network == network && ($0.voter == network || membership[$0.voter]?.isBanned == false)
                && $0.version > known[$0.voter] ?? 0 && voters.insert($0.voter).inserted && $0.isAuthentic
        }
        let later = answer.votes.filter { $0.network != network && $0.voter == $0.network }.prefix(EarlierNetwork.limit)
            .filter(\.isAuthentic)
        state.withLock { state in
            state.moved[member] = answer.network == network ? nil : answer.network
            if state.laterMoves.count > 4 * EarlierNetwork.limit { state.laterMoves = [:] }
            for vote in later { state.laterMoves[vote.network] = vote }
        }
        if !news.isEmpty { try await keep(news) }
    }

    func keep(_ news: [MoveVote]) async throws {
        try await writeQueue.perform { [self] database in
            let latest = Dictionary(grouping: votes + news, by: \.voter).values.compactMap {
                $0.max { $0.version < $1.version }
            }
            .sorted { $0.voter < $1.voter }
            try database.set(encoding: latest.map(\.text), for: .votes)
            state.withLock { $0.votes = latest }
        }
    }

    func changeLatest(_ change: @escaping @Sendable (inout EarlierNetwork) -> Void) async throws {
        try await writeQueue.perform { [self] database in
            var all = earlier
            guard let last = all.indices.last else { return }
            change(&all[last])
            try database.set(encoding: all, for: .earlierNetworks)
            state.withLock { $0.earlier = all }
        }
    }

    // MARK: Answering

    func answer(_ question: MoveQuestion, from signer: NodeID) throws(HTTPError) -> MoveAnswer {
        let (network, earlier) = (network, earlier)
        let told: [MoveVote]
        if question.network == network, verifier.isAdmitted(signer) {
            told = votes
            if question.hasNews {
                state.withLock { _ = $0.informants.insert(signer) }
                worker.wake()
            }
        } else if let index = earlier.lastIndex(where: { $0.founder == question.network }),
            earlier[index].admits(signer, at: SystemClock.wallTime)
        {
            told = earlier[index].votes + earlier[(index + 1)...].flatMap(\.votes).filter { $0.voter == $0.network }
        } else {
            throw HTTPError(.forbidden, "This node has not been in that network with your node.")
        }
        return MoveAnswer(in: network, votes: told, follows: follows, mayFound: !earlier.haveFounder(own))
    }

    func take(_ arrivals: Arrivals, from sender: NodeID) async throws(HTTPError) {
        let new = verifier.learn(arrivals)
        guard !new.isEmpty else { return }
        beginSettling()
        inbox.post(.file(.arriving(arrivals.certificates.map(\.subject) + [sender])))
        do { try await writeQueue.perform { try $0.keep(new) } } catch {
            throw HTTPError(.unavailable, "This node cannot save the certificates now.")
        }
    }

    // MARK: For the operator

    func view(of membership: MembershipProtocol) -> MoveView? {
        func reference(_ id: NodeID) -> NodeReference { NodeReference(id: id, name: membership[id]?.card.value.name) }
        var view = MoveView()
        let now = SystemClock.wallTime
        view.isFounderAway =
            membership[network]?.isPresent != true
            && membership.electorate(absence: Self.absence, at: now).isFounderAway
        view.votes = votes.filter { !$0.isTakenBack && !$0.isMerge }.map {
            MoveView.Vote(by: reference($0.voter), for: reference($0.destination))
        }
        if let last = earlier.last {
            view.leftBehind = last.leftBehind.map(\.node).filter {
                membership[$0.id] == nil && last.admits($0.id, at: now)
            }
        }
        view.obstacle = state.withLock(\.obstacle)
        return view == MoveView() ? nil : view
    }
}
