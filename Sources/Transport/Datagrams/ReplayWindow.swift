/// Remembers which of a sender's last 1,024 datagrams were received (as in RFC 4303, section 3.4.3, and RFC 6479). A
/// sender numbers its datagrams with a counter. At each start, the sender begins a new epoch and resets the counter, so
/// a window covers one epoch. Datagrams may arrive out of order, but none is accepted twice.
struct ReplayWindow {
    /// A counter is always refused if it is at least this far behind the newest one.
    static let size: UInt32 = 1_024

    private var newest: UInt32 = 0
    /// One bit for each counter value. The bit's index is `counter % size`.
    private var seen = [UInt64](repeating: 0, count: Int(size) / 64)

    /// Returns whether the counter is new, and remembers it.
    mutating func accept(_ counter: UInt32) -> Bool {
        if counter > newest {
            clear(after: newest, through: counter)
            newest = counter
        }
        guard newest - counter < Self.size else { return false }
        let (word, bit) = Self.place(of: counter)
        defer { seen[word] |= bit }
        return seen[word] & bit == 0
    }

    private mutating func clear(after newest: UInt32, through counter: UInt32) {
        guard counter - newest < Self.size else {
            for word in seen.indices { seen[word] = 0 }
            return
        }
        for skipped in (newest + 1)...counter {
            let (word, bit) = Self.place(of: skipped)
            seen[word] &= ~bit
        }
    }

    private static func place(of counter: UInt32) -> (word: Int, bit: UInt64) {
        (Int(counter % size / 64), 1 << UInt64(counter % 64))
    }
}

/// Detects replays of the challenge and response datagrams from one sender. Keeps a window for each of the sender's
/// latest epochs; a sender begins a new epoch at each start. A replay from an epoch that has no window is accepted
/// once, but its only effect is another response.
struct EpochReplayWindows {
    /// How many epochs are remembered. An attacker can replay datagrams from before this node's last start, and each
    /// old epoch then occupies one of the windows. There is room for the current epoch and three old ones.
    static let epochLimit = 4

    private var epochs: [(epoch: UInt64, window: ReplayWindow)] = []

    /// Whether the datagram is new. To be called for authentic datagrams only: a forged one must not move the window.
    mutating func accept(epoch: UInt64, counter: UInt32) -> Bool {
        guard let index = epochs.firstIndex(where: { $0.epoch == epoch }) else {
            var window = ReplayWindow()
            _ = window.accept(counter)
            epochs.insert((epoch, window), at: 0)
            if epochs.count > Self.epochLimit { epochs.removeLast() }
            return true
        }
        guard epochs[index].window.accept(counter) else { return false }
        // Moves the active epoch to the front, so that unused epochs are removed first.
        if index > 0 { epochs.insert(epochs.remove(at: index), at: 0) }
        return true
    }
}
