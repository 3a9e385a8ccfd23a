import Drawing
import Primitives
import Testing

@testable import Estimation

private func line(
    _ path: String, _ bytes: Int, day: Int = 1, minute: Int = 0, reader: Int = 1, status: Int = 200,
    agent: String = "Firefox"
) -> String {
    "10.\(reader >> 16).\(reader >> 8 & 255).\(reader & 255) - - [\(day)/Mar/2024:\(minute / 60):\(minute % 60):00 +0000] "
        + "\"GET \(path) HTTP/1.1\" \(status) \(bytes) \"-\" \"\(agent)\"\n"
}

private func traffic(_ bytes: some Sequence<UInt8>) -> SiteTraffic {
    var (traffic, reader) = (SiteTraffic { $0 == "bot" ? .crawler : .person }, LogReader(called: "log"))
    Array(bytes).withUnsafeBytes { reader.read($0, into: &traffic) }
    reader.finish(into: &traffic)
    return traffic
}

private func estimate(_ lines: [String], allowance: ByteCount? = nil, friends: [Int]? = nil) throws -> Estimate {
    let traffic = traffic(lines.joined().utf8)
    var estimate = try #require(Estimate(traffic, allowance: allowance, server: "nginx"))
    if let friends { estimate.simulate(traffic, friends: friends) { _ in } }
    return estimate
}

struct LogTests {
    @Test(arguments: [
        #"::1 - - [29/Feb/2024:23:30:00 +0000] "GET /a b.zip HTTP/1.1" 200 7"#,
        #"a.example:443 ::1 - anna [01/Mar/2024:01:00:00 +0130] "GET /a b.zip HTTP/2.0" 200 7 "\"" "x" "more" 0.1"#,
        #"Mar  1 web nginx[12]: ::1 - - [2024-02-29T20:00:00-03:30] "GET /a b.zip HTTP/1.1" 200 7 "-" "-""#,
        #"5e5e audio [29/Feb/2024:23:30:00 +0000] ::1 - 0A1B REST.GET.OBJECT a%20b.zip "GET /a b.zip HTTP/1.1" 200 - 7 9 70 10 "-" "x" -"#,
        #"{"ts":1709249400.25,"request":{"remote_ip":"::1","uri":"/a b.zip","headers":{"X":["\"size\":9"]}},"size":7,"status":200}"#,
        #"2024/02/29 23:30:00.250 INFO handled request {"request": {"client_ip": "::1", "uri": "/a b.zip"}, "size": 7, "status": 200}"#,
    ])
    func `all usual formats give the same request`(text: String) throws {
        let entry = try #require(LogEntry(ArraySlice(text.utf8)))
        #expect([entry.second, entry.status, entry.bytes] == [1_709_249_400, 200, 7])
        #expect(entry.client.equals("::1") && entry.target.equals("/a b.zip"))
        #expect(LogTime.text(ofDay: entry.second / LogTime.day) == "2024-02-29")
    }

    @Test func `line endings, byte order marks and a cut last line change nothing`() {
        let text = line("/a.zip", 900_000) + "no request\n" + line("/b.zip", 800_000)
        var forms =
            ["\r\n", "\r"].map { text.replacing("\n", with: $0) } + ["\u{FEFF}" + text, String(text.dropLast())]
        forms += (0..<line("/a.zip", 900_000).count - 1).map { text + text.prefix($0) }
        for bytes in forms.map({ Array($0.utf8) }) + [[0xFF, 0xFE] + text.utf8.flatMap { [$0, 0] }] {
            let read = traffic(bytes)
            #expect(read.requests == 2 && read.firstUnreadable == "line 2 of log")
            #expect(read.downloads.bytesByPath == ["/a.zip": 900_000, "/b.zip": 800_000])
        }
    }

    @Test func `only large static files are carried, whatever their endings`() throws {
        let carried =
            ["/a.log", "/a.MP4?v=2&fbclid=0123456789abcdef", "/a.png", "/tool"].map { line($0, 6_000_000) } + [
                line("/a.mp3", 2, status: 206)
            ]
        let staying = ["/", "/a.HTML", "/get.php/a.zip", "/get?id=1", "/a.csv?id=1", "/.git/a.pack"].map {
            line($0, 6_000_000, agent: "bot")
        }
        let total = try estimate(carried + staying + [line("/a.zip", 1000), line("/a.zip", 600_000, status: 404)]).total
        #expect(total == .init(bytes: 60_601_002, carriedBytes: 24_000_002, robotBytes: 36_000_000))
    }

    @Test func `no address is taken for a host, or shown in a path`() throws {
        let lines = ["192.0.2.7 ", "2001:db8::a ", "192.0.2.7, "].map { $0 + line("/10.0.0.1/a.zip", 900_000) }
        #expect(try estimate(lines).files == [.init("/…/a.zip", 2_700_000)])
    }
}

struct EstimateTests {
    private let month = (1...31).map { line($0 > 1 ? "/" : "/a.css", 1000, day: $0) }

    @Test func `a stray date does not stretch the month`() throws {
        let stray = line("/", 0).replacing("2024", with: "2001")
        #expect(try estimate([stray, line("/", 500), line("/", 500, day: 4)]).month.bytes == 10_000)
    }

    @Test func `only a site that can gain gets commands`() throws {
        let busy = month + ["www.a.example " + line("/files/1/a.iso", 4_000_000_000), line("/", 1_000_000_000)]
        let cases: [([String], ByteCount?, Estimate.Verdict)] = [
            (month, nil, .fewLargeFiles), (month + [line("/a.zip", 900_000)], nil, .littleTraffic),
            (busy, .gigabytes(100), .ampleAllowance), (busy, .gigabytes(1), .noAllowanceLeft),
            (busy, .gigabytes(3), .helps),
        ]
        for (lines, allowance, verdict) in cases {
            let result = try estimate(lines, allowance: allowance)
            #expect(result.verdict == verdict)
            #expect(
                result.commands.contains { $0.hasSuffix("source add site https://www.a.example/files/") }
                    == (verdict == .helps))
        }
    }

    @Test func `a log that may lack the downloads gets no verdict against Potluck`() throws {
        let cases: [([String], Estimate.Verdict)] = [
            (Array(month.dropFirst()), .logWithoutFiles),
            (month + (0..<40).map { line("/\($0).mp3", 0) }, .logWithoutBytes),
            (month + repeatElement("GET /1.mp3 30000000\n", count: 40), .unreadableLog),
        ]
        for (lines, verdict) in cases {
            #expect(
                try [nil, .gigabytes(100)].map { try estimate(lines, allowance: $0).verdict } == [verdict, verdict])
        }
    }

    @Test(arguments: [
        line("/a.zip", 4_000_000_000).replacing("- -", with: "- erik"), line("/a.zip?id=1&Expires=9", 4_000_000_000),
        line("/a.zip?st=0123456789abcdef", 4_000_000_000), line("/?file=1&key=2", 4_000_000_000),
        #"5e a [01/Mar/2024:00:00:00 +0000] ::1 arn:erik 0A REST.GET.OBJECT a.zip "GET /a.zip HTTP/1.1" 200 - 4000000000 9"#,
        #"{"ts":1709251200,"request":{"method":"GET","uri":"/a.zip"},"user_id":"erik","size":4000000000,"status":200}"#,
    ])
    func `private downloads are no savings`(download: String) throws {
        let result = try estimate([download + "\n"] + month)
        #expect(
            result.verdict == .privateFiles && result.total.carriedBytes == 0 && result.privateBytes == 4_000_000_000)
    }

    @Test func `ranges behind a proxy are not simulated as one reader's`() throws {
        let results = try [{ $0 }, { $0 % 2 }].map { (reader: (Int) -> Int) in
            let reads = (0..<300).map {
                line("/a.mp3", 5_000_000, day: $0 % 3 + 1, minute: $0, reader: reader($0), status: 206)
            }
            return try estimate(month + reads, allowance: .gigabytes(1), friends: [])
        }
        #expect(
            results.map { $0.networks.map(\.readers) } == [[300], []] && results.allSatisfy { $0.verdict == .helps })
        #expect(results[1].assumptions == [Estimate.lackOfAddresses])
    }

    @Test func `the headline and the plots have the figures of the table`() throws {
        let reads = (0..<300).map { line("/a.zip", 5_000_000, day: 9, minute: $0, reader: $0) }
        let result = try estimate(month + reads, allowance: .gigabytes(1), friends: [1])
        let rows = result.comparison.rows
        #expect(result.headline.hasSuffix("With 1 idle friend, you would save \(rows[1][3])."))
        #expect(rows.allSatisfy { result.html.contains("<title>idle friends: \($0[2])</title>") })
        #expect(result.carriedDays.reduce(0) { $0 + $1.bytes } == result.total.carriedBytes)
    }

    @Test func `the commands get a certificate before the web server needs it, and count the site's traffic`() throws {
        let lines = month + ["www.a.example " + line("/files/1/a.iso", 4_000_000_000)]
        let commands = try estimate(lines, allowance: .gigabytes(3)).commands
        #expect(commands.first == "certbot certonly --nginx -d potluck.a.example")
        #expect(commands.dropFirst().first?.contains(" --interface auto --url https://potluck.a.example ") == true)
    }

    @Test func `friends like oneself help with a crowd, but not with too many readers on every day`() throws {
        let results = try [{ _ in 9 }, { $0 % 30 + 1 }].map { (day: (Int) -> Int) in
            let reads = (0..<300).map { line("/a.zip", 5_000_000, day: day($0), minute: $0, reader: $0) }
            let probes = (300..<900).map { line("/a.zip", 2, reader: $0, status: 206) }
            return try estimate(month + reads + probes, allowance: .gigabytes(1), friends: [3]).networks
        }
        for networks in results {
            // 688 MB of the share are for readers, and one file never gets the last thirteenth.
            #expect((115...137).contains(networks[0].served) && networks[1].servedWithIdleFriends >= 297)
            // The publisher cannot send more than its share, and sends at least three downloads and a copy.
            #expect((0.46...0.987).contains(networks[1].saving))
        }
        // Friends take nearly all readers from a publisher that lends nothing.
        #expect(results.allSatisfy { $0[1].saving > 0.8 })
        #expect(results[0][1].served >= 297 && results[1][1].served == results[1][0].served)
    }

    @Test func `a log beyond the limits gives about the same answer, in any order`() throws {
        let reads = (0..<130_000).map {
            line($0 % 2 == 0 ? "/a.zip" : "/\($0).zip", 1_000_000, day: $0 % 29 + 1, minute: $0 % 1440, reader: $0)
        }
        let results = try [reads, reads.reversed()].map {
            try estimate(month + $0, allowance: .gigabytes(100), friends: [])
        }
        #expect(results[0].files == results[1].files && results[0].networks == results[1].networks)
        #expect(abs(results[0].files[0].bytes - 65_000_000_000) < 2_000_000_000)
        #expect(
            abs(results[0].networks[0].readers - 130_000) < 4000 && abs(results[0].networks[0].served - 67_000) < 4000)
    }
}
