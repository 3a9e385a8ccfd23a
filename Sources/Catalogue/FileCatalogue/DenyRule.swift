public import Primitives

/// A file or publisher that this node's operator refuses to hold or serve.
public enum DenyRule: Hashable, Sendable {
    case file(FileID)
    /// All files of this publisher, except those that another node posts too.
    case publisher(NodeID)
}

/// Why the operator denies a file or publisher.
public enum DenialReason: Hashable, Sendable {
    /// The operator does not want to hold or serve it.
    case unwanted
    /// The operator is forbidden to serve it, for example by a court. Clients are told that the reason is a legal one.
    /// With this reason, even a file that was posted here is not served.
    case legal
}

extension DenyRule: Comparable {
    /// Sorts denied files before denied publishers.
    public static func < (left: Self, right: Self) -> Bool {
        switch (left, right) {
        case (.file(let one), .file(let other)): one < other
        case (.publisher(let one), .publisher(let other)): one < other
        case (.file, .publisher): true
        case (.publisher, .file): false
        }
    }
}
