internal import Crypto
internal import Foundation
public import Primitives
internal import RawStructuredFieldValues

/// The names and limits that signer and verifier share.
enum RequestSignatureFormat {
    /// The label that distinguishes this signature from those that proxies may add.
    static let label = "potluck"
    static let algorithm = "ed25519"
    static let receiverField = "potluck-receiver"
    static let digestField = "content-digest"
    /// The field with the random name that the receiver chose when it started (`RunID`). It proves that the request
    /// was signed after that start.
    static let runField = "potluck-run"
    /// The text that replaces the receiver's NodeID if a newcomer knows only the receiver's address.
    static let anyReceiver = "any"
    static let nonceLength = 16
    /// How far the signer's clock may differ from the verifier's, in either direction.
    static let window: Duration = .seconds(60)

    /// The components that the signature must cover. No other components are allowed, so that each request has only one
    /// valid form.
    static func components(hasDigest: Bool, hasRun: Bool) -> [String] {
        ["@method", "@path", "@query"] + (hasDigest ? [digestField] : []) + [receiverField] + (hasRun ? [runField] : [])
    }

    /// The digest of a body (RFC 9530).
    static func contentDigest(of body: [UInt8]) -> String {
        "sha-256=:\(Data(SHA256.hash(data: body)).base64EncodedString()):"
    }
}

/// Signs this node's HTTP requests to others (RFC 9421 with Ed25519). The signature covers the method, the path, the
/// query, the body's digest, the time, a nonce and the receiver. So no request can be used twice or at another node.
public struct RequestSigner: Sendable {
    private let identity: Identity

    public init(identity: Identity) {
        self.identity = identity
    }

    /// Returns the fields to add to the request.
    /// - Parameters:
    ///   - target: the path and query exactly as on the request line.
    ///   - receiver: nil only to join an open network by address. The request is then valid at any node.
    ///   - run: the random name that the receiver chose at its last start (`RunID`), if this node knows that name.
    public func fields(
        method: String, target: String, body: [UInt8]?, receiver: NodeID?, run: String? = nil, at now: WallTime
    ) -> [HeaderField] {
        let values = [
            (RequestSignatureFormat.digestField, body.map(RequestSignatureFormat.contentDigest)),
            (RequestSignatureFormat.receiverField, receiver?.description ?? RequestSignatureFormat.anyReceiver),
            (RequestSignatureFormat.runField, run),
        ]
        let fields = values.compactMap { name, value in value.map { HeaderField(name: name, value: $0) } }
        let head = RequestHead(method: method, target: target, fields: fields)
        let nonce = Data((0..<RequestSignatureFormat.nonceLength).map { _ in UInt8.random(in: .min ... .max) })
        let input = InnerList(
            bareInnerList: Self.list(RequestSignatureFormat.components(hasDigest: body != nil, hasRun: run != nil)),
            parameters: [
                "created": .integer(now.milliseconds / 1000),
                "nonce": .string(nonce.base64EncodedString()),
                "keyid": .string(identity.nodeID.description),
                "alg": .string(RequestSignatureFormat.algorithm),
            ] as OrderedMap<String, RFC9651BareItem>)
        guard let base = SignatureBase(head, covering: input) else {
            preconditionFailure("the head contains all covered components")
        }
        let signature = Data(identity.sign(bytes: base.bytes).array).base64EncodedString()
        return fields + [
            HeaderField(name: "signature-input", value: "\(RequestSignatureFormat.label)=\(base.parameters)"),
            HeaderField(name: "signature", value: "\(RequestSignatureFormat.label)=:\(signature):"),
        ]
    }

    private static func list(_ names: [String]) -> BareInnerList {
        var list = BareInnerList()
        for name in names {
            list.append(Item(bareItem: RFC9651BareItem.string(name), parameters: OrderedMap<String, RFC9651BareItem>()))
        }
        return list
    }
}
