import Allowance
import Primitives
import Synchronization
import Transport

/// Limits the small answers that clients can cause: redirects, errors and TLS handshakes. These may use the whole share,
/// so neither one address nor refusals must be able to. A client beyond its limit gets no answer, since a refusal would
/// cost as much.
///
/// Each limit is a leaky bucket, kept as the time at which it will be empty. A full one empties in a month, and
/// all are emptied when the allowance is renewed or changed.
final class AnswerQuotas: Sendable {
    private struct State {
        /// A full table forgets the clients that have taken least.
        var clients = FixedSizeTable<AddressRange, Instant>(size: 4096)
        var refusals = Instant.zero
        var periodNumber: UInt32 = 0
        var most = ByteCount.zero
    }

    private let state = Mutex(State())

    /// The parts of the share that one address, one prefix, and all refusals together may take at once.
    private static let parts = (address: 0.02, prefix: 0.08, refusals: 0.03)
    /// A refusal counts this many times against its client, so that one address cannot use up the part for refusals.
    private static let refusalWeight = 4.0
    /// A smaller share counts as this one, so that an address always gets a few pages.
    private static let smallestShare = ByteCount.megabytes(10)

    /// Counts an answer. Returns false, and counts nothing, if it exceeds a limit.
    /// - Parameter client: nil if a proxy does not name its client.
    func admit(
        _ size: ByteCount, isRefusal: Bool, to client: ClientQuotas.Client?, _ usage: AllowanceSnapshot, at now: Instant
    ) -> Bool {
        let drain = Double(Duration.month.wholeNanoseconds)
        let cost = size.fraction(of: max(usage.limits.most, Self.smallestShare))
        func filled(_ emptyAt: Instant?, by part: Double) -> Instant? {
            let level = Double(max(0, (emptyAt ?? now).nanoseconds - now.nanoseconds)) + part * drain
            return level <= drain ? Instant(nanoseconds: now.nanoseconds + Int64(level)) : nil
        }
        return state.withLock { state in
            if state.periodNumber != usage.periodNumber || state.most != usage.limits.most {
                state = State(periodNumber: usage.periodNumber, most: usage.limits.most)
            }
            guard let refusals = isRefusal ? filled(state.refusals, by: cost / Self.parts.refusals) : state.refusals
            else { return false }
            if let client {
                let cost = isRefusal ? cost * Self.refusalWeight : cost
                guard let address = filled(state.clients[client.address], by: cost / Self.parts.address),
                    let prefix = filled(state.clients[client.prefix], by: cost / Self.parts.prefix)
                else { return false }
                state.clients.set(address, for: client.address, rank: address.nanoseconds)
                state.clients.set(prefix, for: client.prefix, rank: prefix.nanoseconds)
            }
            state.refusals = refusals
            return true
        }
    }
}

extension Connection {
    /// Counts a small answer to this client. Returns false if it must not be sent.
    func admitAnswer(_ size: ByteCount, isRefusal: Bool, to client: IPAddress) -> Bool {
        guard settings.limitsClients else { return true }
        let named = settings.trustedProxies.sitePrefix(of: client, from: peer).map { quotaClient(client, $0) }
        guard named != nil || isRefusal else { return true }
        return shared.answerQuotas.admit(
            size, isRefusal: isRefusal, to: named, services.allowance.usage, at: services.now())
    }
}
