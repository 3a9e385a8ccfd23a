import Allowance
import Overlay
import Primitives
import Routing
import Serving
import Transport

struct PeerResponse: Sendable {
    /// Without it, the requesting node could not tell whether it has reached a node, or an unrelated server at a wrong address.
    static let refusalMark = (name: "Potluck-Refusal", value: "1")

    var status = HTTPStatus.ok
    var body: [UInt8] = []
    var isAboutCopies = false
    /// It is paid like a refusal to a stranger.
    var isForStranger = false

    /// The body is a sentence for people.
    var isRefusal: Bool { status != .ok }
}

/// Passes another node's request to the part of this node that answers it. The request's signature is valid.
struct PeerResponder {
    let bytes: [UInt8]
    let signer: NodeID
    let seenAs: IPAddress?
    let shared: SharedServerState

    private var services: EdgeServices { @inline(__always) _read { yield shared.services } }

    func response(to body: PeerBody) async -> PeerResponse {
        defer { body.giveBack() }
        do throws(HTTPError) {
            guard body.signed.covers(bytes) else {
                throw HTTPError(.unauthorized, "The signature does not match the body; sign the body that you send.")
            }
            return try await answer(body.kind)
        } catch {
            return PeerResponse(status: error.status, body: Array((error.sentence + "\n").utf8))
        }
    }

    func fields(of response: PeerResponse, to body: PeerBody) -> [(name: String, value: String)] {
        var fields = response.isRefusal ? [PeerResponse.refusalMark] : []
        if body.isBeyondAllowance { fields.append(("Potluck-Exhausted", "1")) }
        if response.status == .unavailable { fields.append(("Retry-After", "\(Duration.busyPause.secondsRoundedUp)")) }
        guard body.kind == .prove else { return fields }
        fields.append(("Potluck-Version", services.frontPage().version))
        if let url = services.secureURL() { fields.append(("Potluck-Secure-URL", url)) }
        let further = services.furtherURLs().joined(separator: " ")
        return further.isEmpty ? fields : fields + [("Potluck-Further-URLs", further)]
    }

    private func answer(_ kind: PeerRequestKind?) async throws(HTTPError) -> PeerResponse {
        let kind = try known(kind)
        if kind.rules.senders == .members { try checkMembership() }
        switch kind {
        case .announce, .lookup, .offer, .manifest, .pieces, .confirm, .demand, .compare, .batch, .audit, .introduce,
            .prove, .networkRules, .callBack:
            return try await askOverlay(kind)
        case .join:
            let (status, answer) = await services.backend.join(bytes, signedBy: signer, from: seenAs)
            return PeerResponse(status: HTTPStatus(rawValue: status) ?? .internalError, body: answer)
        case .application:
            let (answer, isAccepted) = try await known(services.applications).answer(
                bytes, signedBy: signer, from: seenAs.map { ($0, $0.sitePrefix) })
            return PeerResponse(body: answer.wireBytes, isForStranger: !isAccepted)
        case .move: return PeerResponse(body: try known(services.moves).answer(read(), from: signer).wireBytes)
        case .support: return PeerResponse(body: try await known(services.support).answer(bytes, from: signer))
        case .torrent: return PeerResponse(body: try await known(services.torrents).status(of: read()).wireBytes)
        case .buckets: return PeerResponse(body: try known(services.buckets).answer(proofs: bytes, of: signer))
        case .linkCheck:
            return PeerResponse(
                body: try await known(services.linkChecks).perform(read() as LinkCheck, for: signer).wireBytes)
        case .siteCheck:
            return PeerResponse(
                body: try await known(services.linkChecks).perform(read() as SiteCheck, for: signer).wireBytes)
        case .wholeAudit:
            return PeerResponse(body: try known(services.wholeAudits).progress(of: read(), for: signer).wireBytes)
        case .index, .vault:
            if services.indexes?.knowsOfVault(of: signer) != true { try checkMembership() }
            return PeerResponse(body: try await known(services.indexes).answer(kind, bytes, from: signer))
        case .arrivals: try await known(services.moves).take(read(), from: signer)
        case .blocks: try await known(services.blocks).accept(read(), from: signer)
        case .fileBudget: try keep(read())
        case .downloadCounts:
            if services.support?.isSupporter(signer) != true { try checkMembership() }
            try await known(services.downloads).accept(counts: bytes, from: signer)
        case .certificateCheck:
            let answer: ACMEChallengeResponse = try read()
            guard services.networkNameAnswers?.accept(answer, from: signer, at: services.wallTime()) == true else {
                throw HTTPError(.forbidden, "This node does not keep this answer; check its setting networkName.")
            }
        case .fileReport:
            guard await services.backend.keep(try read(), by: signer) else {
                throw HTTPError(.tooManyRequests, "This node takes no more reports from your node today.")
            }
        }
        return PeerResponse()
    }

    /// Verifies the statements first, since they may include the card and certificate that make the signer a member here.
    private func askOverlay(_ kind: PeerRequestKind) async throws(HTTPError) -> PeerResponse {
        let (decoded, request): (PeerRequest, Verified<PeerRequest>)
        do { decoded = try PeerProtocol.request(bytes, name: kind.rawValue) } catch { throw HTTPError(error) }
        do { request = try services.statementVerifier.verifyPartially(decoded) } catch {
            throw HTTPError(.forbidden, "The request has an invalid statement (\(error)); send only valid ones.")
        }
        try checkMembership()
        guard let answer = await services.backend.handle(request, from: signer) else {
            throw HTTPError(.unavailable, "This node cannot answer now; ask again in a moment.")
        }
        return PeerResponse(body: answer.wireBytes, isAboutCopies: decoded.isAboutCopies)
    }

    private func keep(_ count: BudgetCount) throws(HTTPError) {
        let file = services.routing.file(count.file)
        guard (try? services.statementVerifier.verify(count)) != nil,
            services.budgets?.accept(
                count, from: signer, isHolder: file?.holders.contains { $0.id == signer } == true,
                publisher: file?.publisher, at: services.wallTime()) == true
        else { throw HTTPError(.conflict, "This node keeps no such budget with your node.") }
    }

    private func read<Message: WireCodable>() throws(HTTPError) -> Message {
        do { return try Message(wireBytes: bytes) } catch { throw HTTPError(error) }
    }

    /// A node that lacks a part answers as if it did not know the request.
    private func known<Part>(_ part: Part?) throws(HTTPError) -> Part {
        guard let part else { throw HTTPError(WireError.malformed("a request of unknown kind")) }
        return part
    }

    private func checkMembership() throws(HTTPError) {
        guard services.statementVerifier.isAdmitted(signer) else {
            throw HTTPError(.forbidden, "This node does not know your node; introduce it with its contact card.")
        }
    }
}

extension HTTPError {
    fileprivate init(_ error: WireError) {
        self.init(.badRequest, "The request cannot be read (\(error)); update the older of the two nodes.")
    }
}
