import Primitives
import Synchronization

/// How much this node has sent for an account's files in a period of the allowance.
struct AccountUsage: StoredRecord {
    static let kind = "account-usage"

    var account: String
    var periodStarts: WallTime
    var sent: ByteCount

    var key: String { account }
}

/// Keeps each account within its part of the allowance. A response counts in full when it begins, and the bytes that it
/// has not sent are given back at its end.
final class AccountAllowances: Sendable {
    private struct State {
        var periodStarts: WallTime?
        var sent: [String: ByteCount] = [:]
    }

    private let state: Mutex<State>

    init(_ saved: some Collection<AccountUsage>) {
        let latest = saved.map(\.periodStarts).max()
        let sent = saved.filter { $0.periodStarts == latest }.map { ($0.account, $0.sent) }
        state = Mutex(State(periodStarts: latest, sent: Dictionary(sent) { first, _ in first }))
    }

    func sent(by account: String) -> ByteCount { state.withLock { $0.sent[account] ?? .zero } }

    /// Counts bytes, unless the account would then be above its limit.
    func take(_ size: ByteCount, for account: String, limit: ByteCount?) -> Bool {
        state.withLock { state in
            let sent = (state.sent[account] ?? .zero) + size
            guard sent <= limit ?? .max else { return false }
            state.sent[account] = sent
            return true
        }
    }

    func giveBack(_ size: ByteCount, to account: String) {
        state.withLock { $0.sent[account] = max(.zero, ($0.sent[account] ?? .zero) - size) }
    }

    /// The usage to save. If a new period has begun, all accounts start again at zero.
    func usage(inPeriodFrom starts: WallTime) -> [AccountUsage] {
        state.withLock { state in
            if let earlier = state.periodStarts, earlier != starts { state.sent = state.sent.mapValues { _ in .zero } }
            state.periodStarts = starts
            return state.sent.map { AccountUsage(account: $0.key, periodStarts: starts, sent: $0.value) }
        }
    }
}
