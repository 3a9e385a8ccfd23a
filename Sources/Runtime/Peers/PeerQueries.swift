import Indexes
import Membership
import Overlay
import Primitives
import Routing
import Workers

/// Sends requests to several members, without waiting for those that do not answer.
enum PeerQueries {
    /// Polls `looks()` at this interval, and calls `ask()` whenever the result is true. Polling continues while `ask()`
    /// runs. If one or more results are true during that time, `ask()` runs once more afterwards. Ends when the result
    /// is nil or the task is cancelled.
    static func asked(
        after looks: () async -> Bool?, every interval: Duration, by ask: @escaping @Sendable () async -> Void
    ) async {
        let (questions, due) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        await withDiscardingTaskGroup { group in
            group.addTask { for await _ in questions where !Task.isCancelled { await ask() } }
            while (try? await Task.sleep(for: interval)) != nil, let isDue = await looks() {
                if isDue { due.yield() }
            }
            due.finish()
            group.cancelAll()
        }
    }

    /// Asks all members at once.
    /// - Returns: the first answer that is not nil; nil if there is none within the limit. Unanswered requests are
    ///   cancelled.
    static func first<Member: Sendable, Answer: Sendable>(
        of members: [Member], within limit: Duration, answering ask: @escaping @Sendable (Member) async -> Answer?
    ) async -> Answer? {
        await withTaskGroup(of: Outcome<Answer>.self) { group in
            defer { group.cancelAll() }
            for member in members { group.addTask { await ask(member).map { .answer($0) } ?? .nothing } }
            group.addTask {
                try? await Task.sleep(for: limit)
                return .timeIsUp
            }
            var waiting = members.count
            while waiting > 0, let outcome = await group.next() {
                switch outcome {
                case .answer(let answer): return answer
                case .nothing: waiting -= 1
                case .timeIsUp: return nil
                }
            }
            return nil
        }
    }

    private enum Outcome<Answer: Sendable>: Sendable {
        case answer(Answer)
        case nothing
        case timeIsUp
    }
}

extension Inbox {
    /// Those that seem dead count too, since all do to a node that cannot send.
    func hasMembers() async -> Bool {
        await ask { $0.membership.members.contains { ![.left, .banned].contains($0.condition) } } == true
    }

    /// Up to four members, chosen at random. Members that are alive come first. Members that seem dead are included:
    /// while no datagrams arrive, all members seem dead, but they can still be asked over HTTP.
    /// - Parameter own: if given, the members that hold this node's vault come first, since their URLs need no new proof.
    func membersToAsk(usualFor own: NodeID? = nil) async -> [ContactCard] {
        let members = await ask { $0.membership.members.filter { ![.left, .banned].contains($0.condition) } } ?? []
        let (present, silent) = (members.filter { $0.condition == .alive }, members.filter { $0.condition != .alive })
        let first = own.map { own in present.sorted { $0.id.rank(forVaultOf: own) < $1.id.rank(forVaultOf: own) } }
        return ((first ?? present.shuffled()) + silent.shuffled()).prefix(4).map(\.card.value)
    }

    /// Whether the overlay has the proof that the member answers at this URL.
    func hasProof(of member: NodeID, at url: String) async -> Bool {
        await ask { $0.membership[member]?.card.value.url == url && $0.routingNode(member)?.isProven == true } == true
    }
}
