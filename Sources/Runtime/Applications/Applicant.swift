import Foundation
import Library
import Logging
import Operations
import Primitives
import ServiceLifecycle
import Storage
import Synchronization
import Transport
import Workers

/// Asks another node's operator to admit this node, goes on asking across restarts, and joins when it is accepted.
final class Applicant: Service {
    /// The pause between two questions is a twentieth of the time since the first, within these bounds. A node takes ten
    /// requests a minute from a stranger.
    static let pauses = Duration.seconds(10)...Duration.seconds(900)

    let worker = Worker(spacing: .seconds(8))
    private let joiner: Joiner
    private let logger: Logger
    private let current: Mutex<OwnApplicationView?>

    init(_ joiner: Joiner, _ database: Database, logger: Logger) throws {
        (self.joiner, self.logger) = (joiner, logger)
        current = Mutex(
            try database.setting(.ownRequest).flatMap {
                try? JSONDecoder().decode(OwnApplicationView.self, from: Data($0.utf8))
            })
    }

    static func pause(afterWaiting time: Duration) -> Duration {
        min(max(time / 20, pauses.lowerBound), pauses.upperBound)
    }

    private var sender: ApplicationSender { ApplicationSender(joiner: joiner) }

    var view: OwnApplicationView? { current.withLock(\.self) }

    func apply(_ request: OwnApplicationRequest) async throws -> OwnApplicationView {
        guard let link = request.link else {
            guard let view else { throw AdminError(.conflict, "This node is not asking to join anywhere.") }
            try await replace(with: nil)
            await withdraw(view)
            return view
        }
        let message = try ApplicationSender.checked(request.message)
        try await joiner.checkFree(for: nil)
        let (answer, now) = (
            try await sender.firstAnswer(to: sender.application(message), at: link), SystemClock.wallTime
        )
        var view = OwnApplicationView(
            to: NodeReference(id: answer.member, name: answer.name), at: answer.url, message: message, askedAt: now,
            expires: now + ApplicationList.lifetime)
        view.state = OwnApplicationView.State(answer.decision)
        guard !view.hasEnded else {
            throw AdminError(.conflict, "The operator of “\(answer.name)” has declined this node's request to join.")
        }
        let earlier = self.view
        try await replace(with: view)
        if let earlier, earlier.node.id != view.node.id { await withdraw(earlier) }
        if view.state == .waiting { worker.noteStep() }
        worker.wake()
        return view
    }

    func run() async throws {
        await cancelWhenGracefulShutdown { [self] in
            await worker.run(
                "save its request to join", in: joiner.library.background, retryingWithin: Self.pauses.upperBound
            ) {
                if let before = view, !before.hasEnded, !joiner.card.isProvisional {
                    let after = await follow(before)
                    // A request that is cut off by the node's end has not failed.
                    if !Task.isCancelled || after == nil, after != before { try await replace(before, with: after) }
                }
                guard let view, !view.hasEnded else { return Self.pauses.upperBound }
                return Self.pause(afterWaiting: SystemClock.wallTime - view.askedAt)
            }
        }
    }

    /// Returns nil once this node is a member of any other network.
    private func follow(_ before: OwnApplicationView) async -> OwnApplicationView? {
        guard joiner.currentNetwork.membership.certificate == nil else {
            await withdraw(before)
            return nil
        }
        var view = before
        guard SystemClock.wallTime < view.expires else {
            view.state = .expired
            return view
        }
        do {
            try await joiner.checkFree(for: nil)
            let answer = try await joiner.client.submit(
                sender.application(view.message), to: view.node.id, at: view.url)
            (view.state, view.problem) = (OwnApplicationView.State(answer.decision), nil)
            guard view.state == .accepted, self.view == before else { return view }
            let joined = try await joiner.join(acceptedBy: view.node.id, at: view.url)
            logger.notice(
                "Joined.", metadata: ["network": "\(joined.network)", "through": "\(joined.peerName.printable)"])
            return nil
        } catch let failure as JoinFailure {
            if case .refused(status: 403, _?) = failure { view.state = .failed }
            view.problem = "At the last attempt, \(failure)."
        } catch {
            view.problem = "\(error)"
            guard await !joiner.isFree else { return view }
            await withdraw(view)
            view.state = .failed
        }
        return view
    }

    /// If this fails, the other node notices the silence.
    private func withdraw(_ view: OwnApplicationView) async {
        guard !view.hasEnded else { return }
        var application = sender.application(view.message)
        application.isWithdrawn = true
        _ = try? await joiner.client.submit(application, to: view.node.id, at: view.url)
    }

    /// - Parameter expected: if it is given, nothing changes unless this still is the request.
    private func replace(_ expected: OwnApplicationView? = nil, with new: OwnApplicationView?) async throws {
        try await joiner.writeQueue.perform { [self] database in
            guard expected == nil || expected == view else { return }
            try database.set(
                new.map { String(decoding: try JSONEncoder().encode($0), as: UTF8.self) }, for: .ownRequest)
            current.withLock { $0 = new }
        }
    }
}

extension OwnApplicationView.State {
    fileprivate init(_ decision: ApplicationAnswer.Decision) {
        switch decision {
        case .waiting: self = .waiting
        case .accepted: self = .accepted
        case .declined: self = .declined
        }
    }
}

/// Both sides of asking to join, for the operator.
struct Applications: ApplicationOperations {
    let inbox: ApplicationInbox
    let applicant: Applicant

    func received() -> ApplicationsView { inbox.view }
    func change(_ change: ApplicationsChange) async throws -> ApplicationsView { try await inbox.change(change) }
    func apply(_ request: OwnApplicationRequest) async throws -> OwnApplicationView {
        try await applicant.apply(request)
    }
}
