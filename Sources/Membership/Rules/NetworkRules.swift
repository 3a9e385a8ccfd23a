public import Primitives

/// The statements that members have signed about their network: bans, and charters of the founder and its deputies.
///
/// All members keep the same statements, and each member applies them independently. A ban applies on the node that
/// issued it. On the other members, it applies if its issuer is the founder or a deputy, unless their operator has
/// decided otherwise (`followsBans`). Only the founder can ban a deputy, and nobody can ban the founder.
public struct NetworkRules: Equatable, Sendable {
    /// The limits on stored bans and on checked inviters. In each comment, "Beyond" says what happens above the limit.
    public struct Limits: Equatable, Sendable {
        /// The most bans per issuer, if the issuer is the founder, a deputy or this node. Beyond: lifted bans are
        /// forgotten first, then the oldest.
        public var bans = 500
        /// The most bans per issuer for all other members. Such bans have no effect here. Beyond: as above.
        public var bansWithoutEffect = 16
        /// The most bans by all these other members together. Beyond: as above.
        public var allBansWithoutEffect = 256
        /// The most inviters that are checked for bans, on the path from a node to the founder. Beyond: the remaining
        /// inviters count as not banned.
        public var inviters = 256

        public init() {}
    }

    public let own: NodeID
    /// The founder, whose ID identifies the network.
    public let founder: NodeID
    let limits: Limits
    /// Whether the bans of the founder and the deputies apply here.
    let followsBans: Bool
    /// Sorted by `NetworkStatement.Key`, in ascending order.
    public private(set) var statements: [Verified<NetworkStatement>] = []
    /// The node keys for which `statements` contains a revocation.
    private(set) var revokedKeys: Set<NodeID> = []

    public init(own: NodeID, founder: NodeID, followsBans: Bool = true, limits: Limits = Limits()) {
        self.own = own
        self.founder = founder
        self.followsBans = followsBans
        self.limits = limits
    }

    // MARK: The charter

    /// Whether nodes may join without an invite; nil if nobody has signed a charter.
    public var isOpen: Bool? {
        let deputies = deputies
        let charters = statements(about: founder).compactMap(\.value.charter).filter {
            $0.issuer == founder || deputies.contains($0.issuer)
        }
        return charters.max { ($0.version, $0.issuer) < ($1.version, $1.issuer) }?.isOpen
    }

    /// The members that may ban others from the whole network, and open or close it.
    public var deputies: [NodeID] {
        appointed.filter { deputy in
            !isRevoked(deputy) && !bans(against: deputy).contains { $0.issuer == founder && !$0.isLifted }
        }
    }

    /// Whether the statement concerns all members: it is a revocation, or the founder or a deputy has signed it.
    public func isBinding(_ statement: NetworkStatement) -> Bool {
        statement.revocation != nil || statement.key.issuer == founder || deputies.contains(statement.key.issuer)
    }

    /// The last charter that the founder has signed; nil if there is none.
    public var foundersCharter: Charter? { self[NetworkStatement.Key(subject: founder, issuer: founder)]?.charter }

    /// The deputies that the founder has named, including those that it has since banned.
    var appointed: [NodeID] { foundersCharter?.deputies ?? [] }

    // MARK: Bans

    /// All bans that have not been lifted, sorted by subject.
    public var bans: [Ban] { statements.compactMap(\.value.ban).filter { !$0.isLifted } }

    /// Whether the ban applies here to its subject.
    public func applies(_ ban: Ban) -> Bool { bansThatApply(to: ban.subject).contains(ban) }

    /// Whether the ban applies on all members that follow the founder and its deputies.
    public func isForAll(_ ban: Ban) -> Bool { seenByOthers.applies(ban) }

    /// The bans against `node` that apply here. Bans against its inviters are not included. This node's own ban comes
    /// first, then the founder's.
    func bansThatApply(to node: NodeID) -> [Ban] {
        let bans = bans(against: node).filter { !$0.isLifted }
        guard !bans.isEmpty else { return [] }
        let own = bans.filter { $0.issuer == self.own }
        guard followsBans else { return own }
        let deputies = deputies
        return own + bans.filter { $0.issuer == founder && founder != self.own }
            + bans.filter { $0.issuer != self.own && deputies.contains($0.issuer) && !isExempt(node, from: $0) }
    }

    /// Whether `node` is exempt from a ban against itself or one of its inviters. The node is exempt if the founder or
    /// the ban's issuer has pardoned the node after the ban. A deputy is also exempt, unless the issuer is the founder
    /// or this node.
    func isExempt(_ node: NodeID, from ban: Ban) -> Bool {
        if ban.issuer != own, ban.issuer != founder, deputies.contains(node) { return true }
        return bans(against: node).contains { other in
            other.isLifted && other.sequence > ban.sequence && [founder, ban.issuer].contains(other.issuer)
        }
    }

    /// These rules as seen by any member that follows the bans of the founder and the deputies.
    var seenByOthers: NetworkRules {
        var rules = NetworkRules(own: founder, founder: founder, limits: limits)
        rules.statements = statements
        rules.revokedKeys = revokedKeys
        return rules
    }

    private func bans(against node: NodeID) -> [Ban] { statements(about: node).compactMap(\.value.ban) }

    // MARK: Keeping statements

    private subscript(key: NetworkStatement.Key) -> NetworkStatement? {
        statements.sortedIndex(of: key) { $0.value.key }.map { statements[$0].value }
    }

    /// Whether exactly this statement is kept.
    public func contains(_ statement: NetworkStatement) -> Bool { self[statement.key] == statement }

    func statements(about subject: NodeID) -> [Verified<NetworkStatement>] {
        let start = statements.partitioningIndex { $0.value.key.subject >= subject }
        return Array(statements[start...].prefix { $0.value.key.subject == subject })
    }

    /// The effect of a new statement on the kept statements.
    struct Change: Equatable {
        /// Whether the statement is new here, and was kept.
        let isKept: Bool
        /// The keys of statements that are no longer kept.
        let forgotten: [NetworkStatement.Key]
    }

    /// Keeps a statement, unless it is outdated, its issuer has no right to make it, or there is no room for it.
    mutating func take(_ statement: Verified<NetworkStatement>) -> Change {
        guard isNews(statement.value) else { return Change(isKept: false, forgotten: []) }
        let key = statement.value.key
        let known = self[key]
        let place = statements.partitioningIndex { $0.value.key >= key }
        if known == nil { statements.insert(statement, at: place) } else { statements[place] = statement }
        if let revocation = statement.value.revocation { revokedKeys.insert(revocation.node) }
        let removed = trim(after: statement.value)
        return Change(isKept: !removed.contains(key), forgotten: removed.filter { $0 != key || known != nil })
    }

    /// Whether the statement is newer than any kept version, and its issuer has the right to make it.
    func isNews(_ statement: NetworkStatement) -> Bool {
        isWellFounded(statement) && self[statement.key].map { statement.isNewer(than: $0) } ?? true
    }

    /// Whether the issuer has the right to make such a statement.
    private func isWellFounded(_ statement: NetworkStatement) -> Bool {
        guard statement.network == founder else { return false }
        return switch statement {
        case .ban(let ban): ban.subject != founder && ban.subject != ban.issuer
        case .charter(let charter): charter.issuer == founder || appointed.contains(charter.issuer)
        case .revocation(let revocation): accepts(revocation)
        }
    }

    /// Called after a statement was added. Removes bans above the limits, and charters of former deputies. Returns the
    /// keys of the removed statements.
    private mutating func trim(after new: NetworkStatement) -> [NetworkStatement.Key] {
        let influential = Set([own, founder] + appointed)
        var removed: [NetworkStatement.Key] = []
        switch new {
        case .revocation: break
        case .charter:
            removed = statements(about: founder).map(\.value.key).filter { key in
                key.issuer != founder && !appointed.contains(key.issuer)
            }
            statements.removeAll { removed.contains($0.value.key) }
        case .ban(let ban):
            let hasEffect = influential.contains(ban.issuer)
            removed += forgetExcess(hasEffect ? limits.bans : limits.bansWithoutEffect) { $0.issuer == ban.issuer }
            if !hasEffect {
                removed += forgetExcess(limits.allBansWithoutEffect) { !influential.contains($0.issuer) }
            }
        }
        return removed
    }

    /// If more than `limit` bans satisfy `isCounted`, forgets the least useful of them. All members forget the same
    /// bans.
    private mutating func forgetExcess(
        _ limit: Int, of isCounted: (Ban) -> Bool
    ) -> [NetworkStatement.Key] {
        let counted = statements.compactMap(\.value.ban).filter(isCounted)
        guard counted.count > limit else { return [] }
        let leastUseful = counted.sorted { left, right in
            guard left.isLifted == right.isLifted else { return left.isLifted }
            return (left.sequence, left.issuer, left.subject) < (right.sequence, right.issuer, right.subject)
        }
        let removed = leastUseful.prefix(counted.count - limit).map { NetworkStatement.ban($0).key }
        statements.removeAll { removed.contains($0.value.key) }
        return removed
    }
}
