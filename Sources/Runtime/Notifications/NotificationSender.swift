import Dispatch
import Foundation
import NodeSettings
import Operations
import Primitives
import Storage
import Transport
import Workers

/// Delivers one message to the webhook, mail server or command in the setting `notify`.
struct NotificationSender: NotificationOperations {
    private static let timeLimitSeconds = 10

    let settings: SendingLimits
    let client: PeerClient
    let card: OwnContactCard

    var target: String? { settings.current.notify ?? settings.current.notifyAddress }

    func sendTest(to address: String?) async throws {
        guard let target = address ?? target else {
            throw AdminError(
                .conflict, "The node sends no notifications; set “notify” in node.yaml, and reload or restart the node."
            )
        }
        do {
            try await send(
                "This is a test. Problems will be reported here.", to: target, problem: "test", state: "test")
        } catch {
            throw AdminError(address == nil ? .failed : .unusable, advice(after: error))
        }
    }

    func advice(after error: any Error) -> String {
        let place =
            settings.current.notify == nil
            ? "the address and the password on the page Settings" : "“notify” in node.yaml"
        return "A notification could not be delivered (\(error)); check \(place)."
    }

    func send(_ sentence: String, to target: String, problem: String, state: String) async throws {
        let subject = "Potluck on \(settings.current.name)"
        let (text, isTrusted) = ("\(subject): \(sentence)", target == settings.current.notify)
        // `mailto:` cannot choose its server.
        let isConfined = !isTrusted && !target.lowercased().hasPrefix("mailto:")
        let client = isConfined ? client.confined(at: card, isPublicOnly: true) : client
        switch try isTrusted ? NotificationTarget(target) : NotificationTarget(address: target) {
        case .webhook(let url):
            var request = try NotificationTarget.request(to: url, text)
            request.timeLimit = .seconds(Self.timeLimitSeconds)
            let answer = try await client.sendToOwner(request)
            guard answer.status / 100 != 2 else { return }
            // Services explain a refusal in a short text, and web servers in a page.
            let said = String(decoding: answer.body.prefix(200), as: UTF8.self).trimmingCharacters(in: .newlines)
                .printable
            throw NotificationFailure(
                description:
                    "the webhook answered \(answer.status)\(said.isEmpty || said.hasPrefix("<") ? "" : ": " + said)")
        case .mail(var mail):
            mail.ownHosts =
                [settings.current.domain, settings.current.urlAuthority?.host].compactMap(\.self)
                + card.endpoints.map(\.address.description)
            let filled = NotificationTarget.filled(
                mail, subject: "\(subject): \(sentence.prefix(60))\(sentence.count > 60 ? "…" : "")", text,
                at: SystemClock.wallTime)
            try await client.sendToOwner(filled, within: .seconds(Self.timeLimitSeconds))
        case .command(let command): try await Self.run(command, text, problem: problem, state: state)
        }
    }

    /// The text is never a part of the command line.
    private static func run(_ command: String, _ text: String, problem: String, state: String) async throws {
        let variables = [
            "POTLUCK_MESSAGE": text, "POTLUCK_PROBLEM": problem,
            "POTLUCK_STATE": state,
        ]
        let code = try await DispatchQueue.global().perform {
            let process = Process()
            process.executableURL = URL(filePath: "/usr/bin/env")
            let script = #"printf '%s\n' "$POTLUCK_MESSAGE" | sh -c "$0""#
            process.arguments = ["timeout", "-s", "KILL", "\(timeLimitSeconds)", "sh", "-c", script, command]
            process.environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }
            try process.run()
            process.waitUntilExit()
            return process.terminationStatus
        }
        guard code != SIGKILL else {
            throw NotificationFailure(description: "the command took more than \(timeLimitSeconds) seconds")
        }
        guard code == 0 else { throw NotificationFailure(description: "the command ended with status \(code)") }
    }
}
