import Claims
import Operations
import Primitives
import Testing

@testable import node

@Suite struct WebServerTests {
    private func text(_ server: WebServer, _ url: String) throws -> String {
        server.configuration(of: try #require(WebServer.Site(url)), node: "127.0.0.1:9090")
    }

    @Test(arguments: WebServer.allCases)
    func `nothing of the example is left, and only https needs a certificate`(server: WebServer) throws {
        let (secure, plain) = try (text(server, "https://a.example"), text(server, "http://a.example"))
        for each in [secure, plain] {
            #expect(each.contains("a.example") && each.contains("127.0.0.1:9090"))
            #expect(["example.org", "8080", "Replace", "Old links"].filter(each.contains) == [])
        }
        let sign = server == .caddy ? "https://a.example" : "/etc/letsencrypt/live/a.example/fullchain.pem"
        #expect(secure.contains(sign) && !plain.contains(sign))
    }

    @Test(arguments: [
        ([Int](), false), ([1, 22, 1], false), ([1, 25, 0], false), ([1, 25, 1], true), ([1, 26, 3], true),
    ])
    func `nginx is asked for HTTP2 in the way of its version`(version: [Int], isNew: Bool) throws {
        func lines(_ url: String) throws -> [Substring] {
            WebServer.nginx.configuration(of: try #require(WebServer.Site(url)), node: "a:1", nginxVersion: version)
                .split(separator: "\n").filter { $0.contains("http2") }
        }
        let old: [Substring] = ["    listen 443 ssl http2;", "    listen [::]:443 ssl http2;"]
        #expect(try lines("https://a.example") == (isNew ? ["    http2 on;"] : old))
        #expect(try lines("http://a.example").isEmpty)
    }

    @Test func `Caddy's configuration has the option for paused downloads where old versions do not read it`() throws {
        #expect(try text(.caddy, "https://a.example").contains(/\n#\s+write_idle 70m\n/))
    }

    @Test func `the port of the URL is filled in`() throws {
        let nginx = try text(.nginx, "https://a.example:8443").matches(of: /listen (\S+?)[ ;]/).map(\.1)
        #expect(nginx == ["80", "[::]:80", "8443", "[::]:8443"])
        let apache = try text(.apache, "http://a.example:8000").matches(of: /(?:Listen |\*:)\d+/).map(\.0)
        #expect(apache == ["*:8000", "Listen 8000"])
        #expect(try text(.caddy, "https://a.example:8443").contains("\nhttp://a.example, https://a.example:8443 {"))
    }

    @Test(arguments: WebServer.allCases) func `the lines hand over what estimates count`(server: WebServer) {
        let lines = server.lines(for: [.init(folder: "", source: "site")], node: "a:1", secret: "s")
        #expect(lines.contains("(\(OldLink.siteEndings.joined(separator: "|")))$"))
        #expect(lines.contains("(\(OldLink.tokenWords.joined(separator: "|")))[^=&]*=|[a-z0-9]{1,4}=[^&]{16})"))
        let questions: [WebServer: String] = [
            .apache: "-ge \(OldLink.leastLength.bytes) ", .caddy: "Potluck-Site s\n", .nginx: "POTLUCK_SECRET s;",
        ]
        #expect(questions[server].map(lines.contains) == true)
    }

    @Test func `a folder and a source may have the names of each other's examples`() {
        let lines = WebServer.caddy.lines(
            for: [.init(folder: "/downloads/1.0", source: "files")], node: "a:1", secret: "s")
        #expect(lines.contains(#"~^/downloads/1\.0(/[^?]*) /files${1}"#))
    }

    @Test(arguments: ["/a b", "/a;", "/a\"", "/$a", "/a\n", "/ä", "a", "/a/"])
    func `a folder that a configuration would misread is refused`(folder: String) {
        #expect(!WebServer.OldLinks(folder: folder, source: "files").isPlain)
    }
}
