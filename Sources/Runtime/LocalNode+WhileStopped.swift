import Allowance
public import Catalogue
import Indexes
import Library
public import NodeSettings
public import Operations
import Overlay
import Primitives
import Storage
import Transport
import Workers

// Commands use these functions to read and change the data directory of a node that is not running.
extension LocalNode {
    /// Whether the node founded its network and has always been the only member.
    public static func isAlone(in data: String) throws -> Bool { try hadMembers(in: data) == false }

    /// Whether the node is the founder of a network that has had other members. Such a node gets a new identity when it
    /// leaves.
    public static func isFounder(in data: String) throws -> Bool { try hadMembers(in: data) == true }

    /// Whether the network that the node founded ever had another member; nil if another node founded it.
    private static func hadMembers(in data: String) throws -> Bool? {
        let database = try Database(at: DataDirectory(existing: data).databasePath)
        guard let membership = try database.membership(), membership.certificate == nil else { return nil }
        return try database.hadMembers(besides: membership.founder)
    }

    /// The recovery key of a new node, and the link for its owner's first sign-in.
    public static func welcomeOwner(_ settings: Settings) throws -> (key: String, link: String) {
        let directory = try DataDirectory(existing: settings.data)
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        let database = try Database(at: directory.databasePath)
        let (identity, path) = (
            try Identity(in: directory, database), try database.addOwnersLink(at: SystemClock.wallTime)
        )
        try database.set("\(identity.nodeID)", for: .shownRecoveryKey)
        let site = settings.url.flatMap { $0.hasPrefix("https:") ? $0 : nil } ?? settings.listen.localURL
        return (RecoveryKey(seed: identity.signingSecret).text, site + path)
    }

    /// The node's postings, without those that have expired.
    public static func posted(in data: String) throws -> [Posting] {
        try Database(at: DataDirectory(existing: data).databasePath).posted()
    }

    /// Makes the node leave its network, without telling the members. Afterwards the node is alone in a new network.
    /// It keeps its allowance record and its postings, and a founder gets a new identity. Copies held for others are deleted.
    /// - Throws: a sentence for the operator, for example if there is no network to leave. In that case, nothing has
    ///   changed.
    public static func leave(_ data: String) throws {
        let directory = try DataDirectory(existing: data)
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        let database = try Database(at: directory.databasePath)
        let identity = try Identity(in: directory, database)
        let membership = try NetworkMembership(of: identity, in: database)
        guard try membership.certificate != nil || database.hadMembers(besides: identity.nodeID) else {
            throw AdminError(
                .conflict,
                "This node is alone in a network of its own, so there is nothing to leave; it may join another."
            )
        }
        try membership.leave(identity, directory, database, PieceFolder(at: directory.filesPath))
    }

    /// The allowance that the node would have if it started with these settings.
    public static func allowance(_ settings: Settings) throws -> AllowanceView {
        let database = try Database(at: DataDirectory(existing: settings.data).databasePath)
        let restored = try database.load()
        let now = SystemClock.wallTime
        var ledger = Ledger(settings, restored.ledger, at: now)
        let bill = try Bill(in: database, limiting: &ledger, settings, at: now)
        let leased = ledger.state.leased
        let usage = AllowanceSnapshot(
            limits: ledger.limits, spent: leased, reserved: .zero, durable: leased, wanted: .zero, periodNumber: 0)
        return AllowanceView(
            usage, allowance: settings.allowance.limit, period: ledger.state.period,
            dayEnds: ledger.state.day?.period.ends,
            lengths: restored.holdings.filter(\.isComplete).map(\.manifest.value.posting.length), rate: settings.rate,
            billing: bill.facts(settings, in: ledger.state.period, at: now),
            at: now)
    }

    /// Changes limits in the node's settings.
    /// - Parameter wishes: the new values, keyed by their names in `node.yaml`.
    /// - Returns: what the operator has to do so that the new limits still apply after a restart.
    /// - Throws: a sentence for the operator. In that case, nothing has changed.
    @discardableResult
    public static func setLimits(
        _ given: [String: String], in data: String, environment: [String: String]
    ) throws -> [String] {
        let figures = try OwnersFigures(given)
        let wishes = given.compactMap { name, value in Settings.Key(rawValue: name).map { ($0, value) } }
        let launchOptions = Settings.LaunchOptions(environment: environment)
        let edit = try SettingsEdit(Dictionary(uniqueKeysWithValues: wishes), in: data, launchOptions)
        if let figures { try enter(figures, edit.settings) }
        guard try edit.write() else { return try setLimits(given, in: data, environment: environment) }
        return wishes.map(\.0).compactMap(launchOptions.advice).sorted()
    }

    /// Keeps the node's settings from other users, as far as this process may.
    public static func protectSettings(in data: String) {
        if exists(in: data) { DataDirectory(named: data).protectConfiguration() }
    }

    /// Corrects what the node counts as sent in this period.
    public static func correct(_ request: UsedRequest, _ settings: Settings) throws {
        try changeLedger(settings) { ledger, database, _ in
            let correction = try UsedCorrection(
                to: request.amount(), from: ledger.state.leased, in: ledger.state.period, database)
            try database.write([.ledger(ledger.state)])
            try correction.save(in: database)
            try UsedCorrection.apply(in: database)
        }
    }

    private static func enter(_ figures: OwnersFigures, _ settings: Settings) throws {
        try changeLedger(settings) { ledger, database, now in
            var bill = try Bill(in: database, limiting: &ledger, settings, at: now)
            let correction = try UsedCorrection(
                shown: figures.shown, from: ledger.state.leased, in: ledger.state.period, database)
            figures.enter(into: &bill, at: now)
            try database.write([.ledger(ledger.state)])
            try database.hold(.bill)
            try bill.save(in: database)
            try correction?.save(in: database)
            try UsedCorrection.apply(in: database)
        }
    }

    private static func changeLedger(_ settings: Settings, _ change: (inout Ledger, Database, WallTime) throws -> Void)
        throws
    {
        let directory = try DataDirectory(existing: settings.data)
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        let (database, now) = (try Database(at: directory.databasePath), SystemClock.wallTime)
        var ledger = Ledger(settings, try database.load().ledger, at: now)
        guard now < ledger.state.period.ends else {
            throw AdminError(
                .conflict, "The node has not begun this period yet; start it, and then enter the figure again.")
        }
        try change(&ledger, database, now)
    }
}
