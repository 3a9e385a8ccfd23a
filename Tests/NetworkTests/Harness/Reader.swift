import Foundation
import Geography
import Primitives
import Synchronization

/// Readers that send requests in parallel, with curl.
struct Readers: Sendable {
    let directory: TemporaryDirectory

    /// The request of one reader.
    struct Question: Sendable {
        var link: String
        /// The address that the reader claims in X-Forwarded-For.
        var address: IPAddress
        var method = "GET"
        var followsRedirects = true
    }

    /// The response to one reader.
    struct Answer: Sendable {
        var status: Int
        /// The last URL that was requested.
        var url: String
        /// The target of the last redirect.
        var location: String
        var redirects: Int
        var bytes: Int64
        var retryAfter: String
        /// curl's exit code for the transfer. 0 means success.
        var exit: Int
        var body: URL
    }

    /// The most transfers that curl runs in parallel.
    static let limit = 300

    init() throws {
        directory = try TemporaryDirectory("get")
    }

    func leave() {
        directory.remove()
    }

    /// Sends all requests in parallel.
    /// - Parameter bytesPerSecond: the speed at which each reader reads.
    func ask(_ questions: [Question], bytesPerSecond: Int64? = nil) async throws -> [Answer] {
        let round = directory.url.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: round, withIntermediateDirectories: false)
        let bodies = questions.indices.map { round.appending(path: "\($0)") }
        let sections = zip(questions, bodies).enumerated().map { index, pair in
            section(index, pair.0, body: pair.1, bytesPerSecond: bytesPerSecond)
        }
        let configuration = round.appending(path: "curl")
        try Data(sections.joined(separator: "next\n").utf8).write(to: configuration)
        let outcome = try await Outcome.of(
            "/usr/bin/curl",
            [
                "--disable", "--parallel", "--parallel-immediate", "--parallel-max", "\(Self.limit)", "--config",
                configuration.path(percentEncoded: false),
            ], environment: Program.environment)
        var answers: [Int: Answer] = [:]
        for line in outcome.output.split(separator: "\n") {
            let fields = line.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
            guard fields.count == 8, let index = Int(fields[0]), bodies.indices.contains(index) else { continue }
            answers[index] = Answer(
                status: Int(fields[1]) ?? 0, url: fields[2], location: fields[3], redirects: Int(fields[4]) ?? 0,
                bytes: Int64(fields[5]) ?? 0, retryAfter: fields[6], exit: Int(fields[7]) ?? -1, body: bodies[index])
        }
        guard answers.count == questions.count else {
            throw NeverHappened(description: "curl answered \(answers.count) of \(questions.count): \(outcome.errors)")
        }
        return questions.indices.compactMap { answers[$0] }
    }

    /// Addresses in the United States.
    private static let american: ClosedRange<UInt32> = 18_935_040...19_000_575
    private static let opened = Atomic<UInt32>(0)

    /// Writes a country table that has only the addresses which `open` uses.
    static func writeCountryTable(into folder: URL) throws {
        try Data("\(american.lowerBound),\(american.upperBound),US\n".utf8).write(to: folder.appending(path: "geoip"))
    }

    /// Opens one link as a new reader in the United States. A reader that asks again would be sent to another holder.
    func open(_ link: String) async throws -> Answer {
        let number = Self.opened.wrappingAdd(1, ordering: .relaxed).newValue % UInt32(Self.american.count)
        return try await ask([Question(link: link, address: .v4(Self.american.lowerBound + number))])[0]
    }

    private func section(_ index: Int, _ question: Question, body: URL, bytesPerSecond: Int64?) -> String {
        let facts = [
            "\(index)", "%{http_code}", "%{url_effective}", "%{redirect_url}", "%{num_redirects}", "%{size_download}",
            "%header{retry-after}", "%{exitcode}",
        ]
        var lines = [
            "url = \"\(question.link)\"", "header = \"X-Forwarded-For: \(question.address)\"", "silent",
            "output = \"\(body.path(percentEncoded: false))\"", "max-time = 120", "max-redirs = 3",
            "write-out = \"\(facts.joined(separator: "\\t"))\\n\"",
        ]
        if question.followsRedirects { lines.append("location") }
        if question.method == "HEAD" { lines.append("head") }
        if let bytesPerSecond { lines.append("limit-rate = \(bytesPerSecond)") }
        return lines.joined(separator: "\n") + "\n"
    }
}

extension Readers.Answer {
    /// Whether exactly this file arrived.
    func isRight(_ file: URL) -> Bool {
        status == 200 && exit == 0 && body.hasContents(of: file)
    }
}

extension URL {
    /// Many times faster than `FileManager.contentsEqual`, which compares one byte after another.
    func hasContents(of other: URL) -> Bool {
        (try? Data(contentsOf: self) == Data(contentsOf: other)) == true
    }
}

/// Addresses from the country table that the nodes use.
struct CountryAddresses: Sendable {
    private let ranges: [(first: UInt32, last: UInt32, country: Substring)]
    let locator: AddressLocator

    /// Debian's tor-geoipdb, or the excerpt that `deploy/test` has made. The nodes are configured to use it, too.
    static let folder = ProcessInfo.processInfo.environment["POTLUCK_COUNTRIES"] ?? "/usr/share/tor"

    /// Read only once for all tests, because it takes a second.
    private static let shared = Result { try CountryAddresses(reading: folder) }

    init() throws {
        self = try Self.shared.get()
    }

    private init(reading folder: String) throws {
        let table = try String(contentsOfFile: folder + "/geoip", encoding: .utf8)
        ranges = table.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: ",")
            guard fields.count == 3, let first = UInt32(fields[0]), let last = UInt32(fields[1]) else { return nil }
            return (first, last, fields[2])
        }
        locator = try AddressLocator(.path(folder))
    }

    func first(in country: String) throws -> IPAddress {
        guard let range = ranges.first(where: { $0.country == country }) else {
            throw NeverHappened(description: "no address in \(country)")
        }
        return .v4(range.first + 1)
    }

    /// Addresses in different /24 networks, which count as unrelated readers.
    func neighbourhoods(in country: String, count: Int) -> [IPAddress] {
        let starts = ranges.lazy.filter { $0.country == country }.flatMap { range in
            stride(from: (range.first | 255) &+ 1, to: max(range.first | 255, range.last - 255), by: 256)
        }
        return starts.prefix(count).map { .v4($0 + 1) }
    }

    /// Draws addresses evenly from the blocks that have a known place.
    func draw(_ count: Int, seed: UInt64) -> [(address: IPAddress, place: Place)] {
        var generator = SeededGenerator(seed: seed)
        var drawn: [(address: IPAddress, place: Place)] = []
        while drawn.count < count {
            guard let range = ranges.randomElement(using: &generator) else { return [] }
            let address = IPAddress.v4(UInt32.random(in: range.first...range.last, using: &generator))
            if let place = locator.place(of: address) { drawn.append((address, place)) }
        }
        return drawn
    }
}
