public import Allowance
public import Primitives

/// Who takes the allowance, and shutting them out.
public protocol ReaderOperations: Sendable {
    func heaviest() -> HeavyReadersView
    func blocks() -> BlocksView
    /// Returns when the change is on the disk, and the holders that answer have it.
    func change(_ request: BlockRequest) async throws -> BlocksView
}

public struct BlockRequest: Codable, Equatable, Sendable {
    /// Nil to tell it from the text.
    public let kind: ReaderPattern.Kind?
    public let what: String
    /// Such as `7d`; nil for no end.
    public let duration: String?
    public let isUndone: Bool?
    /// Whether the readers are freed from the limits of their groups, instead of being blocked.
    public let isExemption: Bool?

    public init(
        _ kind: ReaderPattern.Kind?, _ what: String, for duration: String? = nil, isUndone: Bool = false,
        isExemption: Bool = false
    ) {
        (self.kind, self.what, self.duration, self.isUndone) = (kind, what, duration, isUndone)
        self.isExemption = isExemption
    }

    public func pattern() throws(AdminError) -> ReaderPattern {
        var text = what.withoutOuterQuotes.asciiFolded
        if kind != .program { text = String(text.trimmingPrefix("*.")).filter { !"[]".contains($0) } }
        let kind = isExemption == true ? .range : kind ?? Self.kind(of: text)
        if self.kind == nil, kind == .program,
            text.lowercased().contains(#/[*,]|^(list|undo|all|crawlers|bots|robots|as\d+|mozilla\/5\.0)$/#)
        {
            throw AdminError(
                .unusable,
                "“\(what.excerpt)” does not look like one program; name one without wildcards, or insist with --program. For all crawlers, there is the setting “crawlers”."
            )
        }
        guard let pattern = ReaderPattern(kind, text), kind != .program || text.count > 1 else {
            let advice =
                switch kind {
                case .range: "address or range; write for example 192.0.2.7, 192.0.2.0/24 or 2001:db8::/48"
                case .program: "name of a program; give 2 to \(ReaderPattern.textLimit) characters of its user agent"
                case .site: "site; write for example example.org, and a name with other letters in the form xn--…"
                }
            throw AdminError(.unusable, "“\(what.excerpt)” is no \(advice).")
        }
        return pattern
    }

    /// A mistyped address must not be taken for a program.
    private static func kind(of text: String) -> ReaderPattern.Kind {
        let host = text.prefix { $0 != "/" }
        if text.lowercased().hasPrefix("http") && text.contains("://") && !text.contains(" ") { return .site }
        let isLikeAddress =
            host.contains(":")
            ? host.allSatisfy { $0.isHexDigit || ":.[]*".contains($0) }
            : host.allSatisfy { $0.isNumber || ".,*x- ".contains($0) }
        if isLikeAddress { return .range }
        let ending = host.split(separator: ".").dropFirst().last
        return !text.contains(" ") && ending?.first?.isLetter == true && !host.contains("_") ? .site : .program
    }

    /// Entries that have ended are dropped.
    public func applied(to list: BlockList, at now: WallTime) throws(AdminError) -> BlockList {
        let noun = isExemption == true ? "exemptions" : "blocks"
        let live = list.entries.filter { now < $0.until }
        let listed = kind == nil && isUndone == true ? live.first { $0.pattern.text == what }?.pattern : nil
        let pattern = if let listed { listed } else { try self.pattern() }
        let others = live.filter { !($0.pattern.covers(pattern) && pattern.covers($0.pattern)) }
        guard isUndone != true else {
            guard others.count == live.count else { return BlockList(others) }
            throw AdminError(
                .conflict,
                "“\(pattern.text)” is not in the list of \(noun); `\(program) block --list` shows it, and --exempt chooses the exemptions."
            )
        }
        guard others.count < BlockList.limit else {
            throw AdminError(.noRoom, "A node can have \(BlockList.limit) \(noun); undo some, or name larger ranges.")
        }
        guard let duration else { return BlockList(others + [BlockList.Entry(pattern, until: .latest)]) }
        guard let time = Duration(duration), time >= .seconds(1) else {
            throw AdminError(
                .unusable, "“\(duration.excerpt)” is no time for a block; write for example 30min, 12h or 7d.")
        }
        return BlockList(others + [BlockList.Entry(pattern, until: now + time)])
    }
}

extension NodeOperations {
    public var readers: any ReaderOperations {
        get throws {
            guard let readerLimits else { throw AdminError(.conflict, "This node has no public server.") }
            return readerLimits
        }
    }
}
