import Allowance
import Catalogue
import NIOCore
import Overlay
import Primitives
import Routing
import Torrent
import Transport

/// A node's request whose head was read, but whose body has not arrived completely.
struct PeerBody {
    var name: String
    var length: Int
    var signed: SignedRequest
    /// Limits how many bodies are received at the same time. This body has taken one of its slots.
    var limiter: ConcurrencyLimiter<NodeID>
    /// Whether the overlay's allowance for answers is used up. The body is then an announcement, which is still acted on.
    var isBeyondAllowance = false

    func giveBack() { limiter.giveBack(for: signed.signer) }
}

// Requests between nodes: signed, with a body.
extension Connection {
    /// Checks the head before any of the body is read, because only members and nodes that ask to join may send a body.
    func receive(_ name: String) {
        let isJoinRequest = PeerProtocol.requestsFromUnknownNodes.contains(name)
        let limit = isJoinRequest ? PeerProtocol.unknownNodeRequestLimit : PeerProtocol.requestLimit
        guard Int64(head.contentLength) <= limit.bytes else {
            head.keepsAlive = false
            let error = HTTPError(.contentTooLarge, "The request is larger than \(limit); send less at once.")
            return refuse(error, isStranger: true)
        }
        let signed: SignedRequest
        do throws(RequestRefusal) {
            signed = try verify(
                from: isJoinRequest ? .anyone : PeerProtocol.requestsFromPartners.contains(name) ? .partners : .members,
                acceptsBanned: PeerProtocol.requestsFromBannedMembers.contains(name))
        } catch {
            head.keepsAlive = false
            return refuse(HTTPError(error), isStranger: !error.isForMember)
        }
        let isStranger = isStranger(signed.signer) && !PeerProtocol.requestsFromPartners.contains(name)
        let isAnswered = services.allowance.canAnswerRequests || Self.alwaysAnswered.contains(name)
        let isRead =
            name == CatalogueRequest.announce([], []).name && !head.expectsContinue
            && Int64(head.contentLength) <= PeerRequest.unansweredLimit.bytes
        guard isAnswered || isRead else { return refuseForLackOfAllowance(isStranger: isStranger) }
        // Strangers may have taken all the slots for join requests. So a member that asks to join again gets one of the
        // members' slots.
        let limiter = isStranger ? shared.joinBodies : shared.bodies
        guard limiter.take(for: signed.signer) == .taken else {
            head.keepsAlive = false
            return askToRetry(
                after: .busyPause, "This node is answering too many other nodes; ask again in a moment.",
                isStranger: isStranger)
        }
        if head.expectsContinue, !askForBody(isStranger: isStranger) {
            limiter.giveBack(for: signed.signer)
            return close()
        }
        phase = .receiving(
            PeerBody(
                name: name, length: head.contentLength, signed: signed, limiter: limiter, isBeyondAllowance: !isAnswered
            ))
        expect(within: isJoinRequest ? settings.joinTimeLimit : settings.bodyTimeLimit)
    }

    /// The requests that are answered even if the overlay's allowance does not pay for that. The proof of a URL costs
    /// little more than a refusal, and without it, a member sends neither readers nor withdrawals.
    private static let alwaysAnswered = [
        PeerProtocol.fileBudgetName, PeerProtocol.torrentName, PeerProtocol.indexName, PeerProtocol.vaultName,
        PeerProtocol.supportName, PeerProtocol.blocksName, PeerRequest.proof,
    ]

    private func refuseForLackOfAllowance(isStranger: Bool) {
        head.keepsAlive = false
        askToRetry(
            after: .busyPause,
            "This node has used up its allowance for requests of other nodes for now; ask another node.",
            isStranger: isStranger)
    }

    /// Whether a node is not known to be a member, or is banned.
    func isStranger(_ node: NodeID) -> Bool {
        !services.statementVerifier.isAdmitted(node) || services.statementVerifier.ban(of: node) != nil
    }

    /// Tells the sender to go on with the body of its request. Returns false if the allowance has no room for this.
    /// Strangers get no `100 Continue` once their part of the allowance is used up.
    private func askForBody(isStranger: Bool) -> Bool {
        let size = ByteCount(Self.continueLine.utf8.count)
        guard !isStranger || services.allowance.admitAnswerToStranger(size) else { return true }
        return askForBody(paying: isStranger ? .answers : .overlay)
    }

    private static let continueLine = "HTTP/1.1 100 Continue\r\n\r\n"

    func askForBody(paying traffic: TrafficClass) -> Bool { send(interim: Self.continueLine, paying: traffic) }

    func send(interim response: String, paying traffic: TrafficClass) -> Bool {
        let size = ByteCount(response.utf8.count)
        guard services.allowance.spend(size, for: traffic) else { return false }
        usage?.pay(size.bytes, for: traffic)
        outgoing.writeString(response)
        flush()
        return true
    }

    /// Marks the response as a node's refusal. Without the mark, the requesting node could not tell whether it has
    /// reached a node, or an unrelated server at a wrong address.
    static func markRefusal(_ buffer: inout ByteBuffer) {
        buffer.write(field: "Potluck-Refusal: ", "1")
    }

    /// Verifies the signature of the request, and returns its signer.
    func verify(
        from audience: RequestVerifier.Signers, acceptsBanned: Bool = false
    ) throws(RequestRefusal) -> SignedRequest {
        let fields = head.fields.filter { !head.isForeignSignature($0) }
            .map { HeaderField(name: head.text($0.name), value: head.text($0.value)) }
        let signed = try services.verifier.verify(
            RequestHead(method: head.methodText, target: signedTarget, fields: fields), from: audience,
            acceptsBanned: acceptsBanned, in: settings.trustedProxies.sitePrefix(of: client, from: peer),
            at: services.wallTime())
        if let slot, audience != .anyone, !isStranger(signed.signer) {
            shared.recognise(slot.ticket, as: signed.signer)
        }
        return signed
    }

    /// The request target as the signing node wrote it. Proxies may encode paths differently, merge slashes and drop
    /// the last slash. But nodes write each path in only one way, so the original can be restored.
    private var signedTarget: String {
        let path =
            switch try? head.target() {
            case .file(let file, let name): PeerProtocol.path(of: file, name: String(decoding: name, as: UTF8.self))
            case .peer(let name): PeerProtocol.prefix + name
            // Nodes request private files by their IDs too, without a key.
            case .privateFile, .front, .announcement, .challenge, .nothing, nil: head.pathText
            }
        return path + (head.queryText.map { "?" + $0 } ?? "")
    }

    /// The address from which the requesting node connects; nil if only the address of a proxy is known.
    private var seenAs: IPAddress? {
        let (proxies, client) = (settings.trustedProxies, client)
        // Nodes use HTTP/1.1, so a request with HTTP/1.0 comes from a proxy.
        let isProxy = client == peer && (head.version == .http10 || !proxies.isAssumed && proxies.contains(peer))
        return isProxy || client.isLoopback ? nil : client
    }

    /// Handles a request whose body is complete.
    func perform(_ body: PeerBody, _ bytes: [UInt8]) {
        let (services, seenAs) = (services, seenAs)
        ask {
            defer { body.giveBack() }
            do throws(HTTPError) {
                return try await Self.answer(body, bytes, seenAs: seenAs, services)
            } catch {
                return PeerResponse(status: error.status, body: Array((error.sentence + "\n").utf8), isRefusal: true)
            }
        } then: { connection, response in
            // An accepted introduction or request to join makes its sender a member. So only banned nodes and refused
            // non-members count as strangers.
            let signer = body.signed.signer
            let isBanned = connection.services.statementVerifier.ban(of: signer) != nil
            let isStranger = isBanned || response.isForStranger || response.isRefusal && connection.isStranger(signer)
            // Statistics must not use up the allowance that keeps this node in the network.
            let isOptional =
                isStranger || body.isBeyondAllowance
                || body.name == PeerRequest.proof && !connection.services.allowance.canAnswerRequests
                || [
                    PeerProtocol.downloadCountsName, PeerProtocol.fileBudgetName, PeerProtocol.torrentName,
                    PeerProtocol.bucketsName, PeerProtocol.indexName, PeerProtocol.vaultName,
                    PeerProtocol.applicationName, PeerProtocol.supportName, PeerProtocol.linkCheckName,
                    PeerProtocol.blocksName,
                ].contains(
                    body.name)
            var traffic: TrafficClass = isOptional ? .answers : .overlay
            if response.isCopy {
                traffic =
                    connection.services.allowance.trafficClass(ofIndex: ByteCount(response.body.count)) ?? .answers
            } else if response.isAboutCopies, !isOptional {
                traffic = connection.services.allowance.trafficClass(
                    ofAnswerAboutCopies: ByteCount(response.body.count))
            }
            connection.respond(
                response.status, traffic: traffic, isStranger: isStranger,
                contentType: response.isRefusal ? "text/plain; charset=utf-8" : "application/vnd.potluck",
                body: response.body
            ) {
                if response.isRefusal { Self.markRefusal(&$0) }
                if body.isBeyondAllowance { $0.write(field: "Potluck-Exhausted: ", "1") }
                if body.name == PeerRequest.proof, let url = connection.services.secureURL() {
                    $0.write(field: "Potluck-Secure-URL: ", url.utf8)
                }
                if body.name == PeerRequest.proof, case let urls = connection.services.furtherURLs(), !urls.isEmpty {
                    $0.write(field: "Potluck-Further-URLs: ", urls.joined(separator: " ").utf8)
                }
                if response.status == .unavailable {
                    $0.write(field: "Retry-After: ", decimal: Duration.busyPause.secondsRoundedUp)
                }
            }
        }
    }

    /// Answers a request. The statements in the request are verified before the signer's membership is checked. These
    /// statements may include the contact card and certificate that make the signer a member here.
    private static func answer(
        _ body: PeerBody, _ bytes: [UInt8], seenAs: IPAddress?, _ services: EdgeServices
    ) async throws(HTTPError) -> PeerResponse {
        let signer = body.signed.signer
        guard body.signed.covers(bytes) else {
            throw HTTPError(.unauthorized, "The signature does not match the body; sign the body that you send.")
        }
        if body.name == PeerProtocol.joinName {
            let (status, answer) = await services.backend.join(bytes, signedBy: signer, from: seenAs)
            return PeerResponse(
                status: HTTPStatus(rawValue: status) ?? .internalError, body: answer, isRefusal: status != 200)
        }
        if body.name == PeerProtocol.applicationName, let applications = services.applications {
            let (answer, isAccepted) = try await applications.answer(
                bytes, signedBy: signer, from: seenAs.map { ($0, $0.sitePrefix) })
            return PeerResponse(status: .ok, body: answer.wireBytes, isForStranger: !isAccepted)
        }
        if [PeerProtocol.moveName, PeerProtocol.arrivalsName].contains(body.name), let moves = services.moves {
            return PeerResponse(status: .ok, body: try await moves.answer(body.name, bytes, signedBy: signer))
        }
        if body.name == PeerProtocol.supportName, let support = services.support {
            return PeerResponse(status: .ok, body: try await support.answer(bytes, from: signer))
        }
        if body.name == PeerProtocol.certificateCheckName {
            return try keepCheckAnswer(bytes, signedBy: signer, services)
        }
        if body.name == PeerProtocol.fileReportName {
            return try await keepReport(bytes, signedBy: signer, services)
        }
        if body.name == PeerProtocol.downloadCountsName, let downloads = services.downloads {
            if services.support?.isSupporter(signer) != true { try checkMembership(of: signer, services) }
            try await downloads.accept(counts: bytes, from: signer)
            return PeerResponse(status: .ok, body: [])
        }
        if body.name == PeerProtocol.fileBudgetName { return try keepBudget(bytes, signedBy: signer, services) }
        if body.name == PeerProtocol.torrentName, let source = services.torrents,
            let torrent = try? TorrentName(wireBytes: bytes)
        {
            try checkMembership(of: signer, services)
            return PeerResponse(status: .ok, body: await source.status(of: torrent).wireBytes)
        }
        if body.name == PeerProtocol.linkCheckName, let checks = services.linkChecks,
            let check = try? LinkCheck(wireBytes: bytes)
        {
            try checkMembership(of: signer, services)
            return PeerResponse(status: .ok, body: try await checks.perform(check, for: signer).wireBytes)
        }
        if body.name == PeerProtocol.blocksName, let blocks = services.blocks,
            let list = try? BlockList(wireBytes: bytes)
        {
            try await blocks.accept(list, from: signer)
            return PeerResponse(status: .ok, body: [])
        }
        if body.name == PeerProtocol.bucketsName, let buckets = services.buckets {
            try checkMembership(of: signer, services)
            return PeerResponse(status: .ok, body: buckets.answer(proofs: bytes, of: signer))
        }
        if [PeerProtocol.indexName, PeerProtocol.vaultName].contains(body.name), let indexes = services.indexes {
            if body.name != PeerProtocol.vaultName || !indexes.knowsOfVault(of: signer) {
                try checkMembership(of: signer, services)
            }
            return PeerResponse(
                status: .ok, body: try await indexes.answer(body.name, bytes, from: signer), isCopy: true)
        }
        let decoded: PeerRequest
        do throws(WireError) {
            decoded = try PeerProtocol.request(bytes, name: body.name)
        } catch {
            throw HTTPError(.badRequest, "The request cannot be read (\(error)); update the older of the two nodes.")
        }
        let request: Verified<PeerRequest>
        do throws(VerificationError) {
            request = try services.statementVerifier.verifyPartially(decoded)
        } catch {
            throw HTTPError(.forbidden, "The request has an invalid statement (\(error)); send only valid ones.")
        }
        try checkMembership(of: signer, services)
        guard let answer = await services.backend.handle(request, from: signer) else {
            throw HTTPError(.unavailable, "This node cannot answer now; ask again in a moment.")
        }
        return PeerResponse(status: .ok, body: answer.wireBytes, isAboutCopies: decoded.isAboutCopies)
    }
}

extension Connection {
    /// Stores a member's answer to a certificate authority's challenge. The authority may send the challenge to this
    /// node instead of that member.
    private static func keepCheckAnswer(
        _ bytes: [UInt8], signedBy signer: NodeID, _ services: EdgeServices
    ) throws(HTTPError) -> PeerResponse {
        try checkMembership(of: signer, services)
        guard let answer = try? ACMEChallengeResponse(wireBytes: bytes) else {
            throw HTTPError(.badRequest, "The answer cannot be read; update the older of the two nodes.")
        }
        guard services.networkNameAnswers?.accept(answer, from: signer, at: services.wallTime()) == true else {
            throw HTTPError(.forbidden, "This node does not keep this answer; check its setting networkName.")
        }
        return PeerResponse(status: .ok, body: [])
    }

    /// Keeps a member's report of a file for this node's operator.
    private static func keepReport(
        _ bytes: [UInt8], signedBy signer: NodeID, _ services: EdgeServices
    ) async throws(HTTPError) -> PeerResponse {
        try checkMembership(of: signer, services)
        guard let report = try? FileReport(wireBytes: bytes) else {
            throw HTTPError(.badRequest, "The report cannot be read; update the older of the two nodes.")
        }
        guard await services.backend.keep(report, by: signer) else {
            throw HTTPError(.tooManyRequests, "This node takes no more reports from your node today.")
        }
        return PeerResponse(status: .ok, body: [])
    }

    private static func keepBudget(_ bytes: [UInt8], signedBy signer: NodeID, _ services: EdgeServices)
        throws(HTTPError) -> PeerResponse
    {
        try checkMembership(of: signer, services)
        guard let count = try? BudgetCount(wireBytes: bytes) else {
            throw HTTPError(.badRequest, "The budget cannot be read; update the older of the two nodes.")
        }
        let file = services.routing.file(count.file)
        guard (try? services.statementVerifier.verify(count)) != nil,
            services.budgets?.accept(
                count, from: signer, isHolder: file?.holders.contains { $0.id == signer } == true,
                publisher: file?.publisher, at: services.wallTime()) == true
        else {
            throw HTTPError(.conflict, "This node keeps no such budget with your node.")
        }
        return PeerResponse(status: .ok, body: [])
    }

    private static func checkMembership(of node: NodeID, _ services: EdgeServices) throws(HTTPError) {
        guard services.statementVerifier.isAdmitted(node) else {
            throw HTTPError(.forbidden, "This node does not know your node; introduce it with its contact card.")
        }
    }
}

extension HTTPError {
    init(_ refusal: RequestRefusal) {
        self.init(HTTPStatus(rawValue: refusal.status) ?? .forbidden, "\(refusal)", pause: refusal.pause)
    }
}

private struct PeerResponse: Sendable {
    var status: HTTPStatus
    var body: [UInt8]
    /// The body is a sentence for people.
    var isRefusal = false
    var isAboutCopies = false
    /// It belongs to the copying of an index.
    var isCopy = false
    /// It is paid like a refusal to a stranger.
    var isForStranger = false
}

extension HTTPRequestHead {
    /// The request has a signature of the kind that nodes write.
    var isSignedByNode: Bool {
        mayHave("signature-input") && fields.contains { matches($0.name, "signature-input") && !isForeignSignature($0) }
    }

    /// Whether the field belongs to a signature that is not a node's. Web crawlers and some proxies also sign requests,
    /// but with other labels than `potluck`. Such a signature does not identify a node, and does not make a node's
    /// request invalid.
    func isForeignSignature(_ field: Field) -> Bool {
        (matches(field.name, "signature-input") || matches(field.name, "signature"))
            && !field.value.contains { bytes[$0..<field.value.upperBound].starts(with: "potluck=".utf8) }
    }
}
