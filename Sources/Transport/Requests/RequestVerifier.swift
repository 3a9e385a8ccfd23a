internal import Crypto
internal import Foundation
internal import Membership
public import Primitives
internal import RawStructuredFieldValues
internal import Synchronization

/// Verifies incoming requests. A valid request was signed by its claimed signer, recently and for this node, and is not
/// a replay.
public final class RequestVerifier: Sendable {
    /// The nodes whose requests are accepted.
    public enum Signers: Hashable, Sendable {
        case members
        /// Also this node's supporters, and the publishers that it supports.
        case partners
        /// Also accepts nodes that are not known to belong to this network. Their nonces are kept in a small, separate
        /// store, so that they cannot fill the store for the members' nonces.
        case anyone
    }

    private let own: NodeID
    private let statementVerifier: StatementVerifier
    /// This node's current run, which began with its last start. Each run has a random name. If a request lacks the
    /// name while it is required, the node refuses the request and sends the name in the response.
    public let run: RunID?
    private let isPartner: @Sendable (NodeID) -> Bool
    private let members = Mutex(NonceMemory.members)
    private let strangers = Mutex(NonceMemory.strangers)
    private let failures = Mutex(InvalidSignatureLimiter())

    /// - Parameter run: nil if requests need not name a run.
    public init(
        own: NodeID, statementVerifier: StatementVerifier, run: RunID? = nil,
        isPartner: @escaping @Sendable (NodeID) -> Bool = { _ in false }
    ) {
        self.isPartner = isPartner
        self.own = own
        self.statementVerifier = statementVerifier
        self.run = run
    }

    /// Verifies the signature of a head and returns its signer. Before you use a body, check it with
    /// `SignedRequest.covers`.
    /// - Parameters:
    ///   - acceptsBanned: whether the request is accepted even if its signer is banned.
    ///   - prefix: the address prefix that the request comes from; nil if it is not known. Invalid signatures count
    ///     towards the limit of this prefix.
    public func verify(
        _ head: RequestHead, from signers: Signers, acceptsBanned: Bool = false, in prefix: AddressRange? = nil,
        at now: WallTime
    ) throws(RequestRefusal) -> SignedRequest {
        let claim = try Claim(head)
        let anyReceiver = signers == .anyone && claim.receiver == RequestSignatureFormat.anyReceiver
        guard anyReceiver || claim.receiver == own.description else { throw .anotherReceiver }
        let age = now - claim.created
        guard age <= RequestSignatureFormat.window, age >= .zero - RequestSignatureFormat.window else {
            throw .outsideWindow
        }
        let isMember = statementVerifier.isAdmitted(claim.signer) || signers != .members && isPartner(claim.signer)
        guard isMember || signers == .anyone else { throw .stranger }
        // Checking a signature is the most expensive step, so the nonce is checked first.
        try withNonces(isMember) { nonces throws(RequestRefusal) in
            try nonces.check(claim.nonce, of: claim.signer, created: claim.created)
        }
        if let prefix {
            try failures.withLock { failures throws(RequestRefusal) in try failures.check(prefix, at: now) }
        }
        guard claim.signature.isValid(for: claim.base.bytes, by: claim.signer) else {
            if let prefix { failures.withLock { $0.note(prefix, at: now) } }
            throw .badSignature
        }
        try withNonces(isMember) { nonces throws(RequestRefusal) in
            try nonces.accept(claim.nonce, of: claim.signer, created: claim.created, at: now)
        }
        // These checks follow the check of the signature, because their errors describe the signer, and a forged
        // request can name any signer.
        guard claim.signer != own else { throw .itself }
        if !acceptsBanned, let ban = statementVerifier.ban(of: claim.signer) {
            let issuer = statementVerifier.card(of: ban.issuer)?.name ?? ""
            throw .banned(by: ban.issuer, name: issuer, reason: ban.reason)
        }
        guard isForThisRun(claim, at: now) else { throw .anotherRun(byMember: isMember) }
        return SignedRequest(signer: claim.signer, digest: claim.digest)
    }

    private func withNonces(
        _ isMember: Bool, _ body: (inout NonceMemory) throws(RequestRefusal) -> Void
    ) throws(RequestRefusal) {
        if isMember {
            try members.withLock { nonces throws(RequestRefusal) in try body(&nonces) }
        } else {
            try strangers.withLock { nonces throws(RequestRefusal) in try body(&nonces) }
        }
    }

    private func isForThisRun(_ claim: Claim, at now: WallTime) -> Bool {
        guard let run else { return true }
        return claim.run == run.name || claim.run == nil && !run.isRequired(at: now)
    }
}

/// A request head with a valid signature.
public struct SignedRequest: Hashable, Sendable {
    public let signer: NodeID
    /// The SHA-256 of the body; nil if the request was signed without one.
    public let digest: Bytes32?

    /// Whether this is the body that was signed. An empty body needs no digest.
    public func covers(_ body: [UInt8]) -> Bool {
        guard let digest else { return body.isEmpty }
        return Bytes32(exactly: SHA256.hash(data: body)) == digest
    }
}

/// The content of a request's signature fields, before it is verified.
private struct Claim {
    let signer: NodeID
    let receiver: String
    let run: String?
    let created: WallTime
    let nonce: [UInt8]
    let digest: Bytes32?
    let signature: Signature
    let base: SignatureBase

    /// The longest field that is parsed, in bytes. The fields that nodes send are shorter.
    private static let fieldLimit = 1_024

    init(_ head: RequestHead) throws(RequestRefusal) {
        guard let inputText = head.fields.value(of: "signature-input"),
            let signatureText = head.fields.value(of: "signature")
        else { throw .unsigned }
        guard let input = Self.list(inputText),
            let signature = Self.data(signatureText, key: RequestSignatureFormat.label)
        else { throw .malformed }
        let digestText = head.fields.values(of: RequestSignatureFormat.digestField)
        let runText = head.fields.values(of: RequestSignatureFormat.runField)
        let parameters = input.rfc9651Parameters
        guard digestText.count <= 1, runText.count <= 1,
            SignatureBase.components(of: input)
                == RequestSignatureFormat.components(
                    hasDigest: !digestText.isEmpty, hasRun: !runText.isEmpty),
            parameters.count == 4,
            case .integer(let created)? = parameters["created"], (0...253_402_300_799).contains(created),
            case .string(let nonceText)? = parameters["nonce"], let nonce = Data(base64Encoded: nonceText),
            nonce.count == RequestSignatureFormat.nonceLength,
            case .string(let keyText)? = parameters["keyid"], let signer = NodeID(keyText),
            case .string(RequestSignatureFormat.algorithm)? = parameters["alg"],
            let receiver = head.fields.value(of: RequestSignatureFormat.receiverField),
            let signature = Signature(signature),
            let base = SignatureBase(head, covering: input)
        else { throw .malformed }
        if let text = digestText.first {
            guard let digest = Self.data(text, key: "sha-256").flatMap({ Bytes32($0) }) else { throw .malformed }
            self.digest = digest
        } else {
            digest = nil
        }
        self.signer = signer
        self.receiver = receiver
        run = runText.first
        self.created = WallTime(milliseconds: created * 1000)
        self.nonce = Array(nonce)
        self.signature = signature
        self.base = base
    }

    private static func list(_ text: String) -> InnerList? {
        guard case .innerList(let list)? = dictionary(text)?[RequestSignatureFormat.label] else { return nil }
        return list
    }

    private static func data(_ text: String, key: String) -> Data? {
        guard case .item(let item)? = dictionary(text)?[key],
            case .undecodedByteSequence(let encoded) = item.rfc9651BareItem
        else { return nil }
        // Accepts only one encoding of each value: the unused bits of the last character must be zero.
        return Data(base64Encoded: encoded).flatMap { $0.base64EncodedString() == encoded ? $0 : nil }
    }

    private static func dictionary(_ text: String) -> OrderedMap<String, ItemOrInnerList>? {
        guard text.utf8.count <= fieldLimit else { return nil }
        var parser = StructuredFieldValueParser(Array(text.utf8))
        return try? parser.parseDictionaryFieldValue()
    }
}
