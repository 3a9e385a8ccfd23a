import Catalogue
import Library
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Workers

/// A node that the operator has accepted as a supporter.
struct Supporter: Codable, Equatable, Sendable {
    var node: NodeReference
    var url: String
    var terms: SupportTerms
    /// Whether it has sent wrong bytes.
    var isExcluded = false

    init(_ node: NodeReference, at url: String, _ terms: SupportTerms) {
        (self.node, self.url, self.terms) = (node, url, terms)
    }
}

/// This node's supporters, and what it knows of each in this run.
final class SupporterRoster: Sendable {
    /// Further ones are refused. Each costs the node its copies, and a few megabytes a month.
    static let limit = 32
    /// Beyond so many removals, the earliest is forgotten.
    private static let removalLimit = 1_000

    private struct Stored: Codable {
        var wantsHelp = false
        var supporters: [Supporter] = []
        /// The former supporters, whose passes are void.
        var removed: [NodeID]?
    }

    /// What a `SupporterLink` shares with others.
    struct Contact {
        let worker = Worker(spacing: .milliseconds(200))
        var view: SupporterView?
        var holder: OutsideHolder?
        /// Its files that this node lacks.
        var stranded: Set<FileID> = []
        var heardAt: ContinuousClock.Instant?
        /// Whether it has to be asked at once.
        var isWanted = false
        /// Whether readers wait for its answer.
        var isAwaited = false
        var isMissing = false
        /// A result that the link has not seen yet.
        var wholeAudit: AuditOutcome?
        fileprivate var greetings = TokenBucket()
    }

    /// Tells of each new supporter.
    let additions: AsyncStream<NodeID>
    private let added: AsyncStream<NodeID>.Continuation
    private let stored: Mutex<Stored>
    private let contacts = Watched<[NodeID: Contact]>([:])
    private let writeQueue: DurableWriteQueue

    init(in database: Database, _ writeQueue: DurableWriteQueue) throws {
        stored = Mutex(try database.setting(decoding: .supporters) ?? Stored())
        self.writeQueue = writeQueue
        (additions, added) = AsyncStream.makeStream(of: NodeID.self)
        for supporter in all { added.yield(supporter.node.id) }
    }

    var wantsHelp: Bool { stored.withLock(\.wantsHelp) }
    var all: [Supporter] { stored.withLock(\.supporters) }

    subscript(node: NodeID) -> Supporter? { all.first { $0.node.id == node } }

    func hasRemoved(_ node: NodeID) -> Bool { stored.withLock { $0.removed?.contains(node) == true } }

    var views: [SupporterView] {
        all.map { supporter in
            var view =
                contact(with: supporter.node.id)?.view
                ?? SupporterView(supporter.node, at: supporter.url, supporter.terms)
            if supporter.isExcluded { view.state = .excluded }
            return view
        }
    }

    /// Nil unless the pages ask for help, or thank somebody.
    func appeal(at url: String) -> Appeal? {
        let named = views.filter { $0.terms.isNamed && $0.state != .excluded && $0.files > 0 }
        return Appeal(url: wantsHelp ? url : nil, thanking: named.map { ($0.node.shown, $0.terms.account) })
    }

    func copies(of file: FileID) -> [OutsideCopyView] {
        all.compactMap { supporter in
            guard let holder = contact(with: supporter.node.id)?.holder,
                holder.copies.held.contains(file) || holder.copies.offered.contains(where: { $0.file == file })
            else { return nil }
            var view = OutsideCopyView(
                at: supporter.node, .supporter, holder.copies.held.contains(file) ? .complete : .filling,
                isAlive: holder.report != nil)
            (view.place, view.remaining) = (holder.report?.place, holder.report?.lendable)
            return view
        }
    }

    // MARK: Changes

    func set(wantsHelp: Bool) async throws { try await save { $0.wantsHelp = wantsHelp } }

    /// Adds a supporter, or replaces what is stored of it.
    func add(_ supporter: Supporter) async throws {
        let id = supporter.node.id
        try await save { stored in
            if let index = stored.supporters.firstIndex(where: { $0.node.id == id }) {
                return stored.supporters[index] = supporter
            }
            guard stored.supporters.count < Self.limit else {
                throw AdminError(
                    .conflict,
                    "A node has at most \(Self.limit) supporters; `\(program) supporters --remove` makes room.")
            }
            stored.supporters.append(supporter)
        }
        added.yield(id)
        call(id)
    }

    func remove(_ node: NodeID) async throws {
        try await save { stored in
            stored.supporters.removeAll { $0.node.id == node }
            stored.removed = ((stored.removed ?? []).filter { $0 != node } + [node]).suffix(Self.removalLimit)
        }
        call(node)
    }

    private func save(_ change: @escaping @Sendable (inout Stored) throws -> Void) async throws {
        try await writeQueue.perform { [self] database in
            var new = stored.withLock(\.self)
            try change(&new)
            try database.set(encoding: new, for: .supporters)
            stored.withLock { [new] in $0 = new }
        }
    }

    // MARK: Contacts

    /// Returns nil if the supporter has a link already.
    func beginContact(with node: NodeID) -> Worker? {
        contacts.withLock { contacts in
            guard contacts[node] == nil else { return nil }
            contacts[node] = Contact()
            return contacts[node]?.worker
        }
    }

    func endContact(with node: NodeID) {
        contacts.withLock { $0[node] = nil }
        // It may have been accepted again meanwhile.
        if self[node]?.isExcluded == false { added.yield(node) }
    }

    func contact(with node: NodeID) -> Contact? { contacts.withLock { $0[node] } }

    @discardableResult
    func update<Value: Sendable>(_ node: NodeID, _ change: (inout Contact) -> Value) -> Value? {
        contacts.withLock { contacts in
            guard var contact = contacts.removeValue(forKey: node) else { return nil }
            defer { contacts[node] = contact }
            return change(&contact)
        }
    }

    var holders: [NodeID: OutsideHolder] { contacts.withLock { $0.compactMapValues(\.holder) } }

    /// Nil unless a supporter has files that this node lacks.
    var strandedSentence: String? {
        let found = all.compactMap { supporter in
            contact(with: supporter.node.id).flatMap { $0.stranded.isEmpty ? nil : (supporter, $0.stranded.sorted()) }
        }
        guard let (supporter, files) = found.first else { return nil }
        let links = files.prefix(5).map { "\(supporter.url)/f/\($0)/file" }.joined(separator: " ")
        return
            "The supporter “\(supporter.node.shown)” has \(HumanReadable.count(files.count, "file", "files")) of this node "
            + "that \(files.count == 1 ? "is" : "are") missing here, as after a restore; download and post "
            + "\(files.count == 1 ? "it" : "them") again, starting with \(links)"
    }

    /// Nil unless a supporter has been silent for a while.
    var missingSentence: String? {
        let names = all.filter { contact(with: $0.node.id)?.isMissing == true }.map(\.node.shown)
        guard !names.isEmpty else { return nil }
        return
            "This node cannot reach its \(names.count == 1 ? "supporter" : "supporters") \(HumanReadable.names(names)), and sends no readers there. "
            + "Ask the operator to check the node and its firewall, or end the help with `\(program) supporters --remove`."
    }

    /// Whether a supporter that says where it is gets an order for that. It cannot make this node spend much in this way.
    func admitGreeting(of node: NodeID, at now: Instant) -> Bool {
        update(node) { $0.greetings.spend(TokenRate(burst: 16, every: .seconds(1800)), at: now) } ?? true
    }

    func call(_ node: NodeID) {
        update(node) { contact in
            contact.isWanted = true
            return contact.worker
        }?.wake()
    }

    /// Asks those of these nodes that are supporters whether they answer, since readers are about to be sent there.
    func check(_ nodes: [NodeID]) {
        for node in nodes {
            let isDue = update(node) { contact in
                guard contact.view?.state == .serving, contact.heardAt.map({ .now - $0 > .seconds(2) }) == true else {
                    return false
                }
                contact.isAwaited = true
                return true
            }
            if isDue == true { call(node) }
        }
    }

    /// Returns when those checks have ended, or after a second.
    func awaitChecks() async {
        await contacts.wait(atMost: .seconds(1)) { !$0.values.contains(where: \.isAwaited) }
    }
}
