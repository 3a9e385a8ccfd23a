internal import Allowance
import Dispatch
public import Membership
public import Overlay
public import Primitives

/// Sends signed requests to other nodes over HTTP, verifies the answers, and downloads ranges of files. The bytes that
/// it sends are charged to this node's allowance.
public struct PeerClient: Sendable {
    /// The size of a signed request's head without its path. The estimate is 600 to 700 bytes; this is rounded up.
    static let headSize = ByteCount.kibibytes(1)
    /// Most answers are no larger than this. Receiving an answer costs allowance too, since this node sends TCP
    /// acknowledgements. The acknowledgements for this many bytes are paid in advance; further ones are paid while the
    /// answer arrives.
    private static let usualAnswerSize = ByteCount.kibibytes(64)

    public var httpClient: HTTPClient
    /// If set, files come over its connections, so that they delay no messages.
    public var fileClient: HTTPClient?
    /// False for a command that makes a node, and counts its requests in the node's first ledger.
    public var paysForRequests = true
    /// Whether another part of this node already has the proof that a member answers at a URL.
    public var hasProof: @Sendable (NodeID, String) async -> Bool = { _, _ in false }
    /// Applies to each request and mail.
    public var confinement: Confinement?
    let proven = ProvenURLs()
    let identity: Identity
    private let statementVerifier: StatementVerifier
    let allowance: LockedAllowance
    let refusesPrivate: Bool
    /// The path of a PEM file with certificate authorities to trust in addition to the system's.
    let authority: String?
    let now: @Sendable () -> WallTime
    public var receivers = KnownReceivers()

    /// - Parameter refusesPrivate: whether to send nothing to private addresses.
    public init(
        httpClient: HTTPClient, fileClient: HTTPClient? = nil, identity: Identity, statementVerifier: StatementVerifier,
        allowance: LockedAllowance, refusesPrivate: Bool = false, authority: String? = nil,
        now: @escaping @Sendable () -> WallTime
    ) {
        self.httpClient = httpClient
        self.fileClient = fileClient
        self.identity = identity
        self.statementVerifier = statementVerifier
        self.allowance = allowance
        self.refusesPrivate = refusesPrivate
        self.authority = authority
        self.now = now
    }

    // MARK: Requests

    /// Sends a request and returns the verified answer. Invalid statements in lists are dropped. If any other statement
    /// is invalid, the call fails.
    public func call(_ request: PeerRequest, to card: ContactCard) async -> Result<Verified<PeerAnswer>, CallFailure> {
        await call(request, to: card.nodeID, at: card.url).map(\.content)
    }

    /// An answer, and the head of the HTTP response that contained it.
    private struct VerifiedAnswer {
        let content: Verified<PeerAnswer>
        let head: AnswerHead
    }

    private func call(
        _ request: PeerRequest, to member: NodeID, at url: String, address: IPAddress? = nil,
        connected: (@Sendable () -> Void)? = nil
    ) async -> Result<VerifiedAnswer, CallFailure> {
        guard let kind = PeerRequestKind(rawValue: request.name) else { preconditionFailure("each request has a kind") }
        let body = request.wireBytes
        guard await maySend(kind, to: member, at: url),
            let traffic = allowance.trafficClass(of: request, size: Self.headSize + ByteCount(body.count))
        else { return .failure(.untried) }
        let result = await post(body, as: kind, to: member, at: url, paying: traffic) {
            ($0.address, $0.opensConnection, $0.connected) = (address, kind == .prove, { _ in connected?() })
        }
        return result.mapError(CallFailure.init).flatMap { answer in
            guard answer.status == 200 else { return .failure(CallFailure(refusal: answer)) }
            guard answer.head.fields.value(of: PeerProtocol.exhaustedField) == nil else {
                return .failure(.refused(status: 503))
            }
            guard let content = try? PeerAnswer(wireBytes: answer.body), let verified = verify(content) else {
                return .failure(.malformed)
            }
            return .success(VerifiedAnswer(content: verified, head: answer.head))
        }
    }

    /// Sends a request by the rules of its kind. The caller checks any signatures in the answer.
    /// - Parameters:
    ///   - node: nil if only its URL is known.
    ///   - isEssential: whether it is paid like a redirect if its own payer has nothing left.
    public func ask<Message: PeerMessage>(
        _ message: Message, of node: NodeID?, at url: String, within limit: Duration? = nil, isEssential: Bool = false
    ) async -> Result<Message.Answer, CallFailure> {
        let (kind, body) = (Message.requestKind, message.wireBytes)
        guard let traffic = allowance.trafficClass(of: kind.rules.payer, for: body) ?? (isEssential ? .answers : nil),
            await maySend(kind, to: node, at: url)
        else { return .failure(.untried) }
        let result = await post(body, as: kind, to: node, at: url, paying: traffic) {
            if let limit { $0.timeLimit = limit }
        }
        return result.mapError(CallFailure.init).flatMap { answer in
            guard answer.status == 200 else { return .failure(CallFailure(refusal: answer)) }
            let content = NoAnswer() as? Message.Answer ?? (try? Message.Answer(wireBytes: answer.body))
            return content.map(Result.success) ?? .failure(.malformed)
        }
    }

    public func ask<Message: PeerMessage>(_ message: Message, of card: ContactCard, within limit: Duration? = nil) async
        -> Result<Message.Answer, CallFailure>
    {
        await ask(message, of: card.nodeID, at: card.url, within: limit)
    }

    /// Checks whether the member itself answers at the URL of its card. The member has to sign a random number made for
    /// this request.
    public func prove(_ card: ContactCard) async -> DialBackResult.Outcome {
        await prove(card.nodeID, claiming: card.url, at: card.url).outcome
    }

    /// Like `prove`, but also returns the other URLs that the member claims to have, which are not checked yet, and
    /// whether it has stated its version.
    /// - Parameter connected: called when the server has accepted the connection.
    public func proveWithURLs(_ card: ContactCard, connected: (@Sendable () -> Void)? = nil) async -> (
        outcome: DialBackResult.Outcome, secure: String?, further: [String], statesVersion: Bool
    ) {
        let (outcome, head) = await prove(card.nodeID, claiming: card.url, at: card.url, connected: connected)
        func urls(in field: String) -> [String] {
            (head?.fields.value(of: field) ?? "").split(separator: " ").prefix(PeerProtocol.furtherURLLimit).map(
                String.init
            )
            .filter { $0.utf8.count <= ContactCard.urlLimit && ContactCard.isPlain($0) }
        }
        return (
            outcome, urls(in: PeerProtocol.secureURLField).first { $0.hasPrefix("https://") },
            urls(in: PeerProtocol.furtherURLsField), head?.fields.value(of: PeerProtocol.versionField) != nil
        )
    }

    /// Whether the member itself answers at this URL. Over HTTPS, the host's certificate must be valid too.
    public func answers(_ card: ContactCard, at url: String) async -> Bool {
        await prove(card.nodeID, claiming: card.url, at: url).outcome == .answered
    }

    func prove(
        _ member: NodeID, claiming ownURL: String, at url: String, address: IPAddress? = nil,
        connected: (@Sendable () -> Void)? = nil
    ) async -> (outcome: DialBackResult.Outcome, head: AnswerHead?) {
        guard let own = statementVerifier.card(of: identity.nodeID) else { return (.untried, nil) }
        var random = SystemRandomNumberGenerator()
        let nonce = Bytes32(random.next(), random.next(), random.next(), random.next())
        switch await call(.prove(nonce: nonce, by: own), to: member, at: url, address: address, connected: connected) {
        case .success(let answer):
            guard case .proof(let proof) = answer.content.value, proof.node == member, proof.nonce == nonce,
                proof.url == ownURL
            else { return (.someoneElse, nil) }
            return (.answered, answer.head)
        case .failure(.refused(status: 429)), .failure(.refused(status: 503)): return (.busy, nil)
        case .failure(.refused) where receivers[member.short].refusal != nil: return (.silent, nil)
        case .failure(.malformed), .failure(.olderNode), .failure(.refused): return (.someoneElse, nil)
        case .failure(.untried): return (.untried, nil)
        case .failure(.unreachable), .failure(.timedOut): return (.silent, nil)
        }
    }

    private func verify(_ answer: PeerAnswer) -> Verified<PeerAnswer>? {
        switch answer {
        case .catalogue, .proof, .dialBack, .rules, .batch: try? statementVerifier.verifyPartially(answer)
        // This cannot fail, since `verifying` leaves only valid entries.
        case .table(let news): try? statementVerifier.verify(.table(statementVerifier.verifying(news).map(\.value)))
        }
    }

    func post(
        _ body: [UInt8], as kind: PeerRequestKind, to receiver: NodeID?, at url: String, paying traffic: TrafficClass,
        adjust: (inout HTTPClientRequest) -> Void
    ) async -> Result<HTTPClientResponse, HTTPClientError> {
        await signingAgain(for: receiver) { run, time in
            let metering =
                !paysForRequests
                ? nil
                : await RequestMetering.paying(
                    for: Self.headSize + ByteCount(body.count), answer: Self.usualAnswerSize, from: traffic,
                    of: allowance)
            guard metering != nil || !paysForRequests else { return (.failure(.unaffordable), nil, []) }
            defer { metering?.settle() }
            let (signer, path, rules) = (RequestSigner(identity: identity), kind.path, kind.rules)
            var request = HTTPClientRequest(
                "POST", url + path,
                fields: [HeaderField(name: "Content-Type", value: PeerProtocol.mediaType)]
                    + signer.fields(method: "POST", target: path, body: body, receiver: receiver, run: run, at: time),
                body: body)
            (request.metering, request.authority, request.refusesPrivate) = (metering, authority, refusesPrivate)
            (request.timeLimit, request.answerLimit) = (rules.timeLimit, rules.answerLimit)
            request.confinement = confinement
            adjust(&request)
            do throws(HTTPClientError) {
                let answer = try await httpClient.send(request)
                return (.success(answer), answer.head, answer.body)
            } catch {
                return (.failure(error), nil, [])
            }
        }
    }

    /// Calls `send` with the name of the receiver's run and with its time, as far as these are known. If the answer corrects one of
    /// them, the request is signed and sent again.
    func signingAgain<Outcome>(
        for node: NodeID?,
        _ send: (_ run: String?, WallTime) async -> (outcome: Outcome, answer: AnswerHead?, body: [UInt8])
    ) async -> Outcome {
        var (receiver, corrections) = (node.map { receivers[$0.short] } ?? Receiver(), 0)
        while true {
            let (before, began) = (receiver, now())
            let (outcome, answer, body) = await send(receiver.run, receiver.time(at: began))
            let isCorrected = receiver.learn(from: answer, body: body, at: began)
            if let node, receiver != before { receivers.set(receiver, of: node.short) }
            guard isCorrected, corrections < (receiver.run == before.run ? 2 : 1) else { return outcome }
            corrections += 1
        }
    }

    // MARK: Other servers

    /// Sends a request to a server that need not be a member, and charges the allowance for it.
    /// - Parameter isEssential: whether readers depend on it. It is then paid like a redirect, from all that is left.
    public func send(_ request: HTTPClientRequest, isEssential: Bool = false) async throws(HTTPClientError)
        -> HTTPClientResponse
    {
        let size = Self.headSize + ByteCount(request.body?.count ?? 0)
        let metering = await RequestMetering.paying(
            for: size, answer: Self.usualAnswerSize, from: isEssential ? .answers : .overlay, of: allowance)
        guard let metering else { throw .unaffordable }
        defer { metering.settle() }
        var request = request
        request.metering = metering
        (request.authority, request.confinement) = (authority, confinement)
        return try await httpClient.send(request)
    }

    /// Like `send`, for a message to the owner. If the machine's other programs have used up the allowance, the owner
    /// needs it most. So only the share and the daily limit can stop it.
    public func sendToOwner(_ request: HTTPClientRequest) async throws(HTTPClientError) -> HTTPClientResponse {
        guard allowance.usage.remaining(for: .answers) < Self.ownerMessageSize, payForMessageToOwner() else {
            return try await send(request, isEssential: true)
        }
        var request = request
        (request.authority, request.answerLimit) = (authority, Self.ownerMessageSize / 4)
        request.confinement = confinement
        return try await httpClient.send(request)
    }

    public func sendToOwner(_ mail: Mail, within limit: Duration) async throws {
        guard payForMessageToOwner() else { throw HTTPClientError.unaffordable }
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
            DispatchQueue.global().async {
                continuation.resume(
                    with: Result { try mail.deliver(within: limit, authority: authority, confinement: confinement) })
            }
        }
    }

    /// More than a message takes with its TLS handshake.
    private static let ownerMessageSize = ByteCount.kibibytes(16)

    private func payForMessageToOwner() -> Bool {
        let usage = allowance.usage
        var limits = usage.limits
        limits.bill.caps = nil
        guard limits.fits(Self.ownerMessageSize, for: .answers, beside: usage.spent + usage.reserved) else {
            return false
        }
        _ = allowance.record(Self.ownerMessageSize, likely: .zero, for: .answers, in: usage.periodNumber)
        return true
    }
}

extension CallFailure {
    init(_ error: HTTPClientError) {
        switch error {
        case .timedOut, .stalled: self = .timedOut
        case .truncated, .answerTooLarge, .tooManyRedirects, .notHTTP, .declined: self = .malformed
        case .unaffordable, .cancelled, .busy, .stopped: self = .untried
        case .badRequest, .unresolved, .unreachable, .confined, .connectionLost, .requestUnread, .untrusted,
            .unreadable, .sourceTooShort, .other:
            self = .unreachable
        }
    }
}

extension CallFailure {
    /// A proxy answers 400 too, which says nothing about the version of the node behind it.
    fileprivate init(refusal answer: HTTPClientResponse) {
        let isFromNode = answer.head.fields.value(of: PeerProtocol.refusalField) != nil
        self = answer.status == 400 && isFromNode ? .olderNode : .refused(status: answer.status)
    }
}
