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
    /// The holders of this node's files that do not have this list.
    public let missingAt: [NodeReference]

    public init(_ list: BlockList, missingAt: [NodeReference]) {
        blocks = list.entries.map {
            Entry(kind: $0.pattern.kind, name: $0.pattern.text, until: $0.until == .latest ? nil : $0.until)
        }
        self.missingAt = missingAt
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

extension HeavyReaders.Row {
    /// For `status`. Nil if its name is not known.
    public var warning: String? {
        pattern.map {
            let arguments =
                $0.kind == .range ? $0.text : $0.kind == .site ? "--site \($0.text)" : "--program '\($0.text)'"
            let who = isCrawler ? "The crawler “\($0.text)” has" : "Readers \($0.phrase) have"
            return
                "\(who) asked for \(sent + redirected) of your files in this period. If you do not want that, run `\(program) block \(arguments)`."
        }
    }
}
