public import Allowance
public import Primitives
import Synchronization

/// Keeps the last bytes for answers for an owner who uses the website from elsewhere, so that readers cannot use up the
/// page on which a limit is raised. A handshake comes before any cookie, so owners are known by their addresses.
public final class OwnersReserve: Sendable {
    /// Enough to sign in, and for about ten pages with their handshakes.
    public static let size = ByteCount.kibibytes(200)
    /// Of a small share or daily limit, only one in this many bytes is kept.
    private static let part: Int64 = 50
    private static let addressLimit = 8

    /// The hashes of `Reader.address`, the latest last.
    private let addresses = Mutex<[UInt64]>([])

    func noteOwner(at address: UInt64) {
        addresses.withLock { $0 = $0.filter { $0 != address }.suffix(Self.addressLimit - 1) + [address] }
    }

    /// Whether an answer may be sent. Nothing is kept until an owner has come.
    /// - Parameter address: nil for a client that must not pass for the owner.
    func admits(_ size: ByteCount, to address: @autoclosure () -> UInt64?, _ usage: AllowanceSnapshot) -> Bool {
        guard usage.remaining(for: .answers) - size < min(Self.size, usage.limits.most / Self.part) else { return true }
        let owners = addresses.withLock(\.self)
        return owners.isEmpty || address().map(owners.contains) == true
    }

    /// What limits leave for answers once downloads and copies have taken all that they may.
    /// - Parameter usage: the bytes that are spent and reserved; its own limits do not count.
    public static func room(under limits: AllowanceLimits, after usage: AllowanceSnapshot) -> ByteCount {
        func room(_ limits: AllowanceLimits, beside spent: ClassTotals) -> ByteCount {
            var used = spent + usage.reserved
            for kind in [TrafficClass.serving, .replication] {
                used[kind] += limits.roomInPeriod(for: kind, beside: used)
            }
            return limits.roomInPeriod(for: .answers, beside: used)
        }
        let today = limits.daily.map { room(AllowanceLimits(share: $0), beside: usage.today ?? usage.spent) }
        return min(room(limits, beside: usage.spent), today ?? .max)
    }
}
