import Operations
import Primitives
import Testing

@testable import Runtime

@Suite struct ApplicationTests {
    private let start = WallTime(milliseconds: 1_790_000_000_000)
    private var list = ApplicationList(in: NodeID(.zero))

    private func id(_ number: Int) -> NodeID { NodeID(Bytes32(SeededGenerator.mix(UInt64(number)), 1, 2, 3)) }

    private mutating func add(_ number: Int, name: String = "a", from site: String? = nil, days: Int = 0) -> Bool {
        let now = start + .seconds(days * 86_400)
        var view = ApplicationView(of: id(number), askedAt: now, expires: now + ApplicationList.lifetime)
        view.name = name
        return list.add(view, from: site)
    }

    @Test mutating func `a full list drops no request that waits, but one that was declined or has expired`() throws {
        let added = (1...51).map { add($0) }
        #expect(added == Array(repeating: true, count: 50) + [false])
        try list.decide(.declined, on: "\(id(7))", at: start)
        let later = [add(52), add(53), add(54, days: 14)]
        #expect(later == [true, false, true])
        #expect(list.views(at: start + .seconds(14 * 86_400)).map(\.id) == [id(54)])
    }

    @Test mutating func `one site has three places, even if they were declined`() throws {
        var added = (1...4).map { add($0, from: "192.0.2.0/24") }
        try list.decide(.declined, on: "all", at: start)
        added += [add(5, from: "192.0.2.0/24"), add(6, from: "198.51.100.0/24")]
        #expect(added == [true, true, true, false, false, true])
    }

    @Test mutating func `a stranger is not accepted in place of another whose name or ID it uses`() throws {
        _ = [add(1, name: "cellar"), add(2, name: "cellar"), add(3, name: "\(id(1).short)"), add(4, name: "\(id(1))")]
        for text in ["cellar", "\(id(1).short)", "all", ""] {
            #expect(throws: AdminError.self) { try list.decide(.accepted, on: text, at: start) }
        }
        try list.decide(.accepted, on: "\(id(1))", at: start)
        #expect(list.views(at: start).map(\.state) == [.accepted, .waiting, .waiting, .waiting])
    }

    @Test mutating func `a request waits only while it is repeated`() throws {
        _ = [add(1), add(2), add(3), add(4)]
        try list.decide(.declined, on: "\(id(4))", at: start)
        for (number, time) in [(1, start + .seconds(900)), (2, nil), (4, start + .seconds(900))] as [(Int, WallTime?)] {
            list.repeated(by: id(number), at: time) { _ in }
        }
        try list.decide(.accepted, on: "\(id(4))", at: start)
        #expect(list.views(at: start + .seconds(3600)).map(\.isAsking) == [true, false, false, false])
        list.noteStart(at: start + .seconds(9000))
        #expect(list.views(at: start + .seconds(9000)).map(\.isWaiting) == [true, false, true, false])
    }

    @Test mutating func `an acceptance ends soon after the node has joined`() throws {
        _ = add(1)
        try list.decide(.accepted, on: "a", at: start)
        list.noteJoined(id(1), at: start)
        list.noteJoined(id(1), at: start + .seconds(500))
        #expect(list.views(at: start) == [])
        #expect([599, 600].map { list.state(of: id(1), at: start + .seconds($0)) } == [.accepted, nil])
    }

    @Test(arguments: [
        ("https://Anna.example/f/secret/a.mp3?x=1", ["https://anna.example"]),
        (" <http://192.0.2.1:8080/show/>\r\n", ["http://192.0.2.1:8080"]),
        ("anna.example/potluck", ["https://anna.example", "http://anna.example", "http://anna.example:8080"]),
        ("[2001:db8::1]:81", ["https://[2001:db8::1]:81", "http://[2001:db8::1]:81"]),
        ("ftp://anna.example/", []), ("two words", []), ("", []),
    ])
    func `only the host of a link is asked`(link: String, urls: [String]) {
        #expect(ApplicationSender.urls(in: link) == urls)
    }
}
