import Drawing
import Foundation
import Primitives
import Testing

@testable import Simulation

@Suite("Reports of worlds")
struct ReportTests {
    private let report = SampleReport.report

    /// A simulation in which nothing happens.
    private static let empty = WorldReport(
        world: WorldReport.World(
            name: "<a & \"b\">", seed: .max, length: .zero, nodes: 0, running: 0, files: 0, share: .zero, loss: 0))

    // MARK: JSON

    @Test
    func `the JSON has the documented keys, and says null where nothing was observed`() throws {
        let keys = [
            "world", "violations", "overlay", "pulses", "news", "liveness", "agreement", "allowance", "service",
            "coordinates",
        ]
        for report in [report, Self.empty] {
            let object = try #require(try JSONSerialization.jsonObject(with: Data(report.json.utf8)) as? [String: Any])
            #expect(object.keys.sorted() == keys.sorted())
        }
        let object = try #require(try JSONSerialization.jsonObject(with: Data(report.json.utf8)) as? [String: Any])
        let overlay = try #require(object["overlay"] as? [String: Any])
        let sent = try #require(overlay["sentBytesPerMonth"] as? [String: Any])
        #expect(sent["p99"] as? Int == 42_000_000)
        let news = try #require(object["news"] as? [String: Any])
        #expect((news["statusAgeSeconds"] as? [String: Any])?["p99"] as? Double == 322)
        let nothing = try #require(
            try JSONSerialization.jsonObject(with: Data(Self.empty.json.utf8)) as? [String: Any])
        #expect((nothing["news"] as? [String: Any])?["statusAgeSeconds"] is NSNull)
        #expect((nothing["world"] as? [String: Any])?["name"] as? String == "<a & \"b\">")
    }

    @Test
    func `every key of the JSON is explained in the topologies' README`() throws {
        let readme = try String(
            contentsOfFile: URL(filePath: #filePath).deletingLastPathComponent()
                .appending(path: "../../topology/README.md").path(), encoding: .utf8)
        var missing: Set<String> = []
        func check(_ value: Any) {
            if let object = value as? [String: Any] {
                for (key, value) in object {
                    if !readme.contains("`\(key)`") { missing.insert(key) }
                    check(value)
                }
            }
            for element in value as? [Any] ?? [] { check(element) }
        }
        check(try JSONSerialization.jsonObject(with: Data(report.json.utf8)))
        #expect(missing == [])
    }

    // MARK: Text

    @Test
    func `the text begins with the world and the outcome, and its lines are not too long`() {
        let lines = report.text.split(separator: "\n", omittingEmptySubsequences: false)
        #expect(lines[0] == "Bloggers, seed 7: 60 nodes, 30 d, 0.5 % loss")
        #expect(lines[1].hasPrefix("60 nodes served 97.8 % of "))
        #expect(lines.dropFirst(2).allSatisfy { $0.count <= 92 })
        #expect(Self.empty.text.contains("0 nodes"))
        let rows = lines.map { $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
        for row in [
            "by the pool 402 GB 97.8 %", "by each publisher alone 120 GB 29.2 %",
            "by the nearest holder with allowance 290 GB 70.6 %", "the optimum, with all requests known 411 GB 100 %",
            "mean round trip 42 ms nearest possible: 36 ms (ratio 1.17)", "copying, relative to bytes served 9.5 %",
            "refused for lack of copies 40 after a crowd’s first minute: 11",
        ] { #expect(rows.contains(row), "\(row)") }
    }

    // MARK: The page

    @Test
    func `the page is well formed, with and without anything in it`() {
        for report in [report, Self.empty] {
            let open = Self.openElements(in: report.html)
            #expect(open == [], "\(open)")
        }
    }

    /// The elements that are not closed, or closed in the wrong order, except those that HTML leaves open.
    private static func openElements(in page: String) -> [String] {
        var open: [String] = []
        for part in page.split(separator: "<").dropFirst() {
            guard let end = part.firstIndex(of: ">") else { return open + ["<\(part)"] }
            let tag = part[..<end]
            let name = String(tag.prefix { $0.isLetter || $0.isNumber || $0 == "/" || $0 == "!" })
            if name == "!" || name == "!doctype" || name == "meta" || tag.hasSuffix("/") { continue }
            guard name.hasPrefix("/") else {
                open.append(name)
                continue
            }
            guard let last = open.last, last == name.dropFirst() else { return open + [name] }
            open.removeLast()
        }
        return open
    }

    @Test
    func `the page needs nothing but itself`() {
        let page = report.html
        for outside in ["http:", "https:", "//", "src=", "href=", "url(", "@import", "<script", "<link", "<img"] {
            #expect(!page.contains(outside), "\(outside)")
        }
    }

    @Test
    func `names in a topology are words on the page, and nothing else`() {
        #expect(Self.empty.html.contains("&lt;a &amp; &quot;b&quot;&gt;"))
        #expect(!Self.empty.html.contains("<a &"))
    }

    @Test
    func `each picture has a name for those who do not see it, and a table behind it`() {
        let page = report.html
        let pictures = page.components(separatedBy: "role=\"img\"").count - 1
        #expect(pictures == 8)
        #expect(page.components(separatedBy: "aria-label=").count - 1 == pictures)
        #expect(page.components(separatedBy: "<details>").count - 1 == pictures)
    }

    // MARK: Figures

    @Test(
        "numbers are written alike everywhere",
        arguments: [
            (NumberFormat.fixed(1.005, 1), "1.0"), (NumberFormat.fixed(-0.04, 1), "0.0"),
            (NumberFormat.fixed(.infinity, 2), "0"),
            (NumberFormat.short(2.50, 2), "2.5"), (NumberFormat.short(-3, 2), "-3"),
            (NumberFormat.count(1_234_567), "1 234 567"),
            (NumberFormat.count(12), "12"), (NumberFormat.percent(0.9996), "99.9 %"),
            (NumberFormat.percent(1), "100 %"),
            (NumberFormat.percent(0.000_52), "0.052 %"), (NumberFormat.duration(.microseconds(12_340)), "12.3 ms"),
            (NumberFormat.duration(.seconds(250)), "4 min 10 s"),
            (NumberFormat.duration(.seconds(30 * 86_400)), "30 d"),
            (NumberFormat.span(.seconds(86_400)), "a day"),
            (NumberFormat.span(.seconds(5_400)), "an hour and 30 minutes"),
            (NumberFormat.size(.megabytes(21)), "21 MB"), (NumberFormat.size(.megabytes(1_500)), "1.5 GB"),
        ])
    func figures(written: String, expected: String) {
        #expect(written.replacingOccurrences(of: "\u{202F}", with: " ") == expected)
    }
}
