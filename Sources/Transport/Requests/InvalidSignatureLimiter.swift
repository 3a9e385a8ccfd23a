internal import Primitives

/// Counts the invalid signatures from each address prefix in the current minute. Anybody can send a request in a
/// member's name with an invalid signature, and checking the signature takes processor time. So the number of such
/// requests from each prefix is limited.
///
/// Prefixes share counters (a count-min sketch). So while a thousand prefixes are over the limit, about 0.2 % of all
/// other prefixes are refused too, although they did nothing wrong.
struct InvalidSignatureLimiter {
    /// The most invalid signatures that one prefix may send in a minute: on average one a second. Honest nodes send
    /// none. Checking a signature takes about 0.1 ms, so one prefix can use 0.01 % of a core.
    static let limit: UInt8 = 60
    static let columns = 4096

    private var minute = Int64.min
    private var counts = CountMinSketch<AddressRange, UInt8>(columns: columns)

    /// Throws if the prefix has reached its limit for this minute.
    mutating func check(_ prefix: AddressRange, at now: WallTime) throws(RequestRefusal) {
        begin(now)
        guard counts[prefix] < Self.limit else { throw .tooManyBad(pause: now.restOfMinute) }
    }

    mutating func note(_ prefix: AddressRange, at now: WallTime) {
        begin(now)
        counts.add(1, for: prefix)
    }

    private mutating func begin(_ now: WallTime) {
        guard minute != now.minute else { return }
        self = InvalidSignatureLimiter()
        minute = now.minute
    }
}

// Requests are counted by the minute.
extension WallTime {
    var minute: Int64 { milliseconds / 60_000 }

    /// The time until the next minute begins.
    var restOfMinute: Duration { .milliseconds(60_000 - milliseconds % 60_000) }
}
