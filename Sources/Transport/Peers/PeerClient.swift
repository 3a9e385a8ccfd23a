internal import Allowance
import Dispatch
public import Membership
public import Overlay
public import Primitives

/// Sends signed requests to other nodes over HTTP, verifies the answers, and downloads ranges of files. The bytes that
/// it sends are charged to this node's allowance.
public struct PeerClient: Sendable {
    /// The time limit for a request and its answer. It is short, since the caller can ask another node.
    private static let callLimit: Duration = .seconds(10)
    /// The time limit for a member's proof that it answers at its address (`prove`). It is short, since a reader may be
    /// waiting to be redirected to this member.
    private static let proofLimit: Duration = .seconds(5)
    /// The size of a signed request's head without its path. The estimate is 600 to 700 bytes; this is rounded up.
    static let headSize = ByteCount.kibibytes(1)
    /// Most answers are no larger than this. Receiving an answer costs allowance too, since this node sends TCP
    /// acknowledgements. The acknowledgements for this many bytes are paid in advance; further ones are paid while the
    /// answer arrives.
    private static let usualAnswerSize = ByteCount.kibibytes(64)

    public var httpClient: HTTPClient
    /// If set, members' files come over its connections. A holder of version 0.3.0 or older charges the packets that a file
    /// has lost to the next answer on the same connection, and so to its small allowance for messages.
    public var fileClient: HTTPClient?
    /// False for a command that makes a node, and counts its requests in the node's first ledger.
    public var paysForRequests = true
    let identity: Identity
    private let statementVerifier: StatementVerifier
    let allowance: LockedAllowance
    let refusesPrivate: Bool
    /// The path of a PEM file with certificate authorities to trust in addition to the system's.
    let authority: String?
    let now: @Sendable () -> WallTime
    private let runs = KnownRunIDs()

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
        await call(request, to: card, at: card.url, within: Self.callLimit).map(\.content)
    }

    /// An answer, and the head of the HTTP response that contained it.
    private struct VerifiedAnswer {
        let content: Verified<PeerAnswer>
        let head: AnswerHead
    }

    private func call(
        _ request: PeerRequest, to card: ContactCard, at url: String, address: IPAddress? = nil, within limit: Duration
    ) async -> Result<VerifiedAnswer, CallFailure> {
        let body = request.wireBytes
        guard let traffic = allowance.trafficClass(of: request, size: Self.headSize + ByteCount(body.count)) else {
            return .failure(.untried)
        }
        let path = PeerProtocol.path(of: request)
        let result = await post(body, to: path, at: url, receiver: card.nodeID, paying: traffic) {
            $0.timeLimit = limit
            $0.address = address
            if case .prove = request { $0.opensConnection = true }
            $0.refusesPrivate = refusesPrivate
        }
        switch result {
        case .failure(let error): return .failure(CallFailure(error))
        case .success(let answer):
            guard answer.status == 200 else { return .failure(.refused(status: answer.status)) }
            guard answer.head.fields.value(of: PeerProtocol.exhaustedField) == nil else {
                return .failure(.refused(status: 503))
            }
            guard let content = try? PeerAnswer(wireBytes: answer.body), let verified = verify(content) else {
                return .failure(.malformed)
            }
            return .success(VerifiedAnswer(content: verified, head: answer.head))
        }
    }

    /// Checks whether the member itself answers at the URL of its card. The member has to sign a random number made for
    /// this request.
    public func prove(_ card: ContactCard) async -> DialBackResult.Outcome { await prove(card, at: card.url).outcome }

    /// Like `prove`, but also returns the other URLs that the member claims to have. These are not checked yet.
    public func proveWithURLs(_ card: ContactCard) async -> (
        outcome: DialBackResult.Outcome, secure: String?, further: [String]
    ) {
        let (outcome, head) = await prove(card, at: card.url)
        func urls(in field: String) -> [String] {
            (head?.fields.value(of: field) ?? "").split(separator: " ").prefix(PeerProtocol.furtherURLLimit).map(
                String.init
            )
            .filter { $0.utf8.count <= ContactCard.urlLimit && ContactCard.isPlain($0) }
        }
        return (
            outcome, urls(in: PeerProtocol.secureURLField).first { $0.hasPrefix("https://") },
            urls(in: PeerProtocol.furtherURLsField)
        )
    }

    /// Whether the member itself answers at this URL. Over HTTPS, the host's certificate must be valid too.
    public func answers(_ card: ContactCard, at url: String) async -> Bool {
        await prove(card, at: url).outcome == .answered
    }

    func prove(
        _ card: ContactCard, at url: String, address: IPAddress? = nil
    ) async -> (outcome: DialBackResult.Outcome, head: AnswerHead?) {
        guard let own = statementVerifier.card(of: identity.nodeID) else { return (.untried, nil) }
        var random = SystemRandomNumberGenerator()
        let nonce = Bytes32(random.next(), random.next(), random.next(), random.next())
        switch await call(.prove(nonce: nonce, by: own), to: card, at: url, address: address, within: Self.proofLimit) {
        case .success(let answer):
            guard case .proof(let proof) = answer.content.value, proof.node == card.nodeID, proof.nonce == nonce,
                proof.url == card.url
            else { return (.someoneElse, nil) }
            return (.answered, answer.head)
        case .failure(.refused(status: 429)), .failure(.refused(status: 503)): return (.busy, nil)
        case .failure(.malformed), .failure(.refused): return (.someoneElse, nil)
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
        _ body: [UInt8], to path: String, at url: String, receiver: NodeID?, paying traffic: TrafficClass = .overlay,
        adjust: (inout HTTPClientRequest) -> Void
    ) async -> Result<HTTPClientResponse, HTTPClientError> {
        await signingAgain(for: receiver) { run in
            let metering =
                !paysForRequests
                ? nil
                : await RequestMetering.paying(
                    for: Self.headSize + ByteCount(body.count), answer: Self.usualAnswerSize, from: traffic,
                    of: allowance)
            guard metering != nil || !paysForRequests else { return (.failure(.unaffordable), nil) }
            defer { metering?.settle() }
            let signer = RequestSigner(identity: identity)
            var request = HTTPClientRequest(
                "POST", url + path,
                fields: [HeaderField(name: "Content-Type", value: PeerProtocol.mediaType)]
                    + signer.fields(method: "POST", target: path, body: body, receiver: receiver, run: run, at: now()),
                body: body)
            request.metering = metering
            request.authority = authority
            request.answerLimit = PeerProtocol.answerLimit
            adjust(&request)
            do throws(HTTPClientError) {
                let answer = try await httpClient.send(request)
                return (.success(answer), answer.head)
            } catch {
                return (.failure(error), nil)
            }
        }
    }

    /// Calls `send` with the name of the receiver's current run (`RunID`), or with nil if that name is unknown. The
    /// name changes at each start. If the receiver was restarted, its answer contains the new name, and the request is
    /// signed and sent again.
    func signingAgain<Outcome>(
        for receiver: NodeID?, _ send: (_ run: String?) async -> (outcome: Outcome, answer: AnswerHead?)
    ) async -> Outcome {
        let run = receiver.flatMap { runs[$0] }
        let (outcome, answer) = await send(run)
        guard let answer, answer.status == RequestRefusal.anotherRun(byMember: true).status,
            let named = answer.fields.value(of: RequestSignatureFormat.runField), named != run, RunID.isName(named)
        else { return outcome }
        if let receiver { runs.learn(named, of: receiver) }
        return await send(named).outcome
    }

    /// Asks a member to give this answer to a certificate authority that contacts the member. Returns whether the
    /// member agreed.
    public func share(_ answer: ACMEChallengeResponse, with card: ContactCard) async -> Bool {
        let result = await tell(answer, as: PeerProtocol.certificateCheckName, to: card, within: Self.proofLimit)
        return if case .success = result { true } else { false }
    }

    /// Reports a file to a member that has it.
    public func deliver(_ report: FileReport, to card: ContactCard) async -> Result<Void, CallFailure> {
        await tell(report, as: PeerProtocol.fileReportName, to: card, within: Self.callLimit)
    }

    /// Sends download counts to a publisher. They are paid for like redirects, so that they cannot use up the
    /// allowance that keeps this node in the network. The last half of the allowance for redirects is kept for readers.
    public func deliver(counts: some WireCodable, to publisher: NodeID, at url: String) async -> Result<
        Void, CallFailure
    > {
        guard allowance.usage.spareForAnswers > .zero else { return .failure(.untried) }
        return await ask(
            counts.wireBytes, as: PeerProtocol.downloadCountsName, to: publisher, at: url, within: Self.callLimit,
            paying: .answers
        ).map { _ in }
    }

    /// Tells a member how much of a file's budget is spent. Readers cause these messages, so they are paid like redirects.
    public func deliver(budget: some WireCodable, to card: ContactCard) async -> Result<Void, CallFailure> {
        await tell(budget, as: PeerProtocol.fileBudgetName, to: card, within: Self.callLimit, paying: .answers)
    }

    /// Returns whether the holder has kept them.
    public func deliver(blocks: some WireCodable, to holder: NodeID, at url: String) async -> Bool {
        let result = await ask(
            blocks.wireBytes, as: PeerProtocol.blocksName, to: holder, at: url, within: Self.callLimit, paying: .answers
        )
        return (try? result.get()) != nil
    }

    /// Asks a holder what it does for a torrent. Readers cause this, so it is paid like a redirect.
    public func ask(about torrent: some WireCodable, at card: ContactCard) async -> Result<[UInt8], CallFailure> {
        await ask(torrent, as: PeerProtocol.torrentName, to: card, within: .seconds(5), paying: .answers)
    }

    /// Sends proofs of this node's buckets, and returns those of the member.
    public func ask(aboutBuckets proofs: some WireCodable, at card: ContactCard) async -> Result<[UInt8], CallFailure> {
        guard allowance.usage.spareForAnswers > .zero else { return .failure(.untried) }
        return await ask(proofs, as: PeerProtocol.bucketsName, to: card, within: .seconds(5), paying: .answers)
    }

    /// Sends a request about an index, and returns the body of the answer.
    /// - Parameters:
    ///   - member: nil if only its URL is known.
    ///   - isEssential: whether it is paid like a redirect if nothing else is left.
    public func exchange(
        _ message: some WireCodable, as name: String, with member: NodeID?, at url: String, within limit: Duration,
        isEssential: Bool = false
    ) async -> Result<[UInt8], CallFailure> {
        let body = message.wireBytes
        guard let traffic = allowance.trafficClass(ofIndex: ByteCount(body.count)) ?? (isEssential ? .answers : nil)
        else {
            return .failure(.untried)
        }
        return await ask(body, as: name, to: member, at: url, within: limit, paying: traffic)
    }

    /// Sends a message that is answered only with an HTTP status. Older nodes refuse the message if they do not know
    /// its name.
    private func tell(
        _ message: some WireCodable, as name: String, to card: ContactCard, within limit: Duration,
        paying traffic: TrafficClass = .overlay
    ) async -> Result<Void, CallFailure> {
        await ask(message, as: name, to: card, within: limit, paying: traffic).map { _ in }
    }

    private func ask(
        _ message: some WireCodable, as name: String, to card: ContactCard, within limit: Duration,
        paying traffic: TrafficClass
    ) async -> Result<[UInt8], CallFailure> {
        await ask(message.wireBytes, as: name, to: card.nodeID, at: card.url, within: limit, paying: traffic)
    }

    func ask(
        _ body: [UInt8], as name: String, to member: NodeID?, at url: String, within limit: Duration,
        paying traffic: TrafficClass
    ) async -> Result<[UInt8], CallFailure> {
        let result = await post(body, to: PeerProtocol.prefix + name, at: url, receiver: member, paying: traffic) {
            $0.timeLimit = limit
            $0.refusesPrivate = refusesPrivate
        }
        switch result {
        case .failure(let error): return .failure(CallFailure(error))
        case .success(let answer):
            return answer.status == 200 ? .success(answer.body) : .failure(.refused(status: answer.status))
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
        request.authority = authority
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
        return try await httpClient.send(request)
    }

    public func sendToOwner(_ mail: Mail, within limit: Duration) async throws {
        guard payForMessageToOwner() else { throw HTTPClientError.unaffordable }
        try await withCheckedThrowingContinuation { [authority] (continuation: CheckedContinuation<Void, any Error>) in
            DispatchQueue.global().async {
                continuation.resume(with: Result { try mail.deliver(within: limit, authority: authority) })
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
        case .badRequest, .unresolved, .unreachable, .connectionLost, .untrusted, .unreadable, .sourceTooShort, .other:
            self = .unreachable
        }
    }
}
