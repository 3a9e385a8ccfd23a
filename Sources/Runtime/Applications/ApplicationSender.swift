import Foundation
import NodeSettings
import Operations
import Primitives
import Transport

/// Makes this node's applications, and finds the node that a link means.
struct ApplicationSender: Sendable {
    let joiner: Joiner

    /// The message in one line.
    static func checked(_ text: String?) throws(AdminError) -> String {
        let message = (text ?? "").split(whereSeparator: \.isWhitespace).joined(separator: " ")
        guard message.utf8.count <= Application.messageLimit, message.isPrintable else {
            throw AdminError(
                .unusable,
                "A message has at most \(Application.messageLimit) bytes, and no control characters; change it.")
        }
        return message
    }

    func firstAnswer(to application: Application, at link: String) async throws -> ApplicationAnswer {
        let urls = Self.urls(in: link)
        guard !urls.isEmpty else {
            throw AdminError(
                .unusable, "“\(link.excerpt)” is not a link; give any link of the node, such as https://anna.example/.")
        }
        var refusal: String?
        let silence =
            "no node answers at \(ItemLookup.choice(of: urls)); check the link, or ask for an invite"
        for url in urls {
            do throws(JoinFailure) {
                return try await joiner.client.submit(application, to: nil, at: url)
            } catch {
                guard !error.isAboutAddress else { continue }
                refusal = "\(error)"
                break
            }
        }
        throw AdminError(
            .failed,
            "This node could not \(application.support == nil ? "ask to join" : "offer its help"): \(refusal ?? silence).",
            isUnanswered: refusal == nil)
    }

    /// Where the node of a link may answer. Its path is not sent, since it may have a private file's key.
    static func urls(in link: String) -> [String] {
        let parts = bare(link).split(separator: "://", maxSplits: 1)
        let host = String((parts.last ?? "").prefix { !"/?#".contains($0) })
        let usual = HostAndPort(host) == nil ? ["http://\(host):\(Settings.listenDefault.port)"] : []
        let urls = parts.count == 2 ? ["\(parts[0])://\(host)"] : ["https://\(host)", "http://\(host)"] + usual
        return urls.compactMap { NodeURL($0)?.description }
    }

    func application(_ message: String, invite: Invite? = nil) -> Application {
        let card = joiner.card
        return Application(
            JoinRequest(by: card.identity, invite: invite, reachedAt: joiner.advertised().addresses), name: card.name,
            url: card.url,
            place: card.place, monthlyShare: card.monthlyShare, message: message)
    }

    /// What a supporter tells the publisher of a link: its first segment, or the ID of a public file.
    static func scope(of link: String) -> String {
        let text = bare(link).split(separator: "://", maxSplits: 1).last ?? ""
        let segments = text.prefix { !"?#".contains($0) }.split(separator: "/").dropFirst()
        guard let first = segments.first, first != "-" else { return "" }
        guard first == "f" else { return first.utf8.count <= Application.Support.scopeLimit ? first.lowercased() : "" }
        return segments.dropFirst().first.flatMap { FileID(String($0)) }?.description ?? ""
    }

    private static func bare(_ link: String) -> String {
        link.asciiFolded.trimmingCharacters(in: .whitespacesAndNewlines.union(CharacterSet(charactersIn: "<>\"'“”")))
    }
}
