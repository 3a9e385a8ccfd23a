import Synchronization

/// Limits how many operations run at the same time, in total and for each party (an address prefix or a node). Each
/// operation takes a slot, which is given back later.
final class ConcurrencyLimiter<Party: Hashable & Sendable>: Sendable {
    private struct State {
        var taken = 0
        /// Contains only parties with a slot, so it has at most as many entries as there are slots.
        var byParty: [Party: Int] = [:]
    }

    enum Answer { case taken, full, partyFull }

    private let limit: Int
    private let partyLimit: Int
    private let state = Mutex(State())

    init(_ limit: Int, each partyLimit: Int) {
        self.limit = limit
        self.partyLimit = partyLimit
    }

    /// `party` is nil if a trusted proxy does not send its client's address. In this case, only the limit for all
    /// operations applies.
    func take(for party: Party?) -> Answer {
        state.withLock { state in
            guard state.taken < limit else { return .full }
            if let party {
                let own = state.byParty[party] ?? 0
                guard own < partyLimit else { return .partyFull }
                state.byParty[party] = own + 1
            }
            state.taken += 1
            return .taken
        }
    }

    /// Takes a slot beyond the limits, because another slot is about to be given back, or has just been.
    func takeBeyond(for party: Party?) {
        state.withLock { state in
            if let party { state.byParty[party, default: 0] += 1 }
            state.taken += 1
        }
    }

    func giveBack(for party: Party?) {
        state.withLock { state in
            state.taken -= 1
            guard let party, let own = state.byParty[party] else { return }
            state.byParty[party] = own > 1 ? own - 1 : nil
        }
    }
}
