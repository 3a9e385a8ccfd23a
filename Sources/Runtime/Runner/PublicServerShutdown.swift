import Edge
import Logging
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Transport
import Workers

/// Shuts the public server down when the node stops: lets responses end, and records how much of the allowance was
/// used.
struct PublicServerShutdown: Service {
    let server: PublicServer
    let allowance: LockedAllowance
    let settings: SendingLimits
    let inbox: Inbox
    let writeQueue: DurableWriteQueue
    let shutdownDeadline: ShutdownDeadline
    let replacement: ProcessReplacement
    let logger: Logger

    func run() async throws {
        try? await gracefulShutdown()
        if replacement.isWanted {
            // Members are not told, since they would refuse readers who only have to wait a moment here.
            let remaining = await server.letResponsesEnd()
            replacement.remaining = remaining
            inbox.post(.stop(allowance.handOver(unfetched: paysForFetches ? remaining.unfetched : .zero)))
        } else {
            await announceStop()
            let report = await server.shutDown(grace: shutdownDeadline.rest)
            if report.cut > 0 { logger.notice("\(report.cut) downloads were cut off.") }
            inbox.post(.stop(allowance.close()))
        }
        // The overlay handles its inbox in order, so it has the final usage when this empty query returns. Once the
        // write queue is flushed, the usage is durable.
        _ = await inbox.ask { _ in true }
        await writeQueue.flush()
    }

    /// Whether readers' files come from a website or a bucket whose traffic is billed.
    private var paysForFetches: Bool {
        let current = settings.current
        return current.store?.isFree == false || current.sources.values.contains { $0.folder == nil && $0.free != true }
    }

    /// Tells members to redirect no more clients here, before the server closes. This takes a moment, since the message
    /// has to be signed, and the membership protocol leaves 50 ms between urgent messages.
    private func announceStop() async {
        inbox.post(.stopping)
        await inbox.wait(atMost: .milliseconds(250)) { $0.membership.hasToldUrgentNews }
    }
}
