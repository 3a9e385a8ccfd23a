public import Primitives

/// The purpose for which bytes are sent. Each class has its own part of the allowance, so that none can starve another.
public enum TrafficClass: UInt8, CaseIterable, Sendable, Hashable {
    /// File bytes to clients. If this node resets a connection instead of answering, the packets that it has sent count
    /// here too (`StrangerBudget`).
    case serving
    /// File bytes to other nodes that become holders.
    case replication
    /// Datagrams and HTTP requests between nodes.
    case overlay
    /// Redirects, errors and other small answers to clients, and refusals sent to nodes that are not members.
    case answers
}

/// A number of bytes for each traffic class.
public struct ClassTotals: Hashable, Sendable {
    public var serving: ByteCount
    public var replication: ByteCount
    public var overlay: ByteCount
    public var answers: ByteCount

    public static let zero = ClassTotals()

    public init(
        serving: ByteCount = .zero, replication: ByteCount = .zero, overlay: ByteCount = .zero,
        answers: ByteCount = .zero
    ) {
        self.serving = serving
        self.replication = replication
        self.overlay = overlay
        self.answers = answers
    }

    public subscript(_ kind: TrafficClass) -> ByteCount {
        get {
            switch kind {
            case .serving: serving
            case .replication: replication
            case .overlay: overlay
            case .answers: answers
            }
        }
        set {
            switch kind {
            case .serving: serving = newValue
            case .replication: replication = newValue
            case .overlay: overlay = newValue
            case .answers: answers = newValue
            }
        }
    }

    public var sum: ByteCount { serving + replication + overlay + answers }

    public static func + (left: Self, right: Self) -> Self { left.combined(with: right, by: +) }
    public static func - (left: Self, right: Self) -> Self { left.combined(with: right, by: -) }

    /// For each class, the larger of the two numbers.
    public func max(_ other: Self) -> Self { combined(with: other, by: Swift.max) }

    private func combined(with other: Self, by combine: (ByteCount, ByteCount) -> ByteCount) -> Self {
        ClassTotals(
            serving: combine(serving, other.serving), replication: combine(replication, other.replication),
            overlay: combine(overlay, other.overlay), answers: combine(answers, other.answers))
    }
}
