public import Primitives

/// A statement about the network. All members keep it and pass it on.
public enum NetworkStatement: Hashable, Sendable {
    case ban(Ban)
    case charter(Charter)
    case revocation(KeyRevocation)

    /// Identifies a statement. A newer statement replaces an older one with the same key.
    public struct Key: Hashable, Comparable, Sendable {
        /// The node that the statement is about: the banned node for a ban, the successor for a revocation, and the
        /// founder for a charter. The founder cannot be banned, so no ban has the key of a charter.
        public let subject: NodeID
        public let issuer: NodeID

        public init(subject: NodeID, issuer: NodeID) {
            self.subject = subject
            self.issuer = issuer
        }

        public static func < (left: Self, right: Self) -> Bool {
            (left.subject, left.issuer) < (right.subject, right.issuer)
        }
    }

    public var key: Key {
        switch self {
        case .ban(let ban): Key(subject: ban.subject, issuer: ban.issuer)
        case .charter(let charter): Key(subject: charter.network, issuer: charter.issuer)
        case .revocation(let revocation): Key(subject: revocation.successor, issuer: revocation.node)
        }
    }

    /// A hash of the signature, with which two nodes find out whether they have the same statements.
    public var digest: UInt64 {
        SeededGenerator.mix(signature.first.words.0 ^ SeededGenerator.mix(signature.second.words.0))
    }
}

extension NetworkStatement {
    var ban: Ban? { if case .ban(let ban) = self { ban } else { nil } }
    var charter: Charter? { if case .charter(let charter) = self { charter } else { nil } }
    var revocation: KeyRevocation? { if case .revocation(let revocation) = self { revocation } else { nil } }

    var network: NodeID {
        switch self {
        case .ban(let ban): ban.network
        case .charter(let charter): charter.network
        case .revocation(let revocation): revocation.network
        }
    }

    var version: UInt64 {
        switch self {
        case .ban(let ban): ban.sequence
        case .charter(let charter): charter.version
        // The highest version, so that no ban with the same `key` can replace a revocation.
        case .revocation: .max
        }
    }

    private var signature: Signature {
        switch self {
        case .ban(let ban): ban.signature
        case .charter(let charter): charter.signature
        case .revocation(let revocation): revocation.signature
        }
    }

    /// Whether this statement replaces the other one, which has the same key. A node that lost its data may use the
    /// same version number twice. All members then compare the signatures, and so keep the same statement.
    func isNewer(than other: NetworkStatement) -> Bool {
        guard version == other.version else { return version > other.version }
        let (left, right) = (signature, other.signature)
        return (left.first, left.second) > (right.first, right.second)
    }
}

extension NetworkStatement: StatementContainer {
    public var statements: [any Statement] {
        switch self {
        case .ban(let ban): [ban]
        case .charter(let charter): [charter]
        case .revocation(let revocation): [revocation]
        }
    }
}

extension NetworkStatement: WireCodable {
    public func encode(into writer: inout WireWriter) {
        switch self {
        case .ban(let ban): writer.write(kind: 1, ban)
        case .charter(let charter): writer.write(kind: 2, charter)
        case .revocation(let revocation): writer.write(kind: 3, revocation)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        switch try reader.uint8() {
        case 1: self = .ban(try reader.value())
        case 2: self = .charter(try reader.value())
        case 3: self = .revocation(try reader.value())
        default: throw .malformed("a statement about the network of an unknown kind")
        }
    }
}
