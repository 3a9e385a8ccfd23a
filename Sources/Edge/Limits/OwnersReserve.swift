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
    private let addresses: Mutex<[UInt64]>
    private let save: @Sendable ([UInt64]) -> Void
    /// The handshakes with unknown addresses: the earliest time of the next, the pause after that, and what was left
    /// before the last.
    private let trials = Mutex((next: Instant.zero, pause: Duration.zero, left: ByteCount.zero))

    /// - Parameter save: gets the addresses when there is a new one, to keep them for the next start.
    public init(addresses: [UInt64] = [], save: @escaping @Sendable ([UInt64]) -> Void = { _ in }) {
        self.addresses = Mutex(addresses)
        self.save = save
    }

    func noteOwner(at address: UInt64) {
        addresses.withLock { known in
            let isNew = !known.contains(address)
            known = known.filter { $0 != address }.suffix(Self.addressLimit - 1) + [address]
            if isNew { save(known) }
        }
    }

    /// Whether a handshake that `admits` refuses is made all the same, since the owner's cookie may follow it. The pause
    /// between these doubles, so that a crowd takes only a few. The last quarter stays for the known addresses.
    func admitsTrial(_ size: ByteCount, _ usage: AllowanceSnapshot, at now: Instant) -> Bool {
        let (left, kept) = (usage.remaining(for: .answers), Self.kept(usage))
        guard (kept / 4..<kept).contains(left - size) else { return false }
        return trials.withLock { trials in
            // The limit has been renewed or raised.
            if left > trials.left { (trials.next, trials.pause) = (now, .seconds(1)) }
            guard now >= trials.next else { return false }
            trials = (now + trials.pause, min(trials.pause * 2, .month), left)
            return true
        }
    }

    private static func kept(_ usage: AllowanceSnapshot) -> ByteCount { min(size, usage.limits.most / part) }

    /// Whether an answer may be sent. Nothing is kept until an owner has come.
    /// - Parameter address: nil for a client that must not pass for the owner.
    func admits(_ size: ByteCount, to address: @autoclosure () -> UInt64?, _ usage: AllowanceSnapshot) -> Bool {
        guard usage.remaining(for: .answers) - size < Self.kept(usage) else { return true }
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
