public import Primitives

/// Where a node's vault may be.
public enum VaultPlace: Hashable, Sendable {
    case member(NodeID)
    case store(url: String)

    public enum Answer: Equatable, Sendable {
        case silent
        /// A member that cannot hold vaults.
        case tooOld
        /// Those without a descendant there, beginning with the current one.
        /// - Parameter keepsForks: false for a member of version 0.4.0, where a later time replaces anything.
        case versions([VaultVersion], keepsForks: Bool)
    }

    /// How many members hold a vault.
    public static let holderCount = 3
}

/// What each place has answered, and when it is asked again.
public struct VaultPlaces: Sendable {
    struct Entry: Sendable {
        let place: VaultPlace
        /// Whether only another member has named it.
        var isReferred = false
        /// Nil until it has been asked. Silence does not replace an answer.
        var answer: VaultPlace.Answer?
        /// Whether it may have another version by now.
        var isDoubted = true
        var isAwaited = false
        var backoff = Backoff(from: .milliseconds(500))

        var all: [VaultVersion] { if case .versions(let versions, _) = answer { versions } else { [] } }
        var versions: [VaultVersion] { all.filter { !$0.isInAnnex } }
        var hasAnswered: Bool { ![nil, .silent].contains(answer) }
        var isStore: Bool { if case .store = place { true } else { false } }
    }

    private let own: NodeID
    private(set) var entries: [Entry] = []

    public init(of own: NodeID) { self.own = own }

    public var heads: [VaultVersion] { entries.flatMap(\.versions) }
    /// The heads, and those in annexes.
    public var sides: [VaultVersion] { entries.flatMap(\.all) }
    /// The current version of each place that has one.
    public var current: [VaultVersion] { entries.compactMap(\.versions.first) }
    public var silentCount: Int { entries.count { $0.answer == .silent } }
    var areAllAsked: Bool { entries.allSatisfy { $0.answer != nil } }

    /// Whether some place could have a version, and none of these has answered.
    var isSilent: Bool {
        let able = entries.filter { $0.answer != .tooOld }
        return !able.isEmpty && !able.contains(where: \.hasAnswered)
    }

    /// Whether a newer version than those found is unlikely: the store has answered, or half of the members that should hold
    /// the vault have.
    public var isConclusive: Bool {
        let members = entries.compactMap { entry -> (rank: UInt64, hasAnswered: Bool)? in
            guard case .member(let id) = entry.place, entry.answer != .tooOld else { return nil }
            return (id.rank(forVaultOf: own), entry.hasAnswered)
        }
        let first = members.sorted { $0.rank < $1.rank }.prefix(VaultPlace.holderCount)
        return entries.contains { $0.isStore && $0.hasAnswered }
            || !isSilent && 2 * first.count(where: \.hasAnswered) >= first.count
    }

    public func holders(of version: VaultVersion) -> [VaultPlace] {
        entries.filter { $0.all.contains { $0.pointer.root == version.pointer.root } }.map(\.place)
    }

    subscript(place: VaultPlace) -> Entry? { entries.first { $0.place == place } }

    public mutating func note(_ answer: VaultPlace.Answer, of place: VaultPlace) {
        if self[place] == nil { entries.append(Entry(place: place, isReferred: true)) }
        update(place) { entry in
            if answer != .silent || entry.answer == nil { entry.answer = answer }
            (entry.isAwaited, entry.isDoubted) = (false, entry.isDoubted || answer == .silent)
        }
    }

    mutating func follow(_ places: [VaultPlace], keepingReferred: Bool) {
        entries.removeAll { !places.contains($0.place) && !($0.isReferred && keepingReferred) }
        for place in places where self[place] == nil { entries.append(Entry(place: place)) }
    }

    /// - Parameter place: nil for all.
    mutating func update(_ place: VaultPlace? = nil, _ change: (inout Entry) -> Void) {
        for index in entries.indices where entries[index].place == place ?? entries[index].place {
            change(&entries[index])
        }
    }
}
