public import Membership
public import Primitives

/// A question about the statements that all members of a network keep: bans and charters.
public enum RulesRequest: Hashable, Sendable {
    /// Carries one digest over all the asker's statements. If the receiver's own digest differs, the receiver answers
    /// with the digest of each of its statements.
    case compare(digest: UInt64)
    /// Sends statements to the receiver, and asks for the statements whose digests are in `wanted`.
    case exchange([NetworkStatement], wanted: [UInt64] = [])

    /// The most statements in a request or an answer. They take up to 200 kB.
    public static let statementLimit = 500
}

/// The answer to a `RulesRequest`.
public enum RulesAnswer: Hashable, Sendable {
    /// Both nodes have the same statements.
    case same
    /// The digests of all statements.
    case held([UInt64])
    case statements([NetworkStatement])

    /// The most digests in an answer. This is about twice the number of statements that a node can keep.
    public static let digestLimit = 10_000
}

extension RulesRequest: PartiallyVerifiable {
    public var statements: [any Statement] {
        if case .exchange(let statements, _) = self { statements.flatMap(\.statements) } else { [] }
    }

    public func keeping(_ holds: (Int) -> Bool) -> RulesRequest {
        guard case .exchange(let statements, let wanted) = self else { return self }
        return .exchange(statements.indices.filter(holds).map { statements[$0] }, wanted: wanted)
    }
}

extension RulesAnswer: PartiallyVerifiable {
    public var statements: [any Statement] {
        if case .statements(let statements) = self { statements.flatMap(\.statements) } else { [] }
    }

    public func keeping(_ holds: (Int) -> Bool) -> RulesAnswer {
        guard case .statements(let statements) = self else { return self }
        return .statements(statements.indices.filter(holds).map { statements[$0] })
    }
}

extension RulesRequest: WireCodable {
    public func encode(into writer: inout WireWriter) {
        switch self {
        case .compare(let digest): writer.write(kind: 1, digest)
        case .exchange(let statements, let wanted):
            writer.write(2 as UInt8)
            writer.write(list: statements)
            writer.write(list: wanted)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        switch try reader.uint8() {
        case 1: self = .compare(digest: try reader.uint64())
        case 2:
            self = .exchange(
                try reader.list(limit: Self.statementLimit, what: "statements about the network"),
                wanted: try reader.list(limit: Self.statementLimit, what: "digests"))
        default: throw .malformed("a question about the network's statements of an unknown kind")
        }
    }
}

extension RulesAnswer: WireCodable {
    public func encode(into writer: inout WireWriter) {
        switch self {
        case .same: writer.write(1 as UInt8)
        case .held(let digests):
            writer.write(2 as UInt8)
            writer.write(list: digests)
        case .statements(let statements):
            writer.write(3 as UInt8)
            writer.write(list: statements)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        switch try reader.uint8() {
        case 1: self = .same
        case 2: self = .held(try reader.list(limit: Self.digestLimit, what: "digests"))
        case 3:
            self = .statements(
                try reader.list(limit: RulesRequest.statementLimit, what: "statements about the network"))
        default: throw .malformed("an answer about the network's statements of an unknown kind")
        }
    }
}
