import Allowance
import Operations
import Primitives
import Testing

@Suite("What an owner types for a block") struct BlockRequestTests {
    private let now = WallTime(milliseconds: 0)

    @Test(arguments: [
        ("192.0.2.7", "range 192.0.2.7/32"), (" 192.0.2.7/24 ", "range 192.0.2.0/24"),
        ("2001:DB8::/48", "range 2001:db8::/48"),
        ("“Bytespider”", "program Bytespider"), ("curl/8.5.0", "program curl/8.5.0"),
        ("archive.org_bot", "program archive.org_bot"),
        ("https://WWW.Example.org:8443/top?a", "site example.org"), ("example.org.", "site example.org"),
        ("*.example.org", "site example.org"), ("list", nil), ("GPTBot,CCBot", nil), ("192.0.2.*", nil),
        ("192.0.2.0/33", nil), ("2001:db8:::1", nil), ("", nil), ("a", nil),
        ("bücher.example", nil),
    ])
    func `is understood or refused`(typed: String, wanted: String?) {
        #expect((try? BlockRequest(nil, typed).pattern()).map { "\($0.kind) \($0.text)" } == wanted)
    }

    @Test func `replaces the same block, ends in time, and is undone only by its own name`() throws {
        let first = try BlockRequest(nil, "192.0.2.0/24").applied(to: BlockList(), at: now)
        let list = try BlockRequest(nil, "192.0.2.9/24", for: "1h").applied(to: first, at: now)
        #expect(list.entries.map(\.until) == [now + .seconds(3600)])
        #expect([3599, 3600].map { list.contains(at: now + .seconds($0)) { _ in true } } == [true, false])
        #expect(throws: AdminError.self) {
            try BlockRequest(nil, "192.0.2.9", isUndone: true).applied(to: list, at: now)
        }
        #expect(try BlockRequest(nil, "192.0.2.0/24", isUndone: true).applied(to: list, at: now) == BlockList())
    }
}
