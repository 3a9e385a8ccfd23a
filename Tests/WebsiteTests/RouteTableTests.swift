import Edge
import Foundation
import Primitives
import Testing

@testable import Library
@testable import Website

@Suite("The manual's table of routes")
struct RouteTableTests {
    private let site: Site
    private let file: FileID
    private let table: [(route: String, cells: [Bool])]
    /// The table's columns: a visitor, another publisher, the publisher and the owner.
    private static let people = [nil, "otto", "paul", "olga"]

    enum Flaw: CaseIterable { case noToken, tokenOfOtherSession, otherSite }

    init() async throws {
        let manual = URL(filePath: #filePath).appending(path: "../../../deploy/website.md").standardized
        table = try String(contentsOf: manual, encoding: .utf8).matches(of: /\n\| `(\w+ \/\S*)` \| (.+) \|/).map {
            (String($0.1), $0.2.split(separator: " | ").map { $0 == "yes" })
        }
        site = try await Site()
        try await site.person("olga").submit("/-/accounts", ["action": "registration", "open": "on"])
        try await site.person("paul").submit("/-/feeds", ["title": "Talks"])
        file = try await site.person("paul").publish("talk.mp3", "talk", ["collection": "talks"]).id
        try await site.person("paul").put("/paul/slides/2026/a.pdf", "slides")
    }

    @Test func `has all routes in their order`() {
        #expect(table.map(\.route) == Route.all.map { "\($0.method) \($0.path)" })
    }

    @Test func `says who may use each route`() async throws {
        for (route, cells) in table {
            var found: [Bool] = []
            for name in Self.people { found.append(try await may(name, use: route)) }
            #expect(found == cells, "\(route)")
        }
    }

    @Test(arguments: Flaw.allCases) func `has no change that works without its token, or from another site`(flaw: Flaw)
        async throws
    {
        let withoutSession = ["POST /-/sign-in", "POST /-/register", "POST /-/welcome/:secret"]
        for (route, cells) in table where !route.hasPrefix("GET") && !route.hasPrefix("HEAD") {
            guard flaw == .otherSite || !withoutSession.contains(route) else { continue }
            #expect(try await !may(cells[2] ? "paul" : "olga", use: route, flaw), "\(route)")
        }
    }

    /// Whether the route does its work. A refusal for another reason than lack of rights is an issue.
    private func may(_ name: String?, use route: String, _ flaw: Flaw? = nil) async throws -> Bool {
        let path = try await fill(String(route.drop { $0 != "/" }))
        var person = if let name { try await site.person(name) } else { site.visitor }
        switch flaw {
        case .noToken: person.token = ""
        case .tokenOfOtherSession: person.token = try await site.person("otto").token
        case .otherSite: person.fields["Origin"] = "https://blog.example.org"
        case nil: break
        }
        let reply = try await send(route, to: path, as: person)
        // This site has no sources, and no mirrors.
        if ["There is no source", "lists no mirrors"].contains(where: { reply.text.contains($0) }) { return true }
        let isRefused = [.forbidden, .notFound].contains(reply.status) || reply.fields["Location"] == "/-/sign-in"
        #expect(isRefused || reply.status.rawValue < 400, "\(route): \(reply.text)")
        return !isRefused
    }

    /// Replaces the variables of a path, with new things if the request may use them up.
    private func fill(_ path: String) async throws -> String {
        let (paul, new) = (try await site.person("paul"), Secret.make(byteCount: 5))
        if path.hasPrefix("/-/uploads/") {
            let upload = try await paul.createUpload("a.bin", length: 1).fields["Location"]
            return path.replacing("/-/uploads/:id", with: try #require(upload))
        } else if path.hasPrefix("/-/files/") {
            return path.replacing("/-/files/:id", with: try await paul.publish("b.bin", new).page)
        } else if path == "/-/trees/delete" {
            for case let name? in Self.people { try await site.person(name).put("/\(name)/old/a.bin", "old") }
        } else if path == "/:account/*path" {
            try await paul.put("/paul/slides/2026/gone.pdf", "gone")
        } else if path.hasPrefix("/-/feeds/") {
            try await paul.submit("/-/feeds", ["title": new])
            return path.replacing(":name", with: new)
        } else if path.hasPrefix("/-/welcome/") {
            return try await site.person("olga").submit("/-/accounts", ["action": "invite"]).find(#/(/-/welcome/\w+)/#)
        } else if path.hasPrefix("/-/assets/") {
            return try await paul.page("/").find(/stylesheet" href="([^"]+)"/)
        }
        let values = [
            ":file": "\(file)", ":account": "paul", ":name": "talk.mp3", ":collection": "talks",
            "*path": "slides/2026/",
        ]
        return values.reduce(path) { $0.replacing($1.key, with: $1.value) }
    }

    private func send(_ route: String, to path: String, as person: Visitor) async throws -> Visitor.Reply {
        switch route {
        case "POST /-/uploads": try await person.createUpload("a.bin", length: 1)
        case "PATCH /-/uploads/:id": try await person.append("a", to: path, at: 0, isLast: true)
        case "DELETE /-/uploads/:id": try await person.request("DELETE", path, [], ["Potluck-Token": person.token])
        case "HEAD /-/uploads/:id": try await person.request("HEAD", path)
        case "PUT /:account/*path": try await person.put(path + "b.pdf", "more slides")
        case "DELETE /:account/*path":
            try await person.request("DELETE", path + "gone.pdf", [], ["Potluck-Token": person.token])
        case "POST /-/trees":
            try await person.request("POST", path + "?folder=paul", [], ["Potluck-Token": person.token])
        case "POST /-/trees/files", "POST /-/sources/purge":
            try await person.request("POST", path + "?name=d.bin", [2], ["Potluck-Token": person.token])
        case "PATCH /-/trees/files":
            try await person.append("a", to: path + "?name=e.bin&length=2&id=\(file)", at: 0, isLast: false)
        case "GET /-/page": try await person.page(path + "?path=paul/slides/2026/a.pdf")
        case "GET /-/mirrors": try await person.request("GET", path)
        case "POST /-/trees/delete": try await person.submit(path, ["path": "old"])
        case "GET /-/oembed", "GET /-/player": try await person.page(path + "?url=http://attic.example/f/\(file)/")
        case "POST /-/import": try await person.submitParts(path, ["stop": "paul"])
        case "POST /-/files": try await person.submitParts(path, file: ("c.bin", [1]))
        case "POST /-/files/:id", "POST /-/feeds/:name":
            try await person.submitParts(path, ["title": "Title", "language": "en", "category": "News"])
        case "POST /-/sign-in": try await person.submit(path, ["name": "paul", "password": Site.password])
        case "POST /-/register", "POST /-/welcome/:secret":
            try await person.submit(path, ["name": "new-\(Secret.make(byteCount: 5))", "password": Site.password])
        case "POST /-/accounts": try await person.submit(path, ["action": "revoke"])
        case "POST /-/account": try await person.submit(path, ["current": Site.password, "password": Site.password])
        case _ where route.hasPrefix("POST"): try await person.submit(path, ["title": "Title", "action": "invite"])
        default: try await person.page(path)
        }
    }
}
