import Allowance
import Primitives
import Synchronization
import Transport

/// Limits the small answers that clients can cause: redirects, errors and TLS handshakes. These may use the whole share,
/// so neither one address, nor refusals, nor documents must be able to. A client beyond its limit gets no answer, since a refusal would
/// cost as much.
///
/// Each limit is a leaky bucket, kept as the time at which it will be empty. A full one empties in a month, and
/// all are emptied when the allowance is renewed or changed.
final class AnswerQuotas: Sendable {
    /// The hashes of a `Reader`.
    typealias Client = (address: UInt64, prefix: UInt64)

    enum Kind {
        case answer, refusal
        /// To a reader who is blocked or has had its part. These must not use up the refusals that tell others to come back.
        case rejection
    }

    private struct State {
        /// A full table forgets the clients that have taken least.
        var clients = FixedSizeTable<Instant>(size: 4096)
        var common = SideUses()
        var periodNumber: UInt32 = 0
        var most = ByteCount.zero
    }

    private let state = Mutex(State())

    /// The parts of the share that one address and one prefix may take at once. `SideUse` limits all clients together.
    private static let parts = (address: 0.02, prefix: 0.08)
    /// A refusal counts this many times against its client, so that one address cannot use up the part for refusals.
    private static let refusalWeight = 4.0
    /// A smaller share counts as this one, so that an address always gets a few pages.
    private static let smallestShare = ByteCount.megabytes(10)

    /// Counts an answer. Returns false, and counts nothing, if it exceeds a limit.
    /// - Parameter client: nil if a proxy does not name its client.
    func admit(
        _ size: ByteCount, _ kind: Kind, to client: Client?, _ usage: AllowanceSnapshot, at now: Instant
    ) -> Bool {
        let use: SideUse? = kind == .answer ? nil : kind == .refusal ? .refusals : .rejections
        return count(size, weight: kind == .refusal ? Self.refusalWeight : 1, of: use, to: client, usage, at: now)
    }

    /// Counts a torrent file or a Metalink towards the limit of all of them; `admit` has to follow. A client that is
    /// beyond its own limit counts nothing, so that it cannot use up this one.
    func admitDocument(_ size: ByteCount, to client: Client?, _ usage: AllowanceSnapshot, at now: Instant)
        -> Bool
    {
        count(size, weight: 1, of: .documents, to: client, usage, at: now)
    }

    func forget(_ client: Client) {
        state.withLock { for key in [client.address, client.prefix] { $0.clients.set(.zero, for: key, rank: 0) } }
    }

    /// - Parameter weight: how many times the size counts against the client.
    private func count(
        _ size: ByteCount, weight: Double, of use: SideUse?, to client: Client?, _ usage: AllowanceSnapshot,
        at now: Instant
    ) -> Bool {
        let (whole, drain) = (max(usage.limits.most, Self.smallestShare), Double(Duration.month.wholeNanoseconds))
        func filled(_ emptyAt: Instant?, part: Double) -> Instant? {
            let level =
                Double(max(0, (emptyAt ?? now).nanoseconds - now.nanoseconds)) + weight * size.fraction(of: whole)
                / part * drain
            return level <= drain ? Instant(nanoseconds: now.nanoseconds + Int64(level)) : nil
        }
        return state.withLock { state in
            if state.periodNumber != usage.periodNumber || state.most != usage.limits.most {
                state = State(periodNumber: usage.periodNumber, most: usage.limits.most)
            }
            let address = client.flatMap { filled(state.clients[$0.address], part: Self.parts.address) }
            let prefix = client.flatMap { filled(state.clients[$0.prefix], part: Self.parts.prefix) }
            guard client == nil || address != nil && prefix != nil else { return false }
            if let use, !state.common.take(size, for: use, of: whole, atOnce: whole, at: now) { return false }
            guard use != .documents, let client, let address, let prefix else { return true }
            state.clients.set(address, for: client.address, rank: address.nanoseconds)
            state.clients.set(prefix, for: client.prefix, rank: prefix.nanoseconds)
            return true
        }
    }
}
