public import Primitives
import Synchronization

/// How much this node has sent for an account's files in a period of the allowance.
public struct AccountUsage: StoredRecord {
    public static let kind = "account-usage"

    public var account: String
    public var periodStarts: WallTime
    public var sent: ByteCount
    /// The part of `sent` that was paid at uploads, for copies that no member has fetched yet.
    var prepaid: ByteCount?

    public var key: String { account }

}

/// Keeps each account within its part of the allowance. A response counts in full when it begins, and the bytes that it
/// has not sent are given back at its end.
public final class AccountAllowances: Sendable {
    private struct Reader: Hashable {
        let account: String
        let household: AddressRange
    }

    private struct State {
        var periodStarts: WallTime?
        var sent: [String: ByteCount] = [:]
        var prepaid: [String: ByteCount] = [:]
        /// Only for accounts with a limit.
        var sentToReaders = HeaviestEntries<Reader, ByteCount>(limit: 20_000)

        func admits(_ size: ByteCount, of length: ByteCount, to reader: Reader, limit: ByteCount?) -> Bool {
            guard let limit else { return true }
            // A player asks for the rest of a file again and again, and reads only a part each time.
            let before = sentToReaders.values[reader] ?? .zero
            return (sent[reader.account] ?? .zero) + size <= limit && (before + size <= limit / 4 || before < length)
        }
    }

    private let state: Mutex<State>

    init(_ saved: some Collection<AccountUsage>) {
        var state = State(periodStarts: saved.map(\.periodStarts).max())
        for usage in saved where usage.periodStarts == state.periodStarts {
            (state.sent[usage.account], state.prepaid[usage.account]) = (usage.sent, usage.prepaid)
        }
        self.state = Mutex(state)
    }

    public func sent(by account: String) -> ByteCount { state.withLock { $0.sent[account] ?? .zero } }

    /// Counts bytes, unless the account would then be above its limit.
    public func take(_ size: ByteCount, for account: String, limit: ByteCount?) -> Bool {
        state.withLock { state in
            let sent = (state.sent[account] ?? .zero) + size
            guard sent <= limit ?? .max else { return false }
            state.sent[account] = sent
            return true
        }
    }

    /// Like `take`, for a reader. One household gets a quarter of the limit, or one whole download if that is more.
    /// - Parameter length: the length of the file or page.
    public func take(
        _ size: ByteCount, of length: ByteCount, for account: String, limit: ByteCount?, by household: AddressRange
    ) -> Bool {
        state.withLock { state in
            let reader = Reader(account: account, household: household)
            guard state.admits(size, of: length, to: reader, limit: limit) else { return false }
            state.sent[account, default: .zero] += size
            guard limit != nil else { return true }
            state.sentToReaders.change(reader, new: .zero) { $0 += size }
            return true
        }
    }

    /// What `take` would return.
    public func admits(
        _ size: ByteCount, of length: ByteCount, for account: String, limit: ByteCount?, by household: AddressRange
    ) -> Bool {
        state.withLock { $0.admits(size, of: length, to: Reader(account: account, household: household), limit: limit) }
    }

    /// Sets bytes that were taken already aside for copies.
    func prepay(_ size: ByteCount, for account: String) {
        state.withLock { $0.prepaid[account, default: .zero] += size }
    }

    /// Like `take`, for a member that makes a copy. Prepaid bytes are used first.
    /// - Returns: a closure to call with the number of bytes that were sent; nil if the account cannot pay.
    func takeCopy(_ size: ByteCount, for account: String, limit: ByteCount?) -> (@Sendable (Int64) -> Void)? {
        let prepaid = state.withLock { state in
            let part = min(size, state.prepaid[account] ?? .zero)
            state.prepaid[account]? -= part
            return part
        }
        guard prepaid == size || take(size - prepaid, for: account, limit: limit) else {
            prepay(prepaid, for: account)
            return nil
        }
        return { sent in
            self.giveBack(size - max(prepaid, ByteCount(sent)), to: account)
            self.prepay(max(.zero, prepaid - ByteCount(sent)), for: account)
        }
    }

    public func giveBack(_ size: ByteCount, to account: String, by household: AddressRange? = nil) {
        state.withLock { state in
            state.sent[account] = max(.zero, (state.sent[account] ?? .zero) - size)
            guard let reader = household.map({ Reader(account: account, household: $0) }),
                state.sentToReaders.values[reader] != nil
            else { return }
            state.sentToReaders.change(reader, new: .zero) { $0 = max(.zero, $0 - size) }
        }
    }

    /// The usage to save. If a new period has begun, all accounts start again at zero.
    public func usage(inPeriodFrom starts: WallTime) -> [AccountUsage] {
        state.withLock { state in
            if let earlier = state.periodStarts, earlier != starts {
                state = State(sent: state.sent.mapValues { _ in .zero })
            }
            state.periodStarts = starts
            return state.sent.map {
                AccountUsage(account: $0.key, periodStarts: starts, sent: $0.value, prepaid: state.prepaid[$0.key])
            }
        }
    }
}
