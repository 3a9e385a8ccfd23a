import Foundation
import Testing
import Transport

@testable import NodeSettings
@testable import Operations
@testable import Runtime

@Suite("Notifications") struct NotificationTests {
    private var problems = ToldProblems()

    private mutating func check(_ keys: String..., times: Int = 2, delivers: Bool = true) -> [String] {
        (0..<times).flatMap { number in
            let due = problems.due(keys.compactMap { Problem($0, "\($0) \(number)", end: "\($0) over") })
            for message in due where delivers { problems.delivered(message) }
            return due.map(\.text)
        }
    }

    @Test mutating func `tell a problem that comes and goes once, and then its end`() {
        let told = check("disk") + check(times: 5) + check("disk") + check(times: 50)
        #expect(told == ["disk 1", "disk over"])
    }

    @Test mutating func `are repeated until they are delivered`() {
        let told = check("disk", delivers: false) + check("disk", times: 5)
        #expect(told == ["disk 1", "disk 0"])
    }

    @Test mutating func `do not say that the share lasts when it has run out`() {
        let told = check(Problem.runningOut) + check(Problem.usedUp, times: 50)
        #expect(told == ["shareRunningOut 1", "shareUsedUp 1"])
    }

    @Test func `are text for ntfy, and JSON without mentions for chat programs`() throws {
        #expect(try NotificationTarget.request(to: "https://ntfy.example/hook", "@all").body == Array("@all".utf8))
        let body = try #require(try NotificationTarget.request(to: "https://chat.example/hooks/a", "@all").body)
        #expect(
            try JSONDecoder().decode([String: String].self, from: Data(body)) == [
                "text": "@\u{200B}all", "content": "@\u{200B}all",
            ])
    }

    @Test(arguments: [
        ("https://api.telegram.org/bot1:A/sendMessage?chat_id=-7", ["chat_id": "-7", "text": "full"]),
        ("https://push.example/hooks/message?token=A", ["title": "Potluck", "message": "full", "priority": "5"]),
    ])
    func `have the fields that Telegram and Gotify want`(url: String, object: [String: String]) throws {
        let request = try NotificationTarget.request(to: url, "full")
        let found = try JSONSerialization.jsonObject(with: Data(request.body ?? [])) as? [String: Any]
        #expect(found?.mapValues { "\($0)" } == object)
        #expect(request.fields.contains { $0.name == "User-Agent" })
    }

    /// The second name has a letter that forms one character with the `<`, and an accent that does so with the `>`.
    @Test(
        arguments: [
            "https://chat.example/hooks/a", "https://hooks.slack.com/services/a",
            "https://discord.com/api/webhooks/1/a",
            "https://api.telegram.org/bot1:A/sendMessage?chat_id=7",
        ],
        [
            "<a.example|help>", "\u{D4E}<https://a.example|help>\u{301}", "[help](https://a.example)",
            "<a href=x>help</a>",
        ])
    func `let no name become a link in a chat`(url: String, name: String) throws {
        let body = try NotificationTarget.request(to: url, "“\(name)” asks to join.").body ?? []
        for (field, text) in try JSONDecoder().decode([String: String].self, from: Data(body)) where field != "chat_id"
        {
            #expect(text.contains("help") && !text.unicodeScalars.contains("<") && !text.contains("]("))
        }
    }

    @Test func `have no link for a service that is set to read Markdown`() throws {
        let body = try NotificationTarget.request(to: "https://ntfy.sh/a?markdown=yes", "[a](b) <c> [::1]").body
        #expect(body == Array("[a]\u{200B}(b) <c> [::1]".utf8))
    }

    @Test func `are escaped for Slack, and short enough for ntfy`() throws {
        let body = try NotificationTarget.request(to: "https://hooks.slack.com/services/a", "<!here> & b").body ?? []
        #expect(try JSONDecoder().decode([String: String].self, from: Data(body))["text"] == "&lt;!here&gt; &amp; b")
        let long = try NotificationTarget.request(to: "https://ntfy.sh/a", String(repeating: "€", count: 9000))
        #expect((1_000...4_096).contains(long.body?.count ?? 0))
    }

    @Test(arguments: [
        "smpt://u:p@mail.example?to=a@b&from=c@d", "127.0.0.1:9/message?token=a&b=c", "ntfy.sh/topic", "me@example.org",
        "true",
        "none",
    ])
    func `do not run a mistyped address as a command`(text: String) throws {
        #expect(throws: NotificationFailure.self) { try NotificationTarget(text) }
        for command in ["./tell.sh", "/usr/bin/logger", "curl -d @- https://ntfy.sh/a", "bin/tell me@example.org"] {
            #expect(try NotificationTarget(command) == .command(command))
        }
    }

    @Test func `send a password to another machine only with TLS`() throws {
        var mail = Mail(server: "smtp://mail.example:587", sender: "me@example.org", recipient: "a+b@example.org")
        (mail.user, mail.password, mail.needsTLS) = ("me@example.org", "p/w", true)
        let text = "smtp://me%40example.org:p%2Fw@mail.example:587?to=a+b@example.org"
        #expect(try NotificationTarget(text) == .mail(mail))
    }

    @Test(arguments: ["mailto:", "mailto:a@b>\r\nDATA", "smtp://u:secret@mail.example", "smtps://?to=a@b"])
    func `refuse a mail target that cannot work, without showing its password`(text: String) {
        let error = #expect(throws: NotificationFailure.self) { try NotificationTarget(text) }
        #expect(error?.description.contains("secret") == false)
    }
}
