import Catalogue
@_spi(Verification) import Primitives
import TestSupport

/// A network of file catalogues in virtual time. It performs their actions, and simulates the connections, disks and
/// signatures from one seed.
struct World: EventLoop {
    struct Settings {
        /// The most by which each delay is randomly extended.
        var jitter = Duration.zero
        /// How many of a thousand requests are lost, and how many of a thousand answers.
        var lostCalls = 0
        /// How many of a thousand fetches fail.
        var brokenFetches = 0
        /// The nodes that send wrong pieces.
        var liars: [Int] = []
        var limits = FileCatalogue.Limits()
    }

    struct Node {
        var harness: CatalogueHarness
        let place: Place?
        /// What survives a crash.
        var disk: [FileID: Holding] = [:]
        var isUp = true
        /// Counts the crashes.
        var run = 0
        /// The transfers that share this node's uplink in turn.
        var transfers: [Transfer] = []
        var isSending = false
        var sent = ByteCount.zero

        var id: NodeID { harness.own }
    }

    /// A node between two crashes. Events for an earlier run are dropped.
    struct Run {
        let node: Int
        let number: Int
    }

    struct Transfer {
        let fetch: PieceFetchID
        let file: FileID
        var pieces: Range<Int>
        let receiver: Run
    }

    /// The capacity of each node's uplink in bytes a second.
    static let uplink: Int64 = 12_500_000
    /// How long the other nodes take to notice a crash.
    private static let detection = Duration.seconds(3)

    var events = EventQueue<World>()
    var nodes: [Node]
    private let settings: Settings
    private var generator: SeededGenerator
    private var requests: UInt64 = 0
    private var calls: [IncomingRequestID: (id: CallID, caller: Run)] = [:]
    /// One line for each action, to compare runs.
    private(set) var log: [String] = []
    var isLogging = false

    init(_ count: Int, settings: Settings = Settings(), seed: UInt64) {
        self.settings = settings
        var generator = SeededGenerator(seed: seed)
        nodes = (0..<count).map { number in
            Node(
                harness: CatalogueHarness(
                    own: Sample.node(UInt64(number)), limits: settings.limits, generator: generator.split()),
                place: Place(latitude: 0, longitude: Double(number * 37 % 360 - 180)))
        }
        self.generator = generator
        for index in nodes.indices { start(index) }
    }

    // MARK: Driving

    mutating func post(_ manifest: Manifest, on index: Int) {
        handle(.posted(.believed(manifest), sha256: manifest.posting.sha256), at: index)
    }

    mutating func handle(_ event: FileCatalogue.FileEvent, at index: Int) { handle(.file(event), at: index) }

    mutating func handle(_ event: FileCatalogue.Event, at index: Int) {
        guard nodes[index].isUp else { return }
        nodes[index].harness.now = now
        perform(nodes[index].harness.tell(event), at: index)
        wake(index, at: nodes[index].harness.catalogue.nextDeadline) { $0.handle(.wake, at: index) }
    }

    /// Delivers a request. The answer is delivered to the caller, if there is one.
    mutating func ask(
        _ request: CatalogueRequest, from asker: NodeID, at index: Int, for call: (id: CallID, caller: Run)? = nil
    ) {
        requests += 1
        calls[IncomingRequestID(requests)] = call
        handle(.request(.believed(request), from: asker, IncomingRequestID(requests)), at: index)
    }

    mutating func crash(_ index: Int, after delay: Duration, for duration: Duration) {
        schedule(after: delay) { $0.crash(index, for: duration) }
    }

    func holders(of file: FileID) -> [Int] {
        nodes.indices.filter { nodes[$0].isUp && ownCopy(of: file, at: $0) == .complete }
    }

    private func ownCopy(of file: FileID, at index: Int) -> FileRoute.OwnCopy? {
        nodes[index].harness.catalogue.route(of: file)?.own
    }

    // MARK: Starts and crashes

    private mutating func start(_ index: Int) {
        let everyone = nodes.map { Sample.facts($0.id, isAlive: $0.isUp, place: $0.place, since: now) }
        for facts in everyone { handle(.member(facts), at: index) }
        handle(.capacity(replication: .gigabytes(8), freeDisk: .gigabytes(8)), at: index)
        handle(.start(Sample.wall + (now - .zero)), at: index)
    }

    private mutating func crash(_ index: Int, for duration: Duration) {
        guard nodes[index].isUp else { return }
        nodes[index].isUp = false
        nodes[index].run += 1
        for transfer in nodes[index].transfers { fail(transfer) }
        nodes[index].transfers = []
        nodes[index].isSending = false
        tellOthers(of: index, after: Self.detection)
        schedule(after: duration) { $0.restart(index) }
    }

    private mutating func restart(_ index: Int) {
        let holdings = nodes[index].disk.values.sorted { $0.file < $1.file }
        nodes[index].harness = CatalogueHarness(
            own: nodes[index].id, holdings: holdings, limits: settings.limits, generator: generator.split())
        nodes[index].isUp = true
        start(index)
        tellOthers(of: index, after: delay())
    }

    /// Tells the other nodes whether this one runs, unless that has changed by then.
    private mutating func tellOthers(of index: Int, after delay: Duration) {
        let node = nodes[index]
        let facts = Sample.facts(node.id, isAlive: node.isUp, place: node.place, since: now)
        schedule(after: delay) { world in
            guard world.nodes[index].isUp == facts.isAlive else { return }
            for other in world.nodes.indices where other != index { world.handle(.member(facts), at: other) }
        }
    }

    // MARK: Performing

    private mutating func perform(_ actions: [FileCatalogue.Action], at index: Int) {
        let run = Run(node: index, number: nodes[index].run)
        for action in actions {
            if isLogging { log.append("\(now.nanoseconds) \(index) \(action)") }
            switch action {
            case .call(let id, let request, let to):
                guard let target = nodes.firstIndex(where: { $0.id == to }), isLucky(settings.lostCalls) else {
                    schedule(.failed(id, .timedOut), for: run, after: .seconds(2))
                    continue
                }
                schedule(after: delay()) { world in
                    guard world.nodes[target].isUp else {
                        return world.schedule(.failed(id, .unreachable), for: run, after: world.delay())
                    }
                    world.ask(request, from: world.nodes[index].id, at: target, for: (id, run))
                }
            case .answer(let request, let answer):
                let answer = answer.withPieceHashes { nodes[index].disk[$0]?.manifest.value.pieces }
                guard let call = calls.removeValue(forKey: request) else { continue }
                if isLucky(settings.lostCalls) {
                    schedule(.answered(call.id, .believed(answer)), for: call.caller, after: delay())
                } else {
                    schedule(.failed(call.id, .timedOut), for: call.caller, after: .seconds(2))
                }
            case .sign(let draft): schedule(.signed(.believed(draft)), for: run, after: .microseconds(50))
            case .signWithdrawal(let draft):
                schedule(.withdrawalSigned(.believed(draft)), for: run, after: .microseconds(50))
            case .prepare(let manifest): schedule(.file(.prepared(manifest.file)), for: run, after: .milliseconds(1))
            case .readHolderLists: schedule(.file(.holderLists([])), for: run, after: .milliseconds(1))
            case .reopen(let file): schedule(.file(.prepared(file)), for: run, after: .milliseconds(1))
            case .fetch(let fetch, let file, let pieces, let from):
                guard let source = nodes.firstIndex(where: { $0.id == from }) else { continue }
                let transfer = Transfer(fetch: fetch, file: file, pieces: pieces, receiver: run)
                schedule(after: delay()) { $0.start(transfer, at: source) }
            case .complete(let file):
                let sha256 = nodes[index].disk[file]?.manifest.value.posting.sha256 ?? .zero
                schedule(.file(.completed(file, sha256: sha256)), for: run, after: .milliseconds(5))
            case .persist(let records, let then):
                let isRouting = then.contains { if case .route = $0 { true } else { false } }
                precondition(!isRouting, "a route that waits for the disk may overtake a later one")
                schedule(after: .milliseconds(2)) { world in
                    guard world.isCurrent(run) else { return }
                    for record in records { world.write(record, at: index) }
                    world.perform(then, at: index)
                }
            case .discard(let file): schedule(.file(.discarded(file)), for: run, after: .microseconds(50))
            case .route, .routeEnding, .unroute, .resolved, .check, .left, .caught, .shareTaken, .endedSinceBackup,
                .invitedLiars:
                continue
            }
        }
    }

    private mutating func schedule(_ event: FileCatalogue.Event, for run: Run, after delay: Duration) {
        schedule(after: delay) { if $0.isCurrent(run) { $0.handle(event, at: run.node) } }
    }

    private func isCurrent(_ run: Run) -> Bool { nodes[run.node].run == run.number }

    private mutating func write(_ record: StoredCatalogueChange, at index: Int) {
        switch record {
        case .holding(let holding): nodes[index].disk[holding.file] = holding
        case .posting(let posting, let isOwn):
            nodes[index].disk[posting.value.file] = nodes[index].disk[posting.value.file]?.under(posting, isOwn: isOwn)
        case .pieces(let file, let pieces): nodes[index].disk[file]?.pieces = pieces
        case .complete(let file, let sha256): nodes[index].disk[file]?.sha256 = sha256
        case .removed(let file): nodes[index].disk[file] = nil
        case .withdrawal, .withdrawalForgotten, .withdrawalArchived, .holders, .withdrawalToSign,
            .withdrawalToSignRemoved, .denial, .denialLifted,
            .misbehaviour:
            break
        }
    }

    // MARK: Transfers

    private mutating func start(_ transfer: Transfer, at source: Int) {
        guard nodes[source].isUp, isLucky(settings.brokenFetches) else { return fail(transfer) }
        let has: Bool
        switch ownCopy(of: transfer.file, at: source) {
        case .complete: has = true
        case .filling(let pieces): has = pieces.contains(transfer.pieces)
        case .some(.none), nil: has = false
        }
        guard has else {
            return schedule(.fetchEnded(transfer.fetch, .unavailable), for: transfer.receiver, after: delay())
        }
        nodes[source].transfers.append(transfer)
        sendNext(from: source)
    }

    private mutating func sendNext(from source: Int) {
        guard !nodes[source].isSending, !nodes[source].transfers.isEmpty else { return }
        let transfer = nodes[source].transfers.removeFirst()
        nodes[source].isSending = true
        let size = size(of: transfer.pieces.lowerBound, of: transfer.file, at: source)
        let run = Run(node: source, number: nodes[source].run)
        schedule(after: .nanoseconds(size.bytes * 1_000_000_000 / Self.uplink)) { $0.sentPiece(of: transfer, by: run) }
    }

    private mutating func sentPiece(of transfer: Transfer, by run: Run) {
        guard isCurrent(run) else { return fail(transfer) }
        let source = run.node
        let piece = transfer.pieces.lowerBound
        nodes[source].isSending = false
        nodes[source].sent += size(of: piece, of: transfer.file, at: source)
        let delay = delay()
        func tell(_ event: FileCatalogue.Event) { schedule(event, for: transfer.receiver, after: delay) }
        if settings.liars.contains(source) {
            tell(.fetchEnded(transfer.fetch, .corrupt(piece: piece)))
        } else {
            tell(.file(.stored(transfer.fetch, piece..<piece + 1)))
            var rest = transfer
            rest.pieces.removeFirst()
            if rest.pieces.isEmpty {
                tell(.fetchEnded(transfer.fetch, .finished))
            } else if isCurrent(transfer.receiver) {
                nodes[source].transfers.append(rest)
            }
        }
        sendNext(from: source)
    }

    private mutating func fail(_ transfer: Transfer) {
        schedule(.fetchEnded(transfer.fetch, .failed), for: transfer.receiver, after: delay())
    }

    private func size(of piece: Int, of file: FileID, at index: Int) -> ByteCount {
        guard let geometry = nodes[index].disk[file]?.manifest.value.geometry else { return .zero }
        return ByteCount(Int64(geometry.bytes(of: piece).count))
    }

    // MARK: Chance

    private mutating func isLucky(_ perThousand: Int) -> Bool {
        perThousand == 0 || Int.random(in: 0..<1000, using: &generator) >= perThousand
    }

    private mutating func delay() -> Duration {
        let shortest = Duration.milliseconds(20)
        return (shortest...shortest + settings.jitter).random(using: &generator)
    }
}
