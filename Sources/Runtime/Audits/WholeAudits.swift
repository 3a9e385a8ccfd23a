import Allowance
import Edge
import Membership
import Overlay
import Primitives
import Synchronization
import Transport
import Workers

/// Has members download whole files from this node's supporters and mirrors, and does the same for them.
final class WholeAudits: WholeAuditBackend {
    private struct Job {
        let audit: WholeAudit
        var outcome: AuditOutcome?
        let began: Instant
    }

    /// For all members together. Each has one audit at a time.
    private static let rate = TokenRate(burst: 16, every: .seconds(600))
    private static let timeLimit = Duration.seconds(2 * 3600)

    private let inbox: Inbox
    private let client: PeerClient
    private let confined: PeerClient
    private let allowance: LockedAllowance
    private let worker = Worker()
    private let state = Mutex((jobs: [NodeID: Job](), starts: TokenBucket()))

    init(inbox: Inbox, client: PeerClient, card: OwnContactCard, allowance: LockedAllowance) {
        (self.inbox, self.client, self.allowance) = (inbox, client, allowance)
        confined = client.confined(at: card)
    }

    /// This node makes the audit itself if the member that it has drawn comes to no result.
    /// - Parameter payAgain: returns whether the holder can afford that, since the member may have got most of the file.
    func perform(_ audit: WholeAudit, isFromWebsite: Bool = false, payAgain: () async -> Bool = { true }) async
        -> AuditOutcome
    {
        let cards = await inbox.ask {
            $0.membership.members.filter { $0.isPresent && !$0.hasStopped }.map(\.card.value)
        }
        if let card = cards?.randomElement() {
            let outcome = await delegate(audit, to: card)
            guard outcome == .inconclusive, await payAgain() else { return outcome }
        }
        return await (isFromWebsite ? confined : client).perform(audit)
    }

    func progress(of audit: WholeAudit, for member: NodeID) -> WholeAudit.Answer {
        let (now, cost) = (worker.now, ByteCount(allowance.cost(ofFetching: audit.length.bytes)))
        return state.withLock { state in
            state.jobs = state.jobs.filter { now - $1.began < Self.timeLimit }
            if let job = state.jobs[member] {
                if job.outcome != nil { state.jobs[member] = nil }
                return WholeAudit.Answer(job.audit == audit ? job.outcome : .inconclusive)
            }
            guard state.starts.spend(Self.rate, at: now), allowance.admits(cost, for: .wholeAudits, at: now) else {
                return WholeAudit.Answer(.inconclusive)
            }
            state.jobs[member] = Job(audit: audit, began: now)
            Task {
                // A member's mirror may have been entered on that member's website.
                let outcome = await (audit.followsRedirects ? confined : client).perform(audit)
                self.state.withLock { if $0.jobs[member]?.began == now { $0.jobs[member]?.outcome = outcome } }
            }
            return WholeAudit.Answer(nil)
        }
    }

    private func delegate(_ audit: WholeAudit, to card: ContactCard) async -> AuditOutcome {
        var (backoff, end) = (Backoff(from: .milliseconds(100)), worker.now + Self.timeLimit)
        while worker.now < end, let answer = try? await client.ask(audit, of: card).get() {
            if let outcome = answer.outcome { return outcome }
            if (try? await worker.pause(for: backoff.next(upTo: .seconds(60)))) == nil { end = .zero }
        }
        return .inconclusive
    }
}
