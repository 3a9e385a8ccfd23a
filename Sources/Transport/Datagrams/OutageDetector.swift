internal import Glibc
public import Primitives

/// Why no datagrams can be sent.
public enum DatagramOutage: Sendable {
    /// The socket at this address was closed and cannot be bound again.
    case unbound(Endpoint, any Error)
    /// The system refuses all datagrams from the socket at this address, with this error number.
    case unsendable(Int32, from: Endpoint)
}

/// Decides whether this machine has an outage, or only single members are unreachable. This machine has an outage only
/// if no datagram at all could be sent for a while.
struct OutageDetector {
    /// An outage begins when every attempt to send has failed for this long, with at least `least` failures. The time
    /// is a guess. An operator wants to know soon, but a cable that is unplugged for a moment is not an outage.
    static let patience = Duration.seconds(5)
    static let least = 3

    enum Verdict: Equatable {
        case unchanged
        case failing(Int32)
        case over
    }

    private var since: Instant?
    private var count = 0
    private var isOutage = false
    /// Whether the last datagram that could be sent went to an IPv6 address. Only errors in the same address family
    /// count as failures.
    private var wasIPv6: Bool?

    /// - Parameter error: the system's error number; nil if the datagram was sent.
    mutating func note(_ error: Int32?, isIPv6: Bool, at now: Instant) -> Verdict {
        guard let error else {
            defer { self = OutageDetector(wasIPv6: isIPv6) }
            return isOutage ? .over : .unchanged
        }
        // Ignores temporary errors, and errors that affect only one datagram or receiver. Also ignores errors of the
        // other address family, which this machine might lack.
        guard ![EMSGSIZE, EAGAIN, ENOBUFS, ENOMEM, EACCES].contains(error), wasIPv6 ?? isIPv6 == isIPv6 else {
            return .unchanged
        }
        let since = since ?? now
        self.since = since
        count += 1
        guard count >= Self.least, now - since >= Self.patience else { return .unchanged }
        isOutage = true
        return .failing(error)
    }

    init() {}

    private init(wasIPv6: Bool) { self.wasIPv6 = wasIPv6 }
}
