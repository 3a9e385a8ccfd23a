import ArgumentParser
import Foundation
import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct MistakeTests {
    /// The error message for an invalid command line.
    private func complaint(about arguments: [String]) throws -> CommandError {
        let error = try #require(throws: (any Error).self) { try NodeCommand.parseAsRoot(arguments) }
        return CommandError(error, arguments: arguments)
    }

    @Test(arguments: [
        (["frobnicate", "a.mp4"], "There is no command “frobnicate”; `node help` lists the commands."),
        (["shov"], "There is no command “shov”; did you mean “show”? `node help` lists the commands."),
        (["status", "--jason"], "Unknown option '--jason'; did you mean '--json'?"),
        (["list", "--all"], "Unknown option '--all'; `node help list` explains the command."),
        (["list", "--jsno"], "Unknown option '--jsno'; did you mean '--json'?"),
        (
            ["allowance", "--allowance", "1GB/month"],
            "Unknown option '--allowance'; did you mean '--set', as in `node allowance --set 200GB/month`?"
        ),
        (
            ["init", "--name", "a", "--set=1GB/month"],
            "Unknown option '--set'; did you mean '--allowance', as in `node init --allowance 100GB/month`?"
        ),
        (["why", "a.mp4", "--form", "192.0.2.7"], "Unknown option '--form'; did you mean '--from'?"),
        (["why", "a.mp4"], "Missing expected argument '--from <address>'; `node help why` explains the command."),
        (["report", "a.mp4"], "Missing expected argument '--reason <text>'; `node help report` explains the command."),
        (
            [
                "report", "http://x/f/aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa/a", "--reason", "It", "is",
                "wrong",
            ],
            "Put the reason into quotes, as in --reason \"It is illegal here\"."
        ),
        (["status", "now"], "Unexpected argument 'now'; `node help status` explains the command."),
        (["post"], "Missing expected argument '<file> ...'; `node help post` explains the command."),
        (["post", "a", "--replicas", "300"], "--replicas must be a number from 0 to 255."),
        (["--frob"], "Unknown option '--frob'; `node help` lists the commands."),
        (
            ["--data", "/srv/x", "status"],
            "The command comes first and “--data” after it, as in `node status --data …`; `node help` lists the commands."
        ),
        (
            ["--data=/srv/x", "peers", "--json"],
            "The command comes first and “--data” after it, as in `node peers --data …`; `node help` lists the commands."
        ),
        (
            ["--data", "/srv/x"],
            "The command comes first and “--data” after it, as in `node status --data …`; `node help` lists the commands."
        ),
    ])
    func `a command that cannot be read is answered in one sentence`(arguments: [String], sentence: String) throws {
        let complaint = try complaint(about: arguments)
        #expect(complaint == CommandError(sentence, status: 64))
    }

    @Test(arguments: [
        (["help", "stauts"], "did you mean “status”? `node help` lists the commands."),
        (["stauts", "--help"], "did you mean “status”? `node help` lists the commands."),
        (["help", "frobnicate"], "`node help` lists the commands."),
        (["help", "version"], "`node --version` prints the version."),
    ])
    func `a command that is to be explained and that there is not is answered like any other`(
        arguments: [String], advice: String
    ) throws {
        let topic = try #require(arguments.first { $0 != "help" })
        let sentence = "There is no command “\(topic)”; \(advice)"
        #expect(CommandError(aboutTopicOf: arguments) == CommandError(sentence, status: 64))
    }

    @Test(arguments: [["help"], ["help", "status"], ["help", "--all"], ["status", "--help"], ["--help"], ["post"]])
    func `what can be explained is`(arguments: [String]) {
        #expect(CommandError(aboutTopicOf: arguments) == nil)
    }

    @Test(arguments: [
        ("stop", "Ctrl-C"), ("ls", "`node list`"), ("rm", "`node unpost <file>`"), ("remove", "`node unpost <file>`"),
        ("version", "`node --version`"), ("start", "`node run`"), ("delete", "`node unpost <file>`"),
        ("add", "`node post <file>`"), ("share", "`node post <file>`"), ("upload", "`node post <file>`"),
        ("download", "`node get <link>`"), ("info", "`node status`"), ("reload", "`node restart`"),
        ("serve", "`node run`"), ("revoke", "`node invite --revoke <invite>`"),
        ("STOP", "Ctrl-C"), ("donwload", "`node get <link>`"), ("remvoe", "`node unpost <file>`"),
        ("uplaod", "`node post <file>`"), ("-v", "`node --version`"), ("-V", "`node --version`"),
        ("--verison", "`node --version`"), ("-version", "`node --version`"),
    ])
    func `a command of other programs is answered with the one to use`(word: String, advice: String) throws {
        for rest in [[], ["a.mp4"]] where !word.hasPrefix("-") || rest.isEmpty {
            let complaint = try complaint(about: [word] + rest)
            #expect(complaint.status == 64)
            #expect(complaint.description.hasPrefix("There is no "))
            #expect(complaint.description.contains("“\(word)”; ") && complaint.description.contains(advice))
        }
    }

    @Test(arguments: [("statsu", "status"), ("lst", "list"), ("pots", "post"), ("jion", "join")])
    func `a slip in a command that exists is answered with that`(word: String, command: String) throws {
        #expect(try complaint(about: [word]).description.contains("did you mean “\(command)”"))
    }

    @Test func `what went wrong later is told as it is, and ends with its own status`() {
        let late = CommandError("It takes longer.", status: 75)
        #expect(CommandError(late, arguments: []) == late)
        let refused = AdminError(.conflict, "This cannot be; do that.")
        #expect(CommandError(refused, arguments: ["join"]) == CommandError("This cannot be; do that."))
    }

    @Test func `what terminals obey is replaced in tables and escaped in JSON`() throws {
        let table = Table(["NAME"], rows: [["a\u{1B}[31m\u{202E}b"]])
        #expect(table.lines() == ["NAME", "a\u{FFFD}[31m\u{FFFD}b"])
        let json = #""film\#u{202E}4pm \#u{9B}é🍲""#
        let escaped = Terminal.escaping(json)
        #expect(escaped == #""film\u202e4pm \u009bé🍲""#)
        #expect(try JSONDecoder().decode(String.self, from: Data(escaped.utf8)) == "film\u{202E}4pm \u{9B}é🍲")
    }
}
