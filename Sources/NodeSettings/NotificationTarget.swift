import Foundation
import Operations
public import Primitives
public import Transport

public struct NotificationFailure: Error, CustomStringConvertible {
    public let description: String

    public init(description: String) { self.description = description }
}

/// What the setting `notify` names, and the form in which that wants a message.
public enum NotificationTarget: Equatable {
    case webhook(String)
    /// It still lacks its message.
    case mail(Mail)
    case command(String)

    private static let lengthLimit = 2_000

    public init(_ text: String) throws(NotificationFailure) {
        let scheme = text.prefix { $0 != ":" }.lowercased()
        if ["http", "https"].contains(scheme), text.dropFirst(scheme.count).hasPrefix("://") {
            self = .webhook(text)
        } else if scheme == "mailto" {
            self = .mail(try Self.mail(to: String(text.dropFirst("mailto:".count)), through: URLComponents()))
        } else if ["smtp", "smtps"].contains(scheme) {
            guard let url = URLComponents(string: text), url.host?.isEmpty == false, let to = url.parameter("to") else {
                throw NotificationFailure(
                    description: "the address of the mail server cannot be read; write smtps://user:password@host?to=…")
            }
            self = .mail(try Self.mail(to: to, through: url))
        } else {
            // A shell would run the part after an `&` of a mistyped URL, and succeed.
            let isAddress = text.prefixMatch(of: #/\w+:\/|[\w-]+(\.[\w-]+)+(:\d+)?\/|\w+:\d+\/|[\w.+-]+@\w/#) != nil
            guard !isAddress, SettingValueParser.flag(text) == nil, text.lowercased() != "none" else {
                throw NotificationFailure(
                    description:
                        "it is no command, and does not begin with https://, http://, smtps://, smtp:// or mailto:")
            }
            self = .command(text)
        }
    }

    /// For a text from the website, which must not be a command.
    public init(address text: String) throws(NotificationFailure) {
        try self.init(text)
        if case .command = self { throw NotificationFailure(description: "it does not begin with https://") }
    }

    /// The path of a webhook is its password.
    var withoutSecrets: String {
        switch self {
        case .webhook(let url): "a webhook at \(URLComponents(string: url)?.host ?? "an unknown host")"
        case .mail(let mail): mail.recipient
        case .command: "a command"
        }
    }

    /// Telegram and Gotify are known by their paths, and chat programs by “hook”. ntfy wants the text itself.
    public static func request(to url: String, _ text: String) throws -> HTTPClientRequest {
        let parts = URLComponents(string: url)
        let path = parts?.path ?? ""
        // Telegram and ntfy take 4,096 bytes, and `inert` may be twice as long.
        let short = String(decoding: text.utf8.prefix(Self.lengthLimit), as: UTF8.self)
        // Names come from other members, and must not become mentions or links. Any service may be set to read Markdown.
        let text = short.replacing(#/\]\(/#.matchingSemantics(.unicodeScalar), with: "]\u{200B}(")
        // Mattermost makes a link of `<target|text>`, whatever the target begins with.
        let inert = short.replacingScalars(["@": "@\u{200B}", "]": "]\u{200B}", "<": "\u{FF1C}"])
        var object: [String: Any]?
        if path.hasPrefix("/bot"), path.lowercased().hasSuffix("/sendmessage") {
            guard let chat = parts?.parameter("chat_id") else {
                throw NotificationFailure(description: "Telegram needs “?chat_id=…” at the end of its URL")
            }
            object = ["chat_id": chat, "text": inert]
        } else if path.hasSuffix("/message"), parts?.parameter("token") != nil {
            // Below priority 4, its app makes no sound.
            object = ["title": "Potluck", "message": text, "priority": 5]
        } else if url.contains("hook"), parts?.host?.hasPrefix("ntfy.") != true {
            // Slack wants three characters escaped, and Discord refuses more than 2,000.
            let escaped = text.replacingScalars(["&": "&amp;", "<": "&lt;", ">": "&gt;"])
            object = [
                "text": parts?.host == "hooks.slack.com" ? escaped : inert,
                "content": String(String.UnicodeScalarView(inert.unicodeScalars.prefix(1_900))),
            ]
        }
        let fields = [
            HeaderField(name: "Content-Type", value: object == nil ? "text/plain; charset=utf-8" : "application/json"),
            HeaderField(name: "User-Agent", value: "Potluck/\(PotluckVersion.version)"),
        ]
        return HTTPClientRequest(
            "POST", url, fields: fields,
            body: try object.map { Array(try JSONSerialization.data(withJSONObject: $0)) } ?? Array(text.utf8))
    }

    /// The mail with its message. Subject and text are encoded, so no character in them has a meaning for a server.
    public static func filled(_ mail: Mail, subject: String, _ text: String, at now: WallTime) -> Mail {
        let format = DateFormatter()
        (format.locale, format.timeZone) = (Locale(identifier: "en_US_POSIX"), .gmt)
        format.dateFormat = "EEE, dd MMM yyyy HH:mm:ss Z"
        // An encoded word may have 75 characters.
        let scalars = Array(subject.unicodeScalars)
        let words = stride(from: 0, to: scalars.count, by: 11).map { start in
            let part = String(String.UnicodeScalarView(scalars[start...].prefix(11)))
            return "=?UTF-8?B?\(Data(part.utf8).base64EncodedString())?="
        }
        let lines = [
            "Date: \(format.string(from: Date(now)))", "From: Potluck <\(mail.sender)>", "To: <\(mail.recipient)>",
            "Message-ID: <\(UUID())@\(mail.sender.split(separator: "@").last ?? "")>",
            "Subject: \(words.joined(separator: "\r\n "))", "Auto-Submitted: auto-generated", "MIME-Version: 1.0",
            "Content-Type: text/plain; charset=utf-8", "Content-Transfer-Encoding: base64", "",
            Data((text + "\r\n").utf8).base64EncodedString(options: .lineLength76Characters), "",
        ]
        var mail = mail
        mail.message = Array(lines.joined(separator: "\r\n").utf8)
        return mail
    }

    /// - Parameter url: without a host, it stands for the mail server on this machine.
    private static func mail(to recipient: String, through url: URLComponents) throws(NotificationFailure) -> Mail {
        let sender = url.parameter("from") ?? url.user.flatMap { $0.contains("@") ? $0 : nil } ?? recipient
        for address in [recipient, sender]
        where address.wholeMatch(of: #/[\w.+'=-]+@[\w.-]+/#.asciiOnlyWordCharacters()) == nil {
            throw NotificationFailure(description: "“\(address.excerpt)” is not an e-mail address")
        }
        let (host, scheme) = (url.encodedHost ?? "localhost", url.scheme?.lowercased() ?? "smtp")
        var mail = Mail(
            server: "\(scheme)://\(host)\(url.port.map { ":\($0)" } ?? "")", sender: sender, recipient: recipient)
        (mail.user, mail.password) = (url.user, url.password)
        mail.isLocal = host == "localhost" || IPAddress(host.filter { !"[]".contains($0) })?.isLoopback == true
        // A password never crosses the network in the clear.
        mail.needsTLS = url.user != nil && !mail.isLocal
        return mail
    }
}

extension String {
    /// Unlike `replacing`, it also finds a sign that forms one character with its neighbour.
    fileprivate func replacingScalars(_ replacements: [Unicode.Scalar: String]) -> String {
        unicodeScalars.map { replacements[$0] ?? String($0) }.joined()
    }
}

extension URLComponents {
    fileprivate func parameter(_ name: String) -> String? { queryItems?.first { $0.name == name }?.value }
}
