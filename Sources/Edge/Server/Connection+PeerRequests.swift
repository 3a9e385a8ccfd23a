import Allowance
import Catalogue
import NIOCore
import Overlay
import Primitives
import Routing
import Serving
import Transport

/// A node's request whose head was read, but whose body has not arrived completely.
struct PeerBody {
    /// Nil if this node does not know it.
    var kind: PeerRequestKind?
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
        let kind = PeerRequestKind(rawValue: name)
        let rules = kind?.rules ?? .usual
        let limit = rules.requestLimit
        guard Int64(head.contentLength) <= limit.bytes else {
            head.keepsAlive = false
            let error = HTTPError(.contentTooLarge, "The request is larger than \(limit); send less at once.")
            return refuse(error, isStranger: true)
        }
        let signed: SignedRequest
        do throws(RequestRefusal) {
            signed = try verify(from: rules.signers, acceptsBanned: rules.acceptsBanned)
        } catch {
            head.keepsAlive = false
            return refuse(HTTPError(error), isStranger: !error.isForMember)
        }
        let isStranger = isStranger(signed.signer) && rules.senders != .partners
        let isAnswered = services.allowance.canAnswerRequests || rules.ifExhausted == .answered
        let isRead =
            rules.ifExhausted == .read && !head.expectsContinue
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
                kind: kind, length: head.contentLength, signed: signed, limiter: limiter, isBeyondAllowance: !isAnswered
            ))
        expect(within: rules.signers == .anyone ? settings.joinTimeLimit : settings.bodyTimeLimit)
    }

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
                guard body.signed.covers(bytes) else {
                    throw HTTPError(
                        .unauthorized, "The signature does not match the body; sign the body that you send.")
                }
                let responder = PeerResponder(
                    bytes: bytes, signer: body.signed.signer, seenAs: seenAs, services: services)
                return try await responder.answer(body.kind)
            } catch {
                return PeerResponse(status: error.status, body: Array((error.sentence + "\n").utf8))
            }
        } then: { connection, response in
            // An accepted introduction or request to join makes its sender a member. So only banned nodes and refused
            // non-members count as strangers.
            let signer = body.signed.signer
            let isBanned = connection.services.statementVerifier.ban(of: signer) != nil
            let isStranger = isBanned || response.isForStranger || response.isRefusal && connection.isStranger(signer)
            let traffic = isStranger ? .answers : connection.trafficClass(of: response, to: body)
            connection.respond(
                response.status, traffic: traffic, isStranger: isStranger,
                contentType: response.isRefusal ? "text/plain; charset=utf-8" : "application/vnd.potluck",
                body: response.body
            ) {
                if response.isRefusal { Self.markRefusal(&$0) }
                if body.isBeyondAllowance { $0.write(field: "Potluck-Exhausted: ", "1") }
                if body.kind == .prove {
                    $0.write(field: "Potluck-Version: ", connection.services.frontPage().version.utf8)
                }
                if body.kind == .prove, let url = connection.services.secureURL() {
                    $0.write(field: "Potluck-Secure-URL: ", url.utf8)
                }
                if body.kind == .prove, case let urls = connection.services.furtherURLs(), !urls.isEmpty {
                    $0.write(field: "Potluck-Further-URLs: ", urls.joined(separator: " ").utf8)
                }
                if response.status == .unavailable {
                    $0.write(field: "Retry-After: ", decimal: Duration.busyPause.secondsRoundedUp)
                }
            }
        }
    }

    private func trafficClass(of response: PeerResponse, to request: PeerBody) -> TrafficClass {
        let (rules, allowance) = (request.kind?.rules ?? .usual, services.allowance)
        guard rules.answerPayer == .overlay else {
            return response.isRefusal
                ? .answers : allowance.trafficClass(of: rules.answerPayer, for: response.body) ?? .answers
        }
        if request.isBeyondAllowance || rules.ifExhausted == .answered && !allowance.canAnswerRequests {
            return .answers
        }
        return response.isAboutCopies
            ? allowance.trafficClass(ofAnswerAboutCopies: ByteCount(response.body.count)) : .overlay
    }
}

extension HTTPError {
    init(_ refusal: RequestRefusal) {
        self.init(HTTPStatus(rawValue: refusal.status) ?? .forbidden, "\(refusal)", pause: refusal.pause)
    }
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
