import Allowance
import Primitives
import Routing
import Testing

@testable import Serving

/// A publisher with one file of 10 MB, and the verdicts that it gives to one reader.
private struct Publisher {
    static let own = NodeID(Bytes32(1, 1, 1, 1))
    var dispatcher = Dispatcher(Router(own: own, generator: SeededGenerator(seed: 1)))
    var now = Instant.zero + .seconds(1000)
    let file: RoutingFile

    init(copy: RoutingFile.OwnCopy = .none, friends: [RoutingNode]) {
        file = RoutingFile(
            id: FileID(Bytes32(1, 2, 3, 4)), length: .megabytes(10), name: "a", mediaType: "a/b", publisher: Self.own,
            permittedServers: .network, holders: friends.map { RoutingHolder(id: $0.id, isComplete: true) }, own: copy,
            sha256: nil, postedAt: nil)
        for node in friends + [friend(1, url: "https://own.example", remaining: .gigabytes(1))] { see(node) }
        dispatcher.router.apply(.file(file))
    }

    mutating func see(_ node: RoutingNode) { dispatcher.router.apply(.node(node)) }

    func request(by reader: UInt64 = 7, _ traits: ClientTraits = [], bytes: Range<Int64>? = nil) -> ReaderRequest {
        var query = RoutingQuery(file: file.id, bytes: bytes, client: nil, family: .v4, ownRemaining: .gigabytes(1))
        query.port = .standard
        return ReaderRequest(query, for: file, by: reader, traits)
    }

    mutating func verdict(on request: inout ReaderRequest, after pause: Duration = .seconds(2)) -> Verdict {
        now = now + pause
        if let verdict = request.admit() { return verdict }
        dispatcher.recall(&request, at: now)
        return dispatcher.resolve(&request, at: now)
    }

    mutating func ask(after pause: Duration = .seconds(2), _ change: (inout ReaderRequest) -> Void = { _ in })
        -> Verdict
    {
        var request = request()
        change(&request)
        return verdict(on: &request, after: pause)
    }

    /// The holders that a request avoids.
    mutating func avoided(by request: ReaderRequest, after pause: Duration) -> [ShortID] {
        var request = request
        _ = verdict(on: &request, after: pause)
        return request.query.avoided
    }

    mutating func refusal(_ traits: ClientTraits = [], after obstacle: Obstacle?) throws -> Refusal {
        var request = request(traits)
        request.obstacle = obstacle
        guard case .refuse(let found) = verdict(on: &request) else { throw Obstacle.unknown }
        let usage = AllowanceMeter(limits: AllowanceLimits(share: .gigabytes(1)), spent: .zero, durable: .zero).usage
        let diagnosis = Diagnosis(usage, untilPeriodEnds: .seconds(9000), untilAffordable: .seconds(5000))
        return dispatcher.refusal(for: found, to: request, diagnosis, at: now)
    }
}

private func friend(
    _ number: UInt64, url: String = "http://friend.example", remaining: ByteCount = .gigabytes(10_000),
    isAlive: Bool = true, isSuspected: Bool = false, isProven: Bool = true, trustedUntil: Instant? = nil
) -> RoutingNode {
    RoutingNode(
        id: NodeID(Bytes32(number, number, number, number)), url: url, place: nil, remaining: remaining,
        share: .gigabytes(10_000), load: 0, isAlive: isAlive, isSuspected: isSuspected, isProven: isProven,
        trustedUntil: trustedUntil, families: [.v4], statusVersion: 1)
}

extension Verdict {
    fileprivate var holder: NodeID? { if case .redirect(.holder(let id, _, _)) = self { id } else { nil } }
}

@Suite("A reader's verdict") struct VerdictTests {
    @Test func `is to wait once for a holder that has not answered lately`() {
        var node = Publisher(friends: [friend(2, trustedUntil: .zero)])
        #expect(node.ask() == .wait(.holders))
        #expect(node.ask { $0.query.hasWaited = true }.holder == friend(2).id)
    }

    @Test(arguments: [true, false]) func `is to wait once for a suspected holder, and never for a dead one`(
        isSuspected: Bool
    ) {
        let away = friend(2, isAlive: false, isSuspected: isSuspected)
        for (holders, reason) in [
            ([away], Unavailability.unreachable), ([away, friend(3, remaining: .zero)], .exhausted),
        ] {
            var node = Publisher(friends: holders)
            #expect(node.ask() == (isSuspected ? .wait(.holders) : .refuse(.holders(reason))))
            #expect(node.ask { $0.query.hasWaited = true } == .refuse(.holders(reason)))
        }
        var node = Publisher(friends: [away, friend(3)])
        #expect(node.ask().holder == friend(3).id)
    }

    @Test func `is to wait for a proof, and then to retry`() {
        var node = Publisher(friends: [friend(2, isProven: false)])
        #expect(node.ask() == .wait(.holders))
        #expect(node.ask { $0.query.hasWaited = true } == .refuse(.holders(.unproven)))
        let reasons: [Unavailability] = [.unproven, .passedOver, .filling, .redirectedEnough, .unreachable]
        #expect(reasons.map(\.endsSoon) == [true, true, true, false, false])
        #expect(reasons.map { Refusal(.holders($0)).pause } == [2, 2, 2, 2, 30].map { .seconds($0) })
    }

    @Test func `promises nothing about a friend that keeps its allowance`() throws {
        var node = Publisher(copy: .complete, friends: [friend(2, remaining: LendingSignal.ownFilesOnly)])
        let refusal = try node.refusal(after: .share)
        #expect(refusal.pause == .seconds(3600))
        #expect(refusal.sentence.hasSuffix("can spare allowance for it now; that may change in 60 minutes."))
    }

    @Test func `is to wait ten seconds for a first copy`() {
        var node = Publisher(copy: .complete, friends: [])
        #expect(node.ask { $0.firstCopy = .coming } == .wait(.copy(.milliseconds(500))))
        #expect(node.ask { ($0.firstCopy, $0.waitedForCopy) = (.coming, .seconds(10)) } == .refuse(.firstCopy))
    }

    @Test func `is to look again at a path whose file has gone`() {
        var node = Publisher(copy: .complete, friends: [friend(2)])
        #expect(node.ask { ($0.mayBeReplaced, $0.obstacle, $0.hasFailed) = (true, .unreadable, true) } == .wait(.path))
        #expect(
            node.ask { ($0.mayBeReplaced, $0.obstacle, $0.hasFailed) = (true, .share, true) }.holder == friend(2).id)
    }

    @Test func `after a failure here depends on the way by which the reader has come`() {
        func verdict(_ binding: ReaderRequest.Binding) -> Verdict {
            var node = Publisher(copy: .complete, friends: [friend(2)])
            #expect(node.ask { $0.binding = binding } == .serve)
            return node.ask { ($0.binding, $0.obstacle, $0.hasFailed) = (binding, .share, true) }
        }
        #expect(verdict(.hereFirst).holder == friend(2).id)
        #expect(
            [verdict(.hereOnly), verdict(.supported), verdict(.webSeed)] == [
                .refuse(.share), .redirect(.publisher), .wait(.room),
            ])
    }

    @Test func `keeps a program that follows no redirect to https from such a holder`() throws {
        let secure = friend(2, url: "https://friend.example")
        var (node, request) = (
            Publisher(copy: .complete, friends: [secure]), Publisher(friends: []).request(.keepsScheme)
        )
        #expect(node.verdict(on: &request) == .serve)
        #expect(try node.refusal(.keepsScheme, after: .share).sentence.contains("begin the link with https"))
        node.dispatcher.router.apply(.furtherURLs(secure.id, ["http://friend.example"]))
        request = node.request(by: 8, .keepsScheme)
        request.obstacle = .share
        guard case .redirect(.holder(_, let url, _)) = node.verdict(on: &request) else { throw Obstacle.unknown }
        #expect(url == "http://friend.example")
    }

    @Test(arguments: [
        (Obstacle.share, "Every node", 5000), (.account, "account", 9000),
        (.part(of: .file, until: .seconds(70)), "its part", 70),
    ])
    func `names what is lacking, and when that ends`(obstacle: Obstacle, words: String, seconds: Int) throws {
        var node = Publisher(copy: .complete, friends: [])
        let refusal = try node.refusal(after: obstacle)
        #expect(refusal.sentence.contains(words) && refusal.status == 503 && refusal.pause == .seconds(seconds))
    }
}

@Suite("The memory of readers") struct ReaderMemoryTests {
    @Test func `avoids each holder from which a reader has come back, for a while`() throws {
        var node = Publisher(friends: [friend(2), friend(3)])
        let (first, second) = (try #require(node.ask().holder), try #require(node.ask().holder))
        #expect(first != second)
        #expect(node.avoided(by: node.request(), after: .seconds(18)) == [first.short, second.short])
        #expect(node.avoided(by: node.request(), after: .seconds(151)).isEmpty)
    }

    @Test func `avoids none for parallel connections, other bytes or other readers`() {
        var node = Publisher(friends: [friend(2)])
        _ = node.ask()
        #expect(node.avoided(by: node.request(), after: .milliseconds(100)).isEmpty)
        #expect(node.avoided(by: node.request(bytes: 500_000..<1_000_000), after: .seconds(5)).isEmpty)
        #expect(node.avoided(by: node.request(by: 8), after: .seconds(5)).isEmpty)
    }

    @Test func `sees a crowd behind one address`() {
        var node = Publisher(friends: [friend(2)])
        let elsewhere = (0..<200).count { _ in !node.avoided(by: node.request(), after: .seconds(1)).isEmpty }
        #expect(elsewhere == ReaderMemory.crowd - 1)
    }

    @Test(arguments: [true, false]) func `sends a reader to a holder again only if that has been away`(wasAway: Bool) {
        let doubtful = "http://friend.example:8080"
        var node = Publisher(copy: .complete, friends: [friend(2, url: doubtful)])
        #expect(node.ask { $0.obstacle = .share }.holder == friend(2).id)
        #expect(node.ask() == .serve)
        if wasAway { node.see(friend(2, url: doubtful, isAlive: false)) }
        node.see(friend(2, url: doubtful))
        var request = node.request()
        _ = node.verdict(on: &request)
        #expect(request.query.needsSureHolder == !wasAway)
        #expect(request.query.avoided.isEmpty == wasAway && request.query.missed.isEmpty == wasAway)
    }
}

@Suite("The table of clients") struct ClientTraitsTests {
    static let agents: [(String, ClientTraits)] = [
        ("Wget/1.21.3", [.losesRange, .keepsDates, .readsLists, .savesRobotsFile]),
        ("Wget/2.1.0", [.keepsDates, .readsLists, .savesRobotsFile]), ("lftp/4.9.2", .readsLists),
        ("git/2.39.5", .followsNoRedirect), ("digit/1", []), ("Java/17.0.9", .keepsScheme), ("Java-http-client/17", []),
        ("Radio/2 (Linux;Android 14) ExoPlayerLib/2.18.1", .keepsScheme), ("Transmission/4.0", []),
        ("Mozilla/5.0 (compatible; GPTBot/1.2)", [.readsLists, .crawls, .isNoPerson]),
        ("TelegramBot", [.makesPreviews, .isNoPerson]), ("", []),
        ("Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", [.readsLists, .mayAudit]),
        ("Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0", .readsLists),
    ]

    @Test(arguments: agents) func `knows a program by its agent`(agent: String, traits: ClientTraits) {
        #expect(ClientTraits(userAgent: agent.utf8) == traits)
    }
}
