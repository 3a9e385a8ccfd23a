import Foundation
import Operations
import Primitives
import ServiceLifecycle
import Storage
import Workers

/// Sends each new problem of `status`, and its end, to the target in the setting `notify`.
struct Notifier: Service {
    static let usualInterval = Duration.seconds(15)
    /// After each failure, twice as many checks pass before the next attempt, up to this number.
    private static let longestPause = 240

    let status: any StatusOperations
    let sender: NotificationSender
    let writeQueue: DurableWriteQueue
    let alerts: ActiveAlerts
    let interval: Duration

    func run() async throws {
        let stored = try? await writeQueue.perform { try $0.setting(.notified) }
        await cancelWhenGracefulShutdown {
            var problems = ToldProblems(
                stored.flatMap { try? JSONDecoder().decode([Problem].self, from: Data($0.utf8)) } ?? [])
            var failure: (target: String, backoff: Backoff)?
            let worker = Worker()
            await worker.run(after: interval) {
                let target = sender.target
                if failure?.target != target { failure = nil }
                if failure == nil { alerts.clear(.notify) }
                guard let target, failure?.backoff.isOver(at: worker.now) ?? true else { return interval }
                do {
                    try await check(&problems, target)
                    failure = nil
                } catch {
                    failure = failure ?? (target, Backoff(from: interval * 2))
                    failure?.backoff.begin(upTo: interval * Self.longestPause, at: worker.now)
                    alerts.raise(.notify, sender.advice(after: error))
                }
                return interval
            }
        }
    }

    private func check(_ problems: inout ToldProblems, _ target: String) async throws {
        let status = await status.reading().status()
        for message in problems.due(status.problems().filter { $0.key != Alert.Kind.notify.rawValue })
        where !Task.isCancelled {
            try await sender.send(
                message.text, to: target, problem: message.problem.key, state: message.isOver ? "over" : "new")
            problems.delivered(message)
            let told = String(decoding: try JSONEncoder().encode(problems.told.map(\.withoutSentence)), as: UTF8.self)
            try? await writeQueue.perform { try $0.set(told, for: .notified) }
        }
    }
}
