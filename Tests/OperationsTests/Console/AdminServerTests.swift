import Catalogue
import Foundation
import Logging
import Membership
import Overlay
import Primitives
import Synchronization
import Testing

@testable import Console
@testable import Operations

@Suite struct ConsoleServerTests {
    /// Runs the console server for a sample node in a temporary directory, and removes both.
    private func withServer(
        _ overlay: OverlayNode? = nil, _ body: @Sendable (SocketClient, SampleOperator) async throws -> Void,
        whileStarting: (_ socket: String) async -> Void = { _ in }
    ) async throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString.prefix(8))")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let node = SampleOperator(overlay: try overlay ?? Sample.overlay())
        let (ready, signal) = AsyncStream.makeStream(of: Void.self)
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        let server = try AdminServer(operator: node.operations, dataDirectory: directory.path, logger: logger) {
            signal.finish()
        }
        let path = try AdminAPI.socketPath(dataDirectory: directory.path)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await server.run() }
            await whileStarting(path)
            for await _ in ready {}
            try await body(SocketClient(path: path), node)
            group.cancelAll()
            // A cancelled server may throw this error.
            do { try await group.waitForAll() } catch is CancellationError {}
        }
        #expect(!FileManager.default.fileExists(atPath: path))
    }

    private func value<Value: Codable & Sendable>(
        _ reply: SocketClient.Reply, as type: Value.Type = Value.self
    ) throws -> Value {
        #expect(reply.status == 200)
        let answer = try JSONDecoder().decode(Answer<Value>.self, from: reply.body)
        #expect(answer.api == AdminAPI.version)
        return try #require(answer.value)
    }

    private func error(_ reply: SocketClient.Reply, status: Int) throws -> String {
        #expect(reply.status == status)
        let answer = try JSONDecoder().decode(EmptyAnswer.self, from: reply.body)
        #expect(answer.api == AdminAPI.version)
        return try #require(answer.error)
    }

    @Test func `every view is served as it is made`() async throws {
        try await withServer { client, _ in
            let reading = NodeSnapshot(facts: Sample.facts, overlay: try Sample.overlay(), usage: Sample.usage)
            #expect(try await value(client.get("/v1/status")) == reading.status())
            #expect(try await value(client.get("/v1/peers")) == reading.peers())
            #expect(try await value(client.get("/v1/allowance")) == reading.allowance())
            #expect(try await value(client.get("/v1/files")) == reading.files())
            let file = try Sample.manifest().value.file
            var details = reading.file(file)
            details?.claims = await SampleOperator(overlay: reading.overlay).claims(on: file)
            #expect(try await value(client.get("/v1/files/\(file)")) == details)
            #expect(
                try await value(client.get("/v1/estimate?length=1000&replicas=2"))
                    == reading.estimate(length: ByteCount(1000), replicas: 2))
            let why: DecisionView = try await value(client.get("/v1/why?file=\(file)&from=2001%3Adb8%3A%3A1"))
            #expect(why.choice == .here)
            #expect(why.from == "2001:db8::1")
            #expect(why.place == Sample.berlin)
            #expect(why.refusedHereUntil == Sample.noon + .seconds(60))
        }
    }

    @Test func `only the node's user and group may talk to it, from the moment that it appears`() async throws {
        try await withServer { client, _ in
            let attributes = try FileManager.default.attributesOfItem(atPath: client.path)
            #expect((attributes[.posixPermissions] as? NSNumber)?.intValue == 0o660)
        } whileStarting: { socket in
            var facts = stat()
            let end = ContinuousClock.now + .seconds(60)
            while stat(socket, &facts) != 0, .now < end { await Task.yield() }
            #expect(facts.st_mode & 0o777 == 0o660)
        }
    }

    @Test func `a posted file arrives byte for byte, under its name`() async throws {
        try await withServer { client, node in
            let bytes = (0..<3_000_000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
            let name = PercentEncoding.encode("夏 祭り&b=1.mp4")
            let posted: PostedView = try await value(client.post("/v1/posts?name=\(name)&replicas=5", bytes))
            #expect(posted.name == "夏 祭り&b=1.mp4" && posted.expires == nil)
            #expect(posted.link == "http://192.0.2.1:8080/f/\(posted.id)/\(name)")
            node.state.withLock { state in
                #expect(
                    state.posted.map(\.0) == [
                        PostRequest(
                            name: "夏 祭り&b=1.mp4", mediaType: "video/mp4", length: ByteCount(bytes.count), replicas: 5)
                    ])
                #expect(state.posted.map(\.1) == [bytes])
            }
        }
    }

    @Test func `the same content posted again keeps what it was, and the link has the new name`() async throws {
        try await withServer { client, node in
            let first: PostedView = try await value(client.post("/v1/posts?name=a.mp4&type=video/mp4", [1]))
            #expect(first.kept == nil)
            // The sample node always returns "video/mp4".
            let second: PostedView = try await value(client.post("/v1/posts?name=a.bin&replace=1", [1]))
            #expect(second.link.hasSuffix("/a.bin"))
            #expect(second.kept?.mediaType == "video/mp4")
            #expect(second.earlier?.name == "夏祭り.mp4" && second.earlier?.mediaType == "video/mp4")
            #expect(second.earlier?.link == "http://192.0.2.1:8080/f/\(second.id)/%E5%A4%8F%E7%A5%AD%E3%82%8A.mp4")
            #expect(node.state.withLock { $0.posted.map(\.0.isReplacing) } == [false, true])
        }
    }

    @Test func `a private file gets a link of its own, beside earlier links or in place of them`() async throws {
        try await withServer { client, node in
            let link = try Sample.privateLink()
            let open = try Sample.manifest().value
            let openLink = "http://192.0.2.1:8080/f/\(open.file)/%E5%A4%8F%E7%A5%AD%E3%82%8A.mp4"
            let first: PostedView = try await value(client.post("/v1/private-posts?name=a.mp4", [1]))
            #expect(first.id == link.file && first.isPrivate == true)
            #expect(first.link == "http://192.0.2.1:8080/f/\(link)/a.mp4")
            #expect(first.openLink == openLink && first.endedLinks == nil)
            #expect(node.state.withLock(\.withdrawn).isEmpty)

            let second: PostedView = try await value(client.post("/v1/private-posts?name=a.mp4&replace=1", [1]))
            #expect(second.endedLinks == [openLink] && second.openLink == nil)
            #expect(node.state.withLock(\.withdrawn) == [open.file])
            #expect(node.state.withLock { $0.posted.map(\.0.isPrivate) } == [true, true])
        }
    }

    @Test func `an empty file can be posted`() async throws {
        try await withServer { client, node in
            let _: PostedView = try await value(client.post("/v1/posts?name=empty", []))
            #expect(node.state.withLock { $0.posted.map(\.1) } == [[]])
        }
    }

    @Test func `a file that breaks off is not taken for a whole one`() async throws {
        try await withServer { client, node in
            _ = try await client.post("/v1/posts?name=a", [1, 2, 3], length: 1_000_000)
            // Nothing was posted, and the node still answers.
            let _: StatusView = try await value(client.get("/v1/status"))
            #expect(node.state.withLock { $0.posted.isEmpty })
        }
    }

    @Test(arguments: [
        ("/v1/posts", "lacks “name”"), ("/v1/posts?name=a%2Fb", "no slashes"),
        ("/v1/posts?name=a&type=x", "media type"),
        ("/v1/posts?name=a&replicas=256", "from 0 to 255"), ("/v1/posts?name=a&name=b", "cannot be read"),
        ("/v1/posts?name=%ff", "cannot be read"),
    ])
    func `a post that makes no sense is refused with the reason`(target: String, reason: String) async throws {
        try await withServer { client, node in
            let sentence = try await error(client.post(target, [1]), status: 400)
            #expect(sentence.contains(reason))
            #expect(node.state.withLock { $0.posted.isEmpty })
        }
    }

    @Test func `a file that the disk cannot hold is refused before it is sent`() async throws {
        try await withServer { client, _ in
            let reply = try await client.post("/v1/posts?name=a", [], length: 41_000_000_000)
            #expect(try error(reply, status: 507).contains("41.0 GB"))
        }
    }

    @Test func `invites and joining are passed on, and refusals come back as sentences`() async throws {
        try await withServer { client, node in
            let invite: InviteView = try await value(
                client.post("/v1/invites", Array(#"{"uses":2,"lifetimeSeconds":60}"#.utf8)))
            #expect(invite == InviteView(invite: "potluck1sample", uses: 2, expires: Sample.noon + .seconds(60)))
            let joined: JoinResult = try await value(
                client.post("/v1/network", Array(#"{"peer":"192.0.2.9:8080"}"#.utf8)))
            #expect(joined.memberCount == 3)
            #expect(node.state.withLock { $0.invites.map(\.0) } == [2])
            #expect(node.state.withLock { $0.joined } == ["192.0.2.9:8080"])
            #expect(
                try await error(client.post("/v1/network", Array(#"{"peer":"x"}"#.utf8)), status: 409)
                    == "This node belongs to a network already; leave it first.")
            #expect(
                try await error(
                    client.post("/v1/invites", Array(#"{"uses":0,"lifetimeSeconds":60}"#.utf8)), status: 400
                )
                .contains("1 to 10000 times"))
            #expect(try await error(client.post("/v1/invites", Array("{".utf8)), status: 400).contains("JSON"))
            let long = [UInt8](repeating: UInt8(ascii: " "), count: 100_000)
            #expect(try await error(client.post("/v1/invites", long), status: 413).contains("longer"))
        }
    }

    @Test func `invites are listed with who joined, and revoked by what the operator gives`() async throws {
        try await withServer { client, node in
            #expect(try await value(client.get("/v1/invites"), as: [InviteUsageView].self) == [Sample.invite])
            let revoked: [InviteUsageView] = try await value(
                client.post("/v1/revocations", Array(#"{"invites":["abcdefgh","potluck1a"]}"#.utf8)))
            #expect(revoked == [Sample.invite])
            #expect(node.state.withLock { $0.revoked } == [["abcdefgh", "potluck1a"]])
            #expect(try await error(client.post("/v1/revocations", Array("{}".utf8)), status: 400).contains("JSON"))
            #expect(node.state.withLock { $0.revoked.count } == 1)
        }
    }

    @Test(arguments: [
        ("/v1/files/abc", 400, "is not a file"), ("/v1/files/" + String(repeating: "a", count: 52), 404, "node list"),
        ("/v1/estimate", 400, "lacks “length”"), ("/v1/estimate?length=-1", 400, "whole number"),
        ("/v1/why?file=" + String(repeating: "a", count: 52) + "&from=here", 400, "not an IP address"),
        ("/v2/status", 404, "different versions"), ("/", 404, "different versions"),
    ])
    func `questions that cannot be answered get a sentence`(target: String, status: Int, part: String) async throws {
        try await withServer { client, _ in
            let sentence = try await error(client.get(target), status: status)
            #expect(sentence.contains(part))
        }
    }

    @Test(arguments: [
        ("DELETE", "/v1/status", "GET"), ("GET", "/v1/posts", "POST"), ("PUT", "/v1/denials", "GET, POST"),
        ("POST", "/v1/files/abc", "GET"),
    ])
    func `a path that is asked by the wrong method says the right ones`(
        method: String, path: String, allowed: String
    ) async throws {
        try await withServer { client, _ in
            let reply = try await client.exchange(
                "\(method) \(path) HTTP/1.1\r\nHost: node\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
            #expect(try error(reply, status: 405).contains("“\(method) \(path)”"))
            let fields = reply.head.split(separator: "\r\n").map { $0.lowercased() }
            #expect(fields.contains("allow: \(allowed.lowercased())"))
        }
    }

    @Test func `withdrawing, denying and leaving are passed on`() async throws {
        try await withServer { client, node in
            let file = try Sample.manifest().value.file
            let link = "http://192.0.2.1:8080/f/\(file)/a"
            let withdrawn: WithdrawnView = try await value(
                client.post("/v1/withdrawals", Array(#"{"file":"\#(link)"}"#.utf8)))
            #expect(withdrawn == WithdrawnView(id: file, name: "夏祭り.mp4", holders: 0))
            let denied: DenialView = try await value(
                client.post("/v1/denials", Array(#"{"what":"cellar","isUndone":false}"#.utf8)))
            #expect(denied == DenialView(kind: .publisher, id: Sample.other.description, name: "cellar"))
            #expect(try await value(client.get("/v1/denials"), as: [DenialView].self) == [])
            let left: LeavingView = try await value(client.post("/v1/leave", Array(#"{"withinSeconds":60}"#.utf8)))
            #expect(left == LeavingView(left: 1, of: 3))
            #expect(
                try await error(client.post("/v1/leave", Array(#"{"withinSeconds":86401}"#.utf8)), status: 400)
                    .contains("--within"))
            let before: StatusView = try await value(client.post("/v1/restart", []))
            #expect(before.startedAt == Sample.facts.startedAt)
            node.state.withLock { state in
                #expect(state.restarts == 1)
                #expect(state.withdrawn == [file])
                #expect(state.denied == [.publisher(Sample.other): .unwanted])
                #expect(state.left == [.seconds(60)])
            }
        }
    }

    @Test func `a report goes to the publisher and the holders, and says who was told`() async throws {
        let film = try Sample.manifest(7, name: "film.mp4", publisher: Sample.other)
        let (file, own) = (film.value.file, try Sample.manifest().value.file)
        try await withServer(try Sample.overlay(knowing: film)) { client, node in
            let body = #"{"file":"http://192.0.2.3:8080/f/\#(file)/a","reason":" It is\nillegal\u0007 here. "}"#
            let report: SentReportView = try await value(client.post("/v1/reports", Array(body.utf8)))
            let (cellar, kitchen) = (
                NodeReference(id: Sample.other, name: "cellar"), NodeReference(id: Sample.founder, name: "kitchen")
            )
            #expect(
                report
                    == SentReportView(
                        id: file, name: "film.mp4",
                        recipients: [
                            ReportRecipientView(node: cellar, outcome: .told),
                            ReportRecipientView(node: kitchen, outcome: .unreached),
                        ]))
            #expect(node.state.withLock(\.lookedUp) == [file])
            #expect(node.state.withLock(\.reported) == [file: "It is illegal\u{FFFD} here."])
            for (text, status, part) in [
                ("film.mp4", 400, "is not a file"), (String(repeating: "a", count: 52), 404, "knows no file"),
                (own.description, 409, "`node unpost` withdraws it from all nodes."),
            ] {
                let request = Array(#"{"file":"\#(text)","reason":"It is illegal."}"#.utf8)
                #expect(try await error(client.post("/v1/reports", request), status: status).contains(part))
            }
            #expect(node.state.withLock(\.reported.count) == 1)
        }
    }

    @Test func `a denial for legal reasons is passed on and says so`() async throws {
        try await withServer { client, node in
            let denied: DenialView = try await value(
                client.post("/v1/denials", Array(#"{"what":"cellar","isUndone":false,"forLegalReasons":true}"#.utf8)))
            let id = Sample.other.description
            #expect(denied == DenialView(kind: .publisher, id: id, name: "cellar", forLegalReasons: true))
            #expect(node.state.withLock(\.denied) == [.publisher(Sample.other): .legal])
        }
    }

    @Test func `a ban and a charter are signed by the node`() async throws {
        try await withServer { client, node in
            let ban: BanView = try await value(
                client.post("/v1/bans", Array(#"{"node":"cellar","isUndone":false,"reason":"spam"}"#.utf8)))
            #expect(ban.node == NodeReference(id: Sample.other, name: "cellar") && ban.by.name == "attic")
            #expect(ban.reason == "spam" && !ban.isForAll)
            #expect(try await value(client.get("/v1/bans"), as: [BanView].self) == [])
            #expect(
                try await error(client.post("/v1/charter", Array(#"{"addedDeputy":"cellar"}"#.utf8)), status: 409)
                    .hasPrefix("Only the operator of “kitchen”, which founded the network, "))
            let charter: CharterView = try await value(client.get("/v1/charter"))
            #expect(charter.founder.name == "kitchen" && !charter.isOpen && charter.deputies.isEmpty)
            guard case .ban(let draft)? = node.state.withLock(\.published.first) else {
                Issue.record("nothing was signed")
                return
            }
            #expect(draft.subject == Sample.other && draft.issuer == Sample.own)
        }
    }

    @Test func `a post may be for a list, and for a time`() async throws {
        try await withServer { client, node in
            let end = Sample.noon.milliseconds + 1000
            let _: PostedView = try await value(client.post("/v1/posts?name=a&to=friends&expires=\(end)", [1]))
            #expect(node.state.withLock { $0.posted[0].0.audience } == .named([Sample.other]))
            #expect(node.state.withLock { $0.posted[0].0.expires } == WallTime(milliseconds: end))
            for (target, part) in [
                ("/v1/posts?name=a&expires=\(Sample.noon.milliseconds)", "expired already"),
                ("/v1/posts?name=a&expires=\(Int64.max)", "whole number"),
            ] {
                #expect(try await error(client.post(target, [1]), status: 400).contains(part))
            }
            #expect(try await error(client.post("/v1/posts?name=a&to=x", [1]), status: 404).contains("no list “x”"))
            #expect(node.state.withLock { $0.posted.count } == 1)
        }
    }

    @Test func `a path too long for a socket is refused`() {
        let error = #expect(throws: AdminError.self) {
            try AdminAPI.socketPath(dataDirectory: "/" + String(repeating: "x", count: 107))
        }
        #expect(error?.sentence.contains("--data") == true)
    }

    @Test func `new limits are passed on without unknown keys, and have to be text`() async throws {
        try await withServer { client, _ in
            let body = #"{"share":"2GB","daily":null,"colour":[1]}"#
            let view: AllowanceView = try await value(client.post("/v1/allowance", Array(body.utf8)))
            #expect(view.notes == ["share is 2GB."])
            #expect(
                try await error(client.post("/v1/allowance", Array(#"{"share":2}"#.utf8)), status: 400).contains("JSON")
            )
        }
    }
}
