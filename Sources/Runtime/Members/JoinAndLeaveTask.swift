import Logging
public import Operations
import Primitives
import ServiceLifecycle
import Storage
import Transport

/// What `join` asks of a node.
public enum JoinGoal: Sendable {
    /// With an invite, or the address of a member of an open network.
    case join(String)
    case ask(OwnApplicationRequest)
    case support(SupportOffer)
}

/// A request to join a network at startup.
struct JoinAtStart: Sendable {
    let goal: JoinGoal
    /// Whether it comes from a variable, which stays after its invite is used up.
    let isStanding: Bool
    /// Called once the node is a member, or has asked.
    let joined: @Sendable () -> Void
}

/// Joins a network at startup if the operator asked for that, and logs that the node is ready. This task stops the node
/// if the network does not admit it, or once the node has left its network.
struct JoinAndLeaveTask: Service {
    /// This stream ends when the operator's API begins to accept requests.
    let opening: AsyncStream<Void>
    let joiner: Joiner
    let applicant: Applicant
    let support: SupportOffers
    let leaver: Leaver
    let goal: JoinAtStart?
    let card: OwnContactCard
    let data: String
    /// The deadline for leaving the network, if the node was stopped while it was leaving.
    let unfinished: WallTime?
    let logger: Logger

    func run() async throws {
        // The API of a restored node does not open if the node has to start again with newer records.
        await cancelWhenGracefulShutdown { for await _ in opening {} }
        guard !Task.isShuttingDownGracefully else { return }
        if let goal {
            // If the node is told to stop meanwhile, it is still in its old network or already in the new one. Either
            // state is valid, so nothing is reported.
            guard try await onceAddressIsKnown({ try await pursueOrGoOn(goal) }) != nil else { return }
        }
        logger.info(
            "Ready.", metadata: ["node": "\(card.identity.nodeID)", "url": "\(card.url)", "data": "\(data)"])
        await cancelWhenGracefulShutdown {
            // Joining cancels an unfinished departure, even if the node joins the same network that it was leaving.
            if let unfinished, goal == nil { await goOnLeaving(until: unfinished) }
            for await _ in leaver.leaving.left {}
        }
    }

    /// A container has one command for all its starts, and must serve while its friends are down.
    private func pursueOrGoOn(_ start: JoinAtStart) async throws {
        let wasReached =
            switch start.goal {
            case .join(let peer): (try? Invite(peer))?.network == joiner.currentNetwork.membership.founder
            case .support(let offer): support.hasMade(offer)
            case .ask: false
            }
        do { try await pursue(start) } catch  where wasReached && !Task.isCancelled {
            guard start.isStanding || (error as? AdminError)?.isUnanswered == true else { throw error }
            start.joined()
            logger.warning("This node has joined before, and goes on as it is. The new attempt has failed: \(error)")
        }
    }

    private func pursue(_ start: JoinAtStart) async throws {
        switch start.goal {
        case .ask(let request):
            let view = try await applicant.apply(request)
            start.joined()
            logger.notice("\(view.sentence())")
        case .support(let offer):
            let view = try await support.offer(offer)
            start.joined()
            logger.notice("\(view.sentence())")
        case .join(let peer):
            let joined = try await joiner.join(peer) { [logger] in logger.warning("\($0)") }
            start.joined()
            if let advice = joined.advice { logger.warning("\(advice)") }
            logger.info(
                joined.wasMember ? "This node is a member of that network already." : "Joined.",
                metadata: ["network": "\(joined.network)", "through": "\(FileNameCheck.printable(joined.peerName))"])
        }
    }

    private func goOnLeaving(until deadline: WallTime) async {
        logger.notice("This node was leaving its network when it was stopped, and continues to leave.")
        do {
            try await leaver.goOnLeaving(until: deadline)
        } catch is CancellationError {
            return
        } catch {
            logger.error("\(error)")
        }
    }

    /// This node tells its address to the member that it asks. Returns nil if the node was told to stop meanwhile.
    private func onceAddressIsKnown<Value: Sendable>(_ ask: @escaping @Sendable () async throws -> Value) async throws
        -> Value?
    {
        try await cancelWhenGracefulShutdown {
            do {
                while card.isProvisional { try await Task.sleep(for: .seconds(1)) }
                return try await ask()
            } catch {
                guard Task.isCancelled else { throw error }
                return nil
            }
        }
    }
}
