import Edge
import Operations
import Primitives
import Testing

@testable import Website

@Suite("Signing in")
struct SigningInTests {
    private let site: Site
    private let olga: Visitor

    init() async throws {
        site = try await Site()
        olga = try await site.person("olga")
    }

    @Test func `an invite works once`() async throws {
        let link = try await olga.submit("/-/accounts", ["action": "invite"]).find(#/(/-/welcome/\w+)/#)
        #expect(try await site.visitor.submit(link, ["name": "anna", "password": Site.password]).status == .seeOther)
        #expect(try await site.visitor.submit(link, ["name": "eve", "password": Site.password]).status == .gone)
    }

    @Test func `registration is closed at first`() async throws {
        let reply = try await site.visitor.submit("/-/register", ["name": "eve", "password": Site.password])
        #expect(reply.status == .notFound)
    }

    @Test func `scripts and other sites cannot use the cookie`() async throws {
        var local = site.visitor
        local.protection = .loopback
        let reply = try await local.submit("/-/sign-in", ["name": " Olga ", "password": Site.password])
        #expect(reply.fields["Set-Cookie"]?.hasSuffix("; HttpOnly; SameSite=Lax") == true)
        let secure = try await site.visitor.submit("/-/sign-in", ["name": "olga", "password": Site.password])
        let cookie = try #require(secure.fields["Set-Cookie"])
        #expect(cookie.hasPrefix("__Host-") && cookie.hasSuffix("; HttpOnly; SameSite=Lax; Secure"))
        // A browser sends the cookie along with a form of a neighbouring host.
        var (neighbour, form) = (olga, ["action": "registration", "open": "on"])
        neighbour.fields["Origin"] = "https://blog.attic.example"
        #expect(try await neighbour.submit("/-/accounts", form).status == .forbidden)
        form = ["name": "eve", "password": Site.password]
        #expect(try await site.visitor.submit("/-/register", form).status == .notFound)
    }

    @Test func `five wrong passwords stop one address, and no other`() async throws {
        var (visitor, statuses) = (site.visitor, [HTTPStatus]())
        for _ in 0..<6 {
            statuses.append(try await visitor.submit("/-/sign-in", ["name": "olga", "password": "guess"]).status)
        }
        #expect(statuses == Array(repeating: .forbidden, count: 5) + [.tooManyRequests])
        visitor.address = "198.51.100.1/32"
        #expect(
            try await visitor.submit("/-/sign-in", ["name": "olga", "password": Site.password]).status == .seeOther)
    }

    @Test func `a stranger cannot take the name of a removed account`() async throws {
        try await site.person("carl").publish("a.bin", "a")
        try await olga.submit("/-/accounts", ["action": "remove", "name": "carl"])
        try await olga.submit("/-/accounts", ["action": "registration", "open": "on"])
        let reply = try await site.visitor.submit("/-/register", ["name": "carl", "password": Site.password])
        #expect(reply.status == .badRequest && reply.text.contains("was in use before"))
    }
}
