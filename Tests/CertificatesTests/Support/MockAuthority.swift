import Crypto
import Foundation
import Synchronization

@testable import Certificates

/// A certificate authority in memory. It checks signatures and nonces as a real one does.
final class MockAuthority: Sendable {
    /// An answer that a test may change before it is sent.
    struct Answer {
        var status = 200
        var fields: [String: String] = [:]
        var body: [UInt8] = []
    }

    private struct State {
        var requests: [String] = []
        var nonces: Set<String> = []
        var acmeAccountKey: P256.Signing.PublicKey?
        /// The content of the request for the order.
        var order = ""
        var subjects: [[String: String]] = []
        /// For each subject of the order, the status of its check.
        var checks: [String] = []
        /// How often the order or a check must still be read until its status changes.
        var unfinished = 0
        var certificate = ""
    }

    static let address = "https://authority.example"

    /// How often each object is read in vain until the authority has finished.
    let delay: Int
    /// The subjects whose checks have succeeded before the order.
    let known: Set<String>
    /// The subjects whose checks fail.
    let unreached: Set<String>
    private let change: @Sendable (String, inout Answer) -> Void
    private let issuer = TestIssuer()
    private let state: Mutex<State>

    /// - Parameter change: changes the answer to a request such as `"POST /order"`.
    init(
        delay: Int = 0, known: Set<String> = [], unreached: Set<String> = [],
        change: @escaping @Sendable (String, inout Answer) -> Void = { _, _ in }
    ) {
        self.delay = delay
        self.known = known
        self.unreached = unreached
        self.change = change
        state = Mutex(State())
    }

    /// The requests so far, such as `"POST /order"`.
    var requests: [String] { state.withLock(\.requests) }
    /// The content of the request for the order.
    var order: String { state.withLock(\.order) }

    func answer(_ request: ACMERequest) -> ACMEResponse {
        let path = String(request.url.dropFirst(Self.address.count))
        let answer = state.withLock { state in
            state.requests.append("\(request.method) \(path)")
            var answer = process(request, path, &state)
            let nonce = "nonce-\(state.requests.count)"
            state.nonces.insert(nonce)
            answer.fields["Replay-Nonce"] = nonce
            return answer
        }
        var changed = answer
        change("\(request.method) \(path)", &changed)
        return ACMEResponse(
            status: changed.status, fields: changed.fields.map { ($0.key, $0.value) }, body: changed.body)
    }

    private func process(_ request: ACMERequest, _ path: String, _ state: inout State) -> Answer {
        if request.method == "HEAD", path == "/nonce" { return Answer() }
        if request.method == "GET", path == "/directory" {
            return json([
                "newNonce": Self.address + "/nonce", "newAccount": Self.address + "/account",
                "newOrder": Self.address + "/order", "renewalInfo": Self.address + "/renewal",
                "meta": ["profiles": ["classic": "The usual one", "shortlived": "For six days"]],
            ])
        }
        guard let (nonce, payload) = open(request, &state) else { return problem("malformed", "a wrong signature") }
        guard state.nonces.remove(nonce) != nil else { return problem("badNonce", "an unknown nonce") }
        let content = (try? JSONSerialization.jsonObject(with: payload)) as? [String: Any] ?? [:]
        let parts = path.split(separator: "/").map(String.init)
        let number = parts.last.flatMap { Int($0) } ?? 0
        switch parts.first {
        case "account": return created(["status": "valid"], at: "/account/1")
        case "order" where parts.count == 1:
            state.order = String(decoding: payload, as: UTF8.self)
            state.subjects = content["identifiers"] as? [[String: String]] ?? []
            state.certificate = ""
            state.checks = state.subjects.map { known.contains($0["value"] ?? "") ? "valid" : "pending" }
            return created(orderDocument(&state), at: "/order/1")
        case "order": return json(orderDocument(&state))
        case "check" where state.checks.indices.contains(number): return json(checkDocument(number, &state))
        case "challenge" where state.checks.indices.contains(number):
            state.checks[number] = unreached.contains(state.subjects[number]["value"] ?? "") ? "invalid" : "valid"
            state.unfinished = delay
            return json(["type": "http-01", "url": Self.address + path, "status": "processing"])
        case "finalize":
            let signingRequest = Data(base64URL: content["csr"] as? String ?? "")
            state.certificate = (try? issuer.certificate(for: Array(signingRequest))) ?? ""
            state.unfinished = delay
            return json(["status": "processing"])
        case "certificate": return Answer(body: Array(state.certificate.utf8))
        default: return Answer(status: 404)
        }
    }

    // MARK: Documents

    private func orderDocument(_ state: inout State) -> [String: Any] {
        var status = Set(state.checks) == ["valid"] ? "ready" : state.checks.contains("invalid") ? "invalid" : "pending"
        if !state.certificate.isEmpty {
            status = state.unfinished > 0 ? "processing" : "valid"
            state.unfinished = max(0, state.unfinished - 1)
        }
        var document: [String: Any] = [
            "status": status, "finalize": Self.address + "/finalize",
            "authorizations": state.checks.indices.map { Self.address + "/check/\($0)" },
        ]
        if status == "valid" { document["certificate"] = Self.address + "/certificate" }
        return document
    }

    private func checkDocument(_ number: Int, _ state: inout State) -> [String: Any] {
        let isFinished = state.unfinished == 0
        state.unfinished = max(0, state.unfinished - 1)
        let status = isFinished ? state.checks[number] : "pending"
        let challenges = ["dns-01", "tls-alpn-01", "http-01"].map { type in
            var challenge: [String: Any] = [
                "type": type, "url": Self.address + "/challenge/\(type)/\(number)", "token": "token-\(number)",
            ]
            if status == "invalid" { challenge["error"] = ["detail": "192.0.2.1: Connection refused"] }
            return challenge
        }
        return ["identifier": state.subjects[number], "status": status, "challenges": challenges]
    }

    private func created(_ document: [String: Any], at path: String) -> Answer {
        Answer(status: 201, fields: ["Location": Self.address + path], body: Self.json(document))
    }

    private func json(_ document: [String: Any]) -> Answer { Answer(body: Self.json(document)) }

    private func problem(_ type: String, _ detail: String) -> Answer {
        Answer(status: 400, body: Self.json(["type": "urn:ietf:params:acme:error:\(type)", "detail": detail]))
    }

    private static func json(_ document: [String: Any]) -> [UInt8] {
        (try? JSONSerialization.data(withJSONObject: document, options: [.sortedKeys, .withoutEscapingSlashes]))
            .map { Array($0) } ?? []
    }

    // MARK: Signatures

    /// The nonce and content of a signed request; nil if the signature is wrong.
    private func open(_ request: ACMERequest, _ state: inout State) -> (String, Data)? {
        guard let body = try? SignedBody(request.body ?? []), body.header["url"] as? String == request.url,
            request.contentType == "application/jose+json"
        else { return nil }
        if let key = body.header["jwk"] as? [String: String] {
            state.acmeAccountKey = try? P256.Signing.PublicKey(jwk: key)
        } else if body.header["kid"] as? String != Self.address + "/account/1" {
            return nil
        }
        guard let key = state.acmeAccountKey, body.isSigned(by: key) else { return nil }
        return (body.header["nonce"] as? String ?? "", body.payload)
    }
}
