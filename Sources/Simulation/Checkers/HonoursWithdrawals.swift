internal import Catalogue
internal import Primitives

/// Checks that a withdrawn file does not come back. A node that knows of the withdrawal neither serves the file nor
/// tells clients that the file is offered. In a crash, a node may forget withdrawals that were not durable yet.
struct HonoursWithdrawals {
    /// A file as one publisher posted it. Other publishers may have posted the same file.
    private struct PublishedFile: Hashable {
        let file: FileID
        let publisher: NodeID
    }

    private struct KnownWithdrawal {
        /// The publisher's postings up to this sequence number are withdrawn.
        var sequence: UInt64
        /// Postings up to this sequence number must stay withdrawn even after a crash. The number is set as soon as the
        /// node's disk has no pending writes. So if a node never writes the withdrawal, the check fails after a crash.
        var durable: UInt64?
    }

    /// The withdrawals that each node knows.
    private var heard: [Int: [PublishedFile: KnownWithdrawal]] = [:]
    /// Withdrawals that are not yet durable, by node.
    private var pending: [Int: [PublishedFile]] = [:]

    /// Records that the node has heard of a withdrawal. Call this after the node has performed its actions, except the
    /// actions that wait for its disk.
    mutating func heard(_ withdrawal: Withdrawal, at node: Int, isDiskIdle: Bool) {
        let file = PublishedFile(file: withdrawal.file, publisher: withdrawal.publisher)
        var known = heard[node]?[file] ?? KnownWithdrawal(sequence: 0)
        guard withdrawal.sequence > known.sequence else { return }
        known.sequence = withdrawal.sequence
        if isDiskIdle { known.durable = withdrawal.sequence } else { pending[node, default: []].append(file) }
        heard[node, default: [:]][file] = known
    }

    /// The node's disk has completed all writes, so the pending withdrawals are durable.
    mutating func settled(_ node: Int) {
        guard let files = pending.removeValue(forKey: node) else { return }
        for file in files {
            let sequence = heard[node]?[file]?.sequence
            heard[node]?[file]?.durable = sequence
        }
    }

    /// A crashed node no longer knows of withdrawals that were not durable.
    mutating func crashed(_ node: Int) {
        for file in pending.removeValue(forKey: node) ?? [] {
            guard let durable = heard[node]?[file]?.durable else {
                heard[node]?[file] = nil
                continue
            }
            heard[node]?[file]?.sequence = durable
        }
    }

    /// Checks the posting that a node relies on when it serves a file, or tells clients that the file is offered.
    /// Returns what is wrong, or nil.
    func check(_ posting: Posting, at node: Int) -> String? {
        let file = PublishedFile(file: posting.file, publisher: posting.publisher)
        guard let known = heard[node]?[file], posting.sequence <= known.sequence else { return nil }
        return "offers \(posting.file.brief), and has heard that its publisher took it back"
    }
}
