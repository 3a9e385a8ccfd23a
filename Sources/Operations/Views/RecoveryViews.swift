public import Primitives

/// What would be lost if this node's disk died now.
public struct RecoveryView: Codable, Equatable, Sendable {
    /// Whether `recovery-key` has printed the key of this identity.
    public var isKeyShown = false
    /// The members that have the node's records, encrypted.
    public var holders: [NodeReference] = []
    /// The URL of the store, if that has them.
    public var store: String?
    /// Whether a member or a store has had them, even if none answers now.
    public var wasSaved = false
    /// If some changes are nowhere else yet: since when.
    public var unsavedSince: WallTime?
    /// The posted files that no source has, nor a member or bucket that answers, and their length.
    public var filesOnlyHere = 0
    public var bytesOnlyHere = ByteCount.zero
    /// True if the node was restored in this period, and what it had sent until then may be only an estimate.
    public var isUsedEstimated: Bool?

    public init() {}

    /// Answers “If this disk died now”.
    public func sentence(option: String = "") -> String {
        let files = HumanReadable.count(filesOnlyHere, "file", "files") + " (\(bytesOnlyHere)) that no other place has"
        let places = holders.map { ($0.name ?? "\($0.id.short)").printable } + [store].compactMap(\.self)
        let lost = [
            filesOnlyHere > 0 ? files : nil, unsavedSince.map { "the changes since \(HumanReadable.time($0))" },
        ]
        .compactMap(\.self)
        guard !places.isEmpty || !wasSaved else {
            return
                "you would depend on the recovery key, and on members or a store that this node does not keep current now"
                + (lost.isEmpty ? "" : ", and would lose \(lost.joined(separator: ", and "))")
        }
        guard !places.isEmpty else {
            return "you would lose this node with its accounts and links\(filesOnlyHere > 0 ? ", and \(files)" : ""), "
                + "unless you have a backup; no member or store has its records"
        }
        let outcome = "you would lose \(lost.isEmpty ? "nothing" : lost.joined(separator: ", and "))"
        let way = "the node's records are encrypted at \(places.joined(separator: ", "))"
        return isKeyShown
            ? "\(outcome); \(way)"
            : "\(outcome); \(way), and to get them back you need the recovery key: run `\(program) recovery-key\(option)`, and keep it elsewhere"
    }
}

public struct RecoveryKeyView: Codable, Equatable, Sendable {
    public let key: String
    public let recovery: RecoveryView

    public init(key: String, recovery: RecoveryView) { (self.key, self.recovery) = (key, recovery) }
}

/// What the recovery key would restore now.
public struct RecoveryCheckView: Codable, Equatable, Sendable {
    public let savedAt: WallTime
    /// How many members and stores have this version.
    public let places: Int
    /// False if the owner has changed something since.
    public let hasAllChanges: Bool
    public var recovery = RecoveryView()

    public init(savedAt: WallTime, places: Int, hasAllChanges: Bool) {
        (self.savedAt, self.places, self.hasAllChanges) = (savedAt, places, hasAllChanges)
    }
}

/// How this node's accounts and sources fare at the network's name.
public struct NamesView: Codable, Equatable, Sendable {
    /// Those that belong to another publisher there.
    public var taken: [String] = []
    /// The nodes at the name's addresses that do not answer for them, or have no room for their index.
    public var notAnswering: [NodeReference] = []
    /// Those that have not got the latest changes.
    public var behind: [NodeReference] = []

    public init() {}

    /// Nil if all is as it should be.
    /// - Parameter site: this node's own URL.
    public func sentence(at site: String) -> String? {
        guard behind.isEmpty else {
            return
                "your latest changes have not reached \(behind.map { ($0.name ?? "").printable }.joined(separator: ", ")), where readers "
                + "of the network's name still get earlier feeds and paths; this node needs allowance and an answer for that"
        }
        guard notAnswering.isEmpty else {
            let nodes = notAnswering.map { ($0.name ?? "\($0.id.short)").printable }.joined(separator: ", ")
            return
                "feeds and paths have links with \(site), since \(nodes) cannot answer for them at the network's name; "
                + "a node needs the setting “networkName” and room on its disk for that"
        }
        guard !taken.isEmpty else { return nil }
        return
            "another publisher has \(taken.prefix(10).map { "“\($0.printable)”" }.joined(separator: ", ")) at the network's "
            + "name, so your links to \(taken.count == 1 ? "it" : "them") begin with \(site), and work only while this node runs"
    }
}
