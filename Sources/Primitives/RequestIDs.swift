/// Identifies a request from this node to another, until it is answered or has failed.
public struct CallID: Hashable, Sendable {
    public let number: UInt64

    public init(_ number: UInt64) {
        self.number = number
    }
}

/// Identifies a request from another node to this one, until it is answered.
public struct IncomingRequestID: Hashable, Sendable {
    public let number: UInt64

    public init(_ number: UInt64) {
        self.number = number
    }
}
