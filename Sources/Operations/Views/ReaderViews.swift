public import Allowance
public import Primitives

/// Who has taken most in this period.
public struct HeavyReadersView: Codable, Equatable, Sendable {
    public struct Row: Codable, Equatable, Sendable {
        public let kind: ReaderPattern.Kind
        /// Nil for a range that has not come since the node's start.
        public let name: String?
        /// See `HeavyReaders.Event`.
        public let sent: ByteCount
        public let redirected: ByteCount
        public let lent: ByteCount
        public let refusals: Int
        public let isBlocked: Bool

        public var shownName: String { name ?? "(not seen since the start)" }
    }

    public let rows: [Row]

    public init(_ heavy: HeavyReaders, _ blocks: BlockList, at now: WallTime) {
        rows = ReaderPattern.Kind.allCases.flatMap { kind in
            heavy.heaviest(kind).prefix(10).map { row in
                Row(
                    kind: kind, name: row.pattern?.text, sent: row.sent, redirected: row.redirected, lent: row.lent,
                    refusals: row.refusals, isBlocked: blocks.contains(at: now) { row.pattern.map($0.covers) == true })
            }
        }
    }

    public var csv: String {
        rows.reduce(into: "kind,name,sent_bytes,redirected_bytes,lent_bytes,refusals\r\n") {
            $0 +=
                "\($1.kind),\(($1.name ?? "").csvCell),\($1.sent.bytes),\($1.redirected.bytes),\($1.lent.bytes),\($1.refusals)\r\n"
        }
    }
}

/// The readers whom this node's owner has blocked.
public struct BlocksView: Codable, Equatable, Sendable {
    public struct Entry: Codable, Equatable, Sendable {
        public let kind: ReaderPattern.Kind
        public let name: String
        public let until: WallTime?
    }

    public let blocks: [Entry]
    /// The addresses that this node does not limit.
    public let exemptions: [Entry]?
    /// The holders of this node's files that do not have this list.
    public let missingAt: [NodeReference]

    public init(_ list: BlockList, exempting exempt: BlockList = BlockList(), missingAt: [NodeReference]) {
        func entries(_ list: BlockList) -> [Entry] {
            list.entries.map {
                Entry(kind: $0.pattern.kind, name: $0.pattern.text, until: $0.until == .latest ? nil : $0.until)
            }
        }
        (blocks, exemptions, self.missingAt) = (entries(list), entries(exempt), missingAt)
    }

    public var warning: String? {
        guard !missingAt.isEmpty else { return nil }
        return
            "This list has not reached \(HumanReadable.names(missingAt.map(\.shown))) yet. The node goes on trying; that takes version 0.5 there."
    }
}

extension ReaderPattern.Kind {
    public var title: String {
        switch self {
        case .range: "Addresses"
        case .program: "Program"
        case .site: "Referring site"
        }
    }
}

extension ReaderPattern {
    /// Completes “readers”.
    public var phrase: String {
        switch self {
        case .range: "at \(text)"
        case .program: "with the program “\(text)”"
        case .site: "who come from \(text)"
        }
    }
}

/// Readers who take an unusual part of the files that were posted here.
public struct UnusualReadersView: Codable, Equatable, Sendable {
    /// A part of their hash.
    let id: UInt32
    public let kind: ReaderPattern.Kind
    let name: String
    let asked: ByteCount
    let refusals: Int
    let isCrawler: Bool
    let isFlood: Bool

    /// Nil if their name is not known.
    public init?(_ unusual: HeavyReaders.Unusual) {
        let row = unusual.row
        guard let pattern = row.pattern else { return nil }
        (id, kind, name) = (UInt32(truncatingIfNeeded: unusual.key), pattern.kind, pattern.text)
        (asked, refusals, isCrawler, isFlood) = (
            row.sent + row.redirected, row.refusals, row.isCrawler, unusual.isFlood
        )
    }

    public var finding: String {
        let who = isCrawler ? "The crawler “\(name)” has" : "Readers \(ReaderPattern(kind, name)?.phrase ?? "") have"
        return "\(who) asked for \(asked) of your files in this period"
            + (refusals > 0 ? "; further requests were refused (\(refusals))." : ".")
    }

    func problem(option: String) -> Problem? {
        let (condition, arguments) =
            switch kind {
            case .range: ("Unless that is a school or a company whose people you expect", name)
            case .site: ("Unless that site is yours, or its readers are welcome", "--site \(name)")
            case .program:
                (
                    isCrawler ? "To give it nothing more" : "Unless your audience uses that program",
                    "--program '\(name)'"
                )
            }
        let advice =
            isFlood
            ? "Even refusing them costs much traffic; drop these addresses in your firewall."
            : "\(condition), run `\(program) block\(option) \(arguments) --for 30d`."
        return Problem(
            "readers-\(id)", "\(finding) \(advice)", end: "A warning about readers who take much has ended.",
            page: .readers)
    }
}
