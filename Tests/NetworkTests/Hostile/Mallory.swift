import Allowance
import Catalogue
import Foundation
import Glibc
import IOTestSupport
import Membership
import Overlay
import Primitives
import Synchronization

@testable import Transport

/// A malicious member with a valid certificate. It behaves well enough to stay a member: it answers pulses and probes,
/// proves its address, and knows the network key.
final class Mallory: Sendable {
    let identity: Identity
    let port: UInt16
    let statementVerifier: Transport.StatementVerifier
    let client: PeerClient
    let joined: AcceptedJoin
    let sealer: DatagramSealer
    let server: LiarServer
    let httpClient: HTTPClient
    private let datagrams: Int32

    private struct State {
        var version: UInt64
        var status: ResourceStatus?
        /// The number of answers to each probe.
        var answers: [UInt32: Int] = [:]
        var isStopped = false
        /// Whether datagrams are left unanswered.
        var isMute = false
        /// The tokens that members expect in its datagrams.
        var tokens: [NodeID: UInt64] = [:]
        /// The newest versions of other members' statuses.
        var versions: [ShortID: UInt64] = [:]
    }

    private let state: Mutex<State>

    var url: String { "http://127.0.0.1:\(port)" }
    var endpoint: Endpoint { Endpoint(address: .v4(0x7F00_0001), port: port) }

    static var now: WallTime { WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000)) }

    /// Joins with the invite, like any other node.
    init(invite: String) async throws {
        identity = Identity.generate()
        port = try FreePorts.take(1)[0]
        httpClient = try HTTPClient()
        let allowance = Self.endlessAllowance()
        let invite = try Invite(invite)
        statementVerifier = Transport.StatementVerifier(founder: invite.network)
        client = PeerClient(
            httpClient: httpClient, identity: identity, statementVerifier: statementVerifier, allowance: allowance,
            now: { Self.now })
        joined = try await client.join(.invite(invite))
        statementVerifier.learn(joined.certificates.map(\.value) + [joined.certificate])
        sealer = DatagramSealer(identity: identity, statementVerifier: statementVerifier, networkKey: joined.networkKey)
        state = Mutex(State(version: UInt64(Self.now.milliseconds)))
        datagrams = try RudeSocket.bindDatagrams(to: port)
        server = try LiarServer(port: port) { _ in .whole(status: 404, body: []) }
        statementVerifier.learn(identity.sign(card()))
        learn(joined.table)
        bePolite()
        Thread.detachNewThread { [self] in listen() }
    }

    /// Stops or resumes answering datagrams.
    func mute(_ isMute: Bool) { state.withLock { $0.isMute = isMute } }

    func stop() {
        state.withLock { $0.isStopped = true }
        server.stop()
        httpClient.stop()
    }

    private final class Holder: Sendable {
        let allowance = Mutex<LockedAllowance?>(nil)
    }

    /// An allowance that never runs out: leases are renewed at once.
    private static func endlessAllowance() -> LockedAllowance {
        let limits = AllowanceLimits(share: .gigabytes(1_000_000))
        var all = ClassTotals.zero
        for kind in TrafficClass.allCases { all[kind] = limits.ceiling(kind) }
        let (holder, durable) = (Holder(), all)
        let allowance = LockedAllowance(AllowanceMeter(limits: limits, spent: .zero, durable: all)) { _ in
            holder.allowance.withLock(\.self)?.extend(to: durable)
        }
        holder.allowance.withLock { $0 = allowance }
        return allowance
    }

    // MARK: Its card and status

    func nextVersion() -> UInt64 {
        state.withLock { state in
            state.version = max(state.version + 1, UInt64(Self.now.milliseconds))
            return state.version
        }
    }

    /// An unsigned card. It is correct unless arguments say otherwise.
    func card(name: String = "mallory", url: String? = nil, endpoints: [Endpoint]? = nil, version: UInt64? = nil)
        -> ContactCard
    {
        ContactCard(
            nodeID: identity.nodeID, agreementKey: identity.agreementKey, network: joined.founder,
            version: version ?? nextVersion(), name: name, endpoints: endpoints ?? [endpoint], url: url ?? self.url,
            place: nil, share: .gigabytes(1), period: .month, certificate: joined.certificate)
    }

    /// A signed status. By default, it claims the largest possible remaining allowance.
    func status(remaining: ByteCount = .max, version: UInt64? = nil) -> ResourceStatus {
        let draft = ResourceStatus(
            node: identity.nodeID.short, version: version ?? nextVersion(), remaining: QuantisedByteCount(remaining),
            load: 0,
            freeDisk: QuantisedByteCount(remaining))
        let status = identity.sign(draft).value
        state.withLock { $0.status = status }
        return status
    }

    /// Sends its card and status to members, as a node does after its start.
    func introduce(to targets: [Target], _ card: ContactCard? = nil, remaining: ByteCount = .max) async {
        let own = identity.sign(card ?? self.card())
        statementVerifier.learn(own)
        let status = status(remaining: remaining)
        for target in targets {
            let answer = await client.call(.introduce([.card(own.value), .status(status)]), to: target.card)
            if case .success(let answer) = answer, case .table(let news) = answer.value {
                learn(answer.parts { _ in news })
            }
        }
    }

    func learn(_ table: [Verified<MemberNews>]) {
        for news in table {
            switch news.value {
            case .card(let card): statementVerifier.learn(news.part { _ in card })
            case .status(let status):
                state.withLock { $0.versions[status.node] = max(status.version, $0.versions[status.node] ?? 0) }
            case .vote, .departure: break
            }
        }
    }

    /// The version of a member's newest known status.
    func version(of member: NodeID) -> UInt64 { state.withLock { $0.versions[member.short] ?? 0 } }

    // MARK: Datagrams

    /// Seals an envelope with the token that the target expects, and asks for one first if none is known.
    func seal(_ envelope: Envelope, for target: Target) throws -> [UInt8] {
        for attempt in 0..<100 where state.withLock({ $0.tokens[target.card.nodeID] }) == nil {
            if attempt % 25 == 0 {
                let challenge = DatagramPayload.challenge(nonce: Self.nonce, isStale: false)
                send(try sealer.seal(challenge.wireBytes, for: target.card).get(), to: target)
            }
            usleep(20_000)
        }
        let token = state.withLock { $0.tokens[target.card.nodeID] } ?? 0
        return try sealer.seal(DatagramPayload.data(envelope.wireBytes, token: token).wireBytes, for: target.card).get()
    }

    /// Always the same, because Mallory checks neither the addresses of others nor the age of their datagrams.
    private static let nonce: UInt64 = 0xBAD

    func send(_ datagram: [UInt8], to target: Target) {
        RudeSocket.sendDatagram(datagram, from: datagrams, to: target.node.port)
    }

    /// The number of answers to the probe with this number.
    func answers(to number: UInt32) -> Int { state.withLock { $0.answers[number] ?? 0 } }

    /// The number of answers to probes with this number or a higher one.
    func answers(from number: UInt32) -> Int {
        state.withLock { $0.answers.reduce(0) { $0 + ($1.key >= number ? $1.value : 0) } }
    }

    private func listen() {
        defer { close(datagrams) }
        while !state.withLock(\.isStopped) {
            guard let datagram = RudeSocket.receiveDatagram(at: datagrams),
                case .success(let opened) = sealer.open(datagram), let card = statementVerifier.card(of: opened.sender),
                let content = try? DatagramPayload(wireBytes: opened.payload),
                let reply = reply(to: content, from: card.nodeID),
                !state.withLock(\.isMute), case .success(let sealed) = sealer.seal(reply.wireBytes, for: card),
                let endpoint = card.endpoints.first
            else { continue }
            RudeSocket.sendDatagram(sealed, from: datagrams, to: endpoint.port)
        }
    }

    private func reply(to content: DatagramPayload, from sender: NodeID) -> DatagramPayload? {
        switch content {
        case .data(let payload, _):
            guard let envelope = try? Envelope(wireBytes: payload) else { return nil }
            learn(statementVerifier.verifying(envelope.news))
            guard let reply = reply(to: envelope.message) else { return nil }
            return .data(reply.wireBytes, token: state.withLock { $0.tokens[sender] } ?? 0)
        case .challenge(let nonce, _):
            return .response(nonce: nonce, token: 1, challenge: Self.nonce)
        case .response(_, let token, let challenge):
            state.withLock { $0.tokens[sender] = token }
            return challenge.map { .response(nonce: $0, token: 1, challenge: nil) }
        }
    }

    private func reply(to message: Message) -> Envelope? {
        switch message {
        case .pulse(let pulse):
            let reply = Pulse(
                number: pulse.number, interval: pulse.interval, range: ChangeRange(epoch: 1, after: 0, through: 0),
                acknowledgement: Cursor(epoch: pulse.range.epoch, position: pulse.range.through), hasMore: false,
                minute: pulse.minute, quietHash: pulse.quietHash)
            let status = state.withLock(\.status)
            return Envelope(.pulseReply(reply), news: status.map { [.status($0)] } ?? [])
        case .probe(let number): return Envelope(.probeReply(number: number))
        case .suspicion(let number, _): return Envelope(.probeReply(number: number), news: [.status(status())])
        case .probeReply(let number, _):
            state.withLock { $0.answers[number, default: 0] += 1 }
            return nil
        case .pulseReply, .indirectProbe, .indirectReply, .indirectFailure, .buckets, .rows, .urgentNews, .line:
            return nil
        }
    }

    // MARK: Requests

    /// Makes the server answer like an honest node without files.
    func bePolite() {
        server.answer { [self] in politeReply(to: $0) }
    }

    func politeReply(to request: LiarServer.Request) -> LiarServer.Reply {
        guard request.target.hasPrefix(PeerProtocol.prefix),
            let question = try? PeerProtocol.request(
                request.body, name: String(request.target.dropFirst(PeerProtocol.prefix.count)))
        else { return .whole(status: 404, body: []) }
        let answer: PeerAnswer
        switch question {
        case .prove(let nonce, _):
            answer = .proof(identity.sign(URLProof(node: identity.nodeID, nonce: nonce, url: url)).value)
        case .introduce: answer = .table(statementVerifier.card(of: identity.nodeID).map { [.card($0)] } ?? [])
        case .callBack, .batch: return .whole(status: 503, body: [])
        case .rules: answer = .rules(.same)
        case .catalogue(.announce), .audit: answer = .catalogue(.noted)
        case .catalogue(.offer): answer = .catalogue(.declined(.busy))
        case .catalogue(.confirm): answer = .catalogue(.confirmed([], [], unknown: []))
        case .catalogue: answer = .catalogue(.unknown)
        }
        return .whole(status: 200, fields: ["Content-Type: \(PeerProtocol.mediaType)"], body: answer.wireBytes)
    }

    /// The bytes of a signed request.
    func signed(
        _ request: PeerRequest, for target: Target, by signer: Identity? = nil, receiver: NodeID? = nil,
        at time: WallTime = Mallory.now, isKept: Bool = false
    ) -> [UInt8] {
        let body = request.wireBytes
        let path = PeerProtocol.path(of: request)
        let fields = RequestSigner(identity: signer ?? identity).fields(
            method: "POST", target: path, body: body, receiver: receiver ?? target.card.nodeID,
            run: target.run.name, at: time)
        return HTTPText.request("POST", path, fields, length: body.count, isKept: isKept) + body
    }
}

/// Builds and reads HTTP messages as bytes.
enum HTTPText {
    static func request(
        _ method: String, _ target: String, _ fields: [HeaderField], length: Int?, isKept: Bool = false
    ) -> [UInt8] {
        var lines = ["\(method) \(target) HTTP/1.1", "Host: 127.0.0.1"]
        lines += fields.map { "\($0.name): \($0.value)" }
        if let length { lines.append("Content-Length: \(length)") }
        if !isKept { lines.append("Connection: close") }
        return Array((lines.joined(separator: "\r\n") + "\r\n\r\n").utf8)
    }

    /// The status of an answer, or 0 if it has none.
    static func status(of answer: [UInt8]) -> Int {
        let line = String(decoding: answer.prefix(15), as: UTF8.self).split(separator: " ")
        return line.count > 1 && line[0] == "HTTP/1.1" ? Int(line[1]) ?? 0 : 0
    }

    /// The body of an answer.
    static func body(of answer: [UInt8]) -> [UInt8] {
        answer.firstRange(of: Array("\r\n\r\n".utf8)).map { Array(answer[$0.upperBound...]) } ?? []
    }
}

/// An honest node that is attacked.
struct Target: Sendable {
    let node: TestNode
    let card: ContactCard
    /// The name that the node has given its current run.
    let run = Run()

    final class Run: Sendable {
        private let state = Mutex<String?>(nil)
        var name: String? { state.withLock(\.self) }
        fileprivate func become(_ name: String?) { state.withLock { $0 = name } }
    }

    /// Learns the name of the run, which the node sends in answer to unsigned requests.
    func learnRun() async throws {
        let question = HTTPText.request("POST", PeerRequestKind.prove.path, [], length: 0)
        let lines = String(decoding: try await answer(to: question), as: UTF8.self).split(separator: "\r\n")
        let prefix = "Potluck-Run: "
        run.become(lines.first { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) })
    }

    /// Sends the bytes on a new connection, and returns the status of the answer, or 0 if there is none.
    func status(for bytes: [UInt8], patience seconds: Int = 10) async throws -> Int {
        HTTPText.status(of: try await answer(to: bytes, patience: seconds))
    }

    func answer(to bytes: [UInt8], patience seconds: Int = 10) async throws -> [UInt8] {
        let port = node.port
        return try await blocking {
            let descriptor = try RudeSocket.connect(to: port, patience: seconds)
            defer { close(descriptor) }
            RudeSocket.write(bytes, to: descriptor)
            return RudeSocket.read(from: descriptor)
        }
    }
}
