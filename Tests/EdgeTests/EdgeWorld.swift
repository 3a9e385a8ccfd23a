import Allowance
import CLinux
import Catalogue
import Dispatch
import Glibc
import NIOCore
import NIOPosix
import Overlay
import Primitives
import Routing
import Storage
import Synchronization
import Transport

@testable import Edge

/// A server on loopback with one file, an allowance that renews its leases, and a node whose answers the test sets.
final class EdgeWorld: Sendable {
    static let wallTime = WallTime(milliseconds: 1_700_000_000_000)

    let server: PublicServer
    let allowance: LockedAllowance
    let routing: RoutingTable
    let own: Identity
    /// A member of the same network.
    let member: Identity
    /// A publisher outside the network that this node supports.
    let partner = Identity.generate()
    let backend = TestRequestHandler()
    let file: FileID
    let content: [UInt8]
    let statementVerifier: StatementVerifier
    let tokens = RedirectHistoryTokens(networkKey: Bytes32(1, 2, 3, 4))
    let records = Records()
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let files: OneFile

    init(
        length: Int = 100_000, share: ByteCount = .gigabytes(10), spent: ClassTotals = .zero,
        copy: RoutingFile.OwnCopy = .complete,
        name: String = "a film.mp4", mediaType: String = "video/mp4", meter: Lender.Policy = .generous,
        settings change: (inout EdgeSettings) -> Void = { _ in }, verification: (any OutgoingPieceVerifier)? = nil,
        isVerifying: Bool = false, networkName: String? = nil, run: RunID? = nil,
        details: OperatorDetails = OperatorDetails(), moves: (any MoveBackend)? = nil,
        services adjust: (inout EdgeServices) -> Void = { _ in }
    ) async throws {
        let (own, member) = (Identity.generate(), Identity.generate())
        (self.own, self.member, statementVerifier) = (own, member, StatementVerifier(founder: member.nodeID))
        let lender = Lender(meter, after: spent)
        allowance = LockedAllowance(
            AllowanceMeter(limits: AllowanceLimits(share: share), spent: spent, durable: spent)
        ) { lender.renew($0) }
        lender.lend(to: allowance)
        var generator = SeededGenerator(seed: UInt64(length))
        // A prime number of random bytes, repeated, so that no two slices of the file are equal.
        let pattern = (0..<min(length, 65_521)).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
        var content: [UInt8] = []
        content.reserveCapacity(length + pattern.count)
        while content.count < length { content += pattern }
        content.removeLast(content.count - length)
        self.content = content
        files = OneFile(content)
        file = FileID(Bytes32(7, 8, 9, UInt64(length)))
        routing = RoutingTable(Router(own: own.nodeID, generator: SeededGenerator(seed: 1)))
        var services = EdgeServices(
            own: own.nodeID, routing: routing, allowance: allowance, files: files, backend: backend,
            statementVerifier: statementVerifier,
            verifier: RequestVerifier(own: own.nodeID, statementVerifier: statementVerifier, run: run) { [partner] in
                $0 == partner.nodeID
            },
            via: { [tokens] in tokens },
            place: { _ in nil }, now: { Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) },
            wallTime: { Self.wallTime }, untilPeriodEnds: { .seconds(4321) },
            url: { "http://own.example" },
            frontPage: { FrontPage(name: "a node", node: own.nodeID, network: member.nodeID, version: "1") },
            shortage: { [records] number in records.shortages.withLock { $0.append(number) } },
            listenerFailed: { [records] error in
                records.listenerFailures.withLock { $0.append(error.map { SocketError.number(of: $0) ?? 0 }) }
            },
            unreadable: { _, _ in },
            reportProxies: { [records] notice in records.proxies.withLock { $0.append(notice) } },
            untilAffordable: { _ in .seconds(4321) },
            verification: isVerifying ? try Self.verifier(of: file, content) : verification)
        services.networkNameAnswers = networkName.map { NetworkNameAnswers(name: $0, own: own.nodeID) }
        services.operatorDetails = { details }
        services.moves = moves
        services.accessLog = { [records] line in
            records.accessLog.withLock { $0.append(String(decoding: line, as: UTF8.self)) }
        }
        services.log = { [records] record in records.all.withLock { $0.append(record) } }
        adjust(&services)
        var settings = EdgeSettings()
        change(&settings)
        server = try await PublicServer.start(
            on: Endpoint(address: .v4(0x7F00_0001), port: 0), group: group, services: services, settings: settings)
        route(own.nodeID, url: "http://own.example", remaining: .gigabytes(10))
        routing.apply(.file(facts(of: file, copy, name: name, mediaType: mediaType)))
    }

    /// Verifies the file as a real node does.
    private static func verifier(of file: FileID, _ content: [UInt8]) throws -> CachingPieceVerifier {
        var hasher = FileHasher()
        content.withUnsafeBytes { hasher.update($0) }
        let posting = Posting(
            file: file, publisher: NodeID(.zero), length: ByteCount(content.count), name: "a", mediaType: "a/b",
            sha256: .zero, audience: .network, replicas: 0, postedAt: wallTime, expires: nil, sequence: 1)
        guard let posting else { throw TruncatedFile() }
        let manifest = Manifest(posting: posting, pieces: hasher.finish().pieces)
        return CachingPieceVerifier { $0 == file ? manifest : nil }
    }

    func stop() async {
        _ = await server.shutDown(grace: .zero)
        try? await group.shutdownGracefully()
    }

    func forgetContent() { files.forget() }

    /// Changes the file, as another program might while it is being sent.
    func overwrite(_ bytes: [UInt8], at offset: Int) { files.overwrite(bytes, at: offset) }

    /// Changes the file's metadata, but not its content.
    func changeRights() { files.changeRights() }

    /// Makes opening files fail from now on.
    func fail(with failure: any Error) { files.failure.withLock { $0 = failure } }

    var log: [ResponseRecord] { records.all.withLock { $0 } }
    var accessLog: [String] { records.accessLog.withLock { $0 } }

    func facts(
        of file: FileID, _ copy: RoutingFile.OwnCopy, holders: [NodeID] = [], name: String = "a film.mp4",
        mediaType: String = "video/mp4", postedAt: WallTime = EdgeWorld.wallTime + .milliseconds(-1),
        for permittedServers: RoutingFile.PermittedServers = .network
    ) -> RoutingFile {
        RoutingFile(
            id: file, length: ByteCount(content.count), name: name, mediaType: mediaType, publisher: own.nodeID,
            permittedServers: permittedServers, holders: holders.map { RoutingHolder(id: $0, isComplete: true) },
            own: copy, sha256: Bytes32(0, 0, 0, 1), postedAt: postedAt)
    }

    func route(_ node: NodeID, url: String, remaining: ByteCount, isPassedOver: Bool = false) {
        routing.apply(
            .node(
                RoutingNode(
                    id: node, url: url, place: nil, remaining: remaining, share: .gigabytes(10), load: 0,
                    isAlive: true, isPassedOver: isPassedOver, families: [.v4, .v6], statusVersion: 1)))
    }

    /// Connects a client. `network` selects another /24 of loopback, so that the client shares no limits with the
    /// others; `host` is the address in it.
    func client(receiveBuffer: Int32? = nil, network: UInt32 = 0, host: UInt32 = 1) throws -> RawClient {
        try RawClient(
            to: server.endpoint, receiveBuffer: receiveBuffer,
            from: network == 0 ? nil : 0x7F00_0000 + network << 8 + host)
    }

    var path: String { "/f/\(file)/a%20film.mp4" }

    func get(_ path: String? = nil, _ fields: String..., method: String = "GET") -> String {
        "\(method) \(path ?? self.path) HTTP/1.1\r\nHost: a\r\n" + fields.map { $0 + "\r\n" }.joined() + "\r\n"
    }

    /// A request signed by the member.
    func signed(
        _ method: String, _ path: String, _ fields: String..., body: [UInt8]? = nil, by signer: Identity? = nil
    ) -> String {
        let signed = RequestSigner(identity: signer ?? member).fields(
            method: method, target: path, body: body, receiver: own.nodeID, at: Self.wallTime)
        let length = body.map { ["Content-Length: \($0.count)"] } ?? []
        let all = signed.map { "\($0.name): \($0.value)" } + length + fields
        return "\(method) \(path) HTTP/1.1\r\nHost: a\r\n" + all.map { $0 + "\r\n" }.joined() + "\r\n"
    }

    /// Waits until the condition holds: the server needs a moment after a client has gone.
    func settled(_ condition: (EdgeWorld) -> Bool) async throws -> Bool {
        for _ in 0..<500 {
            if condition(self) { return true }
            try await Task.sleep(for: .milliseconds(10))
        }
        return false
    }
}

final class Records: Sendable {
    let all = Mutex<[ResponseRecord]>([])
    let accessLog = Mutex<[String]>([])
    /// Error numbers; nil for the end of a shortage.
    let shortages = Mutex<[Int32?]>([])
    let listenerFailures = Mutex<[Int32?]>([])
    let proxies = Mutex<[ProxySetupNotice]>([])
}

/// Extends leases after a short delay, as a disk would.
final class Lender: Sendable {
    enum Policy: Sendable {
        case generous
        /// Each lease covers this many bytes more than requested.
        case small(ByteCount)
        /// Leases cover no more than this many bytes of each class.
        case upTo(ByteCount)
        /// The first lease covers this many bytes of each class; no other follows.
        case once(ByteCount)
    }

    private let policy: Policy
    /// What was spent before the first lease, which is given at once.
    private let first: ClassTotals
    private let allowance = Mutex<LockedAllowance?>(nil)

    init(_ policy: Policy, after first: ClassTotals = .zero) {
        (self.policy, self.first) = (policy, first)
    }

    func lend(to allowance: LockedAllowance) {
        self.allowance.withLock { $0 = allowance }
        renew(allowance.usage)
    }

    func renew(_ usage: AllowanceSnapshot) {
        guard let allowance = allowance.withLock({ $0 }) else { return }
        var durable = usage.spent
        for kind in TrafficClass.allCases {
            switch policy {
            case .generous: durable[kind] += .mebibytes(64) + usage.wanted[kind]
            case .small(let more): durable[kind] += more + usage.wanted[kind]
            case .upTo(let limit), .once(let limit): durable[kind] = limit
            }
        }
        if case .once = policy, usage.durable != .zero { return }
        if usage.spent == first { return allowance.extend(to: durable) }
        DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(1)) { [durable] in
            allowance.extend(to: durable)
        }
    }
}

/// Returns the same file for every FileID.
final class OneFile: LocalFileOpener {
    let failure = Mutex<(any Error)?>(nil)
    private let descriptor: Int32

    init(_ content: [UInt8]) {
        var template = Array("/tmp/potluck-edge-XXXXXX".utf8CString)
        descriptor = mkstemp(&template)
        unlink(template)
        var written = 0
        while written < content.count {
            written += content[written...].withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
        }
    }

    deinit {
        close(descriptor)
    }

    /// Drops the file from the page cache, so that it has to be read from the disk.
    func forget() {
        fsync(descriptor)
        posix_fadvise(descriptor, 0, 0, Int32(POSIX_FADV_DONTNEED))
    }

    func overwrite(_ bytes: [UInt8], at offset: Int) {
        _ = bytes.withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, offset) }
    }

    func changeRights() {
        fchmod(descriptor, 0o400)
    }

    /// Whether `forget` works on this machine.
    static let canForget: Bool = {
        let length = 1 << 20
        let file = OneFile([UInt8](repeating: 1, count: length))
        file.forget()
        return clinux_is_cached(file.descriptor, 0, Int64(length)) == 0
    }()

    func open(_ file: FileID) throws -> Int32 {
        if let failure = failure.withLock({ $0 }) { throw failure }
        return dup(descriptor)
    }
}

final class TestRequestHandler: EdgeBackend {
    let asked = Mutex<[(request: PeerRequest, from: NodeID)]>([])
    let joined = Mutex<[(body: [UInt8], signer: NodeID)]>([])
    let seenAs = Mutex<[IPAddress?]>([])
    let joinAnswer = Mutex((status: 200, body: Array("welcome".utf8)))
    let onResolve = Mutex<(@Sendable (FileID) -> Void)?>(nil)
    let lookUps = Mutex(0)
    let awaited = Mutex<[Int64]>([])
    let delay = Mutex<(@Sendable () async -> Void)?>(nil)
    let outcome = Mutex(LookUpOutcome.settled)
    let kept = Mutex<Manifest?>(nil)
    let reports = Mutex<[(report: FileReport, from: NodeID)]>([])
    let takesReports = Mutex(true)

    func handle(_ request: Verified<PeerRequest>, from node: NodeID) async -> PeerAnswer? {
        asked.withLock { $0.append((request.value, node)) }
        return .catalogue(.unknown)
    }

    func join(_ body: [UInt8], signedBy signer: NodeID, from: IPAddress?) async -> (status: Int, body: [UInt8]) {
        joined.withLock { $0.append((body, signer)) }
        seenAs.withLock { $0.append(from) }
        return joinAnswer.withLock { $0 }
    }

    func resolve(_ file: FileID) async -> LookUpOutcome {
        lookUps.withLock { $0 += 1 }
        onResolve.withLock { $0 }?(file)
        await delay.withLock { $0 }?()
        return outcome.withLock { $0 }
    }

    func readerWaits(at offset: Int64, of file: FileID) { awaited.withLock { $0.append(offset) } }

    func manifest(of file: FileID) async -> Manifest? {
        kept.withLock { $0 }
    }

    func keep(_ report: FileReport, by member: NodeID) async -> Bool {
        guard takesReports.withLock({ $0 }) else { return false }
        reports.withLock { $0.append((report, member)) }
        return true
    }
}

/// Blocks all threads of a pool until `letGo` is called.
final class HeldPool: Sendable {
    private let gate = DispatchSemaphore(value: 0)
    private let isHeld = Mutex(true)
    private let count = NIOSingletons.blockingPoolThreadCountSuggestion

    init(_ pool: NIOThreadPool) {
        let taken = DispatchSemaphore(value: 0)
        for _ in 0..<count {
            pool.submit { [gate] _ in
                taken.signal()
                gate.wait()
            }
        }
        for _ in 0..<count { taken.wait() }
    }

    /// Further calls have no effect.
    func letGo() {
        guard
            isHeld.withLock({ isHeld in
                defer { isHeld = false }; return isHeld
            })
        else { return }
        for _ in 0..<count { gate.signal() }
    }
}
