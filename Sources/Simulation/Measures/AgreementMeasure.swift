internal import Primitives

/// Compares the member tables of the running nodes with the truth. The number of wrong entries of each node is updated
/// whenever its table changes, so that reading the numbers costs nothing.
struct AgreementMeasure: Sendable {
    /// Which observers see which members as present: a row for each member, a bit for each observer.
    private var rows: [BitSet] = []
    private var isUp: [Bool] = []
    /// The number of wrong entries in each observer's member table.
    private var wrong: [Int] = []
    private(set) var running = 0
    /// How many running nodes are right about all members.
    private(set) var agreeing = 0
    /// The total number of wrong entries in the tables of all running nodes.
    private(set) var wrongEntries = 0

    /// The time from the end of a fault, or from the start of the network, until all nodes agreed, which means that all
    /// member tables were right. `took` is nil if they have not agreed yet.
    struct Recovery: Sendable {
        let at: Duration
        var took: Duration?
    }

    private(set) var recoveries: [Recovery] = []
    /// The time since which all nodes have agreed; nil if they do not agree now.
    private var completeSince: Instant?
    /// Agreement counts only if it lasts this long, because the first node of a new network agrees with itself while it
    /// is alone.
    private static let hold = Duration.seconds(1)
    /// The maximum length of `recoveries`.
    private static let recoveryLimit = 1000

    var isComplete: Bool { running > 0 && agreeing == running }

    /// The fraction of running nodes that are right about all members; 1 if no node runs.
    var share: Double { running == 0 ? 1 : Double(agreeing) / Double(running) }

    /// The fraction of correct entries.
    var entryShare: Double {
        running == 0 || isUp.count < 2 ? 1 : 1 - Double(wrongEntries) / Double(running * (isUp.count - 1))
    }

    // MARK: Running nodes

    mutating func began(_ node: Int, at now: Instant) {
        while isUp.count <= node { addNode() }
        guard !isUp[node] else { return }
        // A new node knows no members yet, so it is wrong about all running members.
        for member in rows.indices where rows[member].remove(node) { if member != node { noteView(node, of: member) } }
        flip(node, to: true)
        running += 1
        if wrong[node] == 0 { agreeing += 1 }
        wrongEntries += wrong[node]
        note(at: now)
    }

    mutating func ended(_ node: Int, at now: Instant) {
        guard isUp[node] else { return }
        running -= 1
        if wrong[node] == 0 { agreeing -= 1 }
        wrongEntries -= wrong[node]
        flip(node, to: false)
        note(at: now)
    }

    /// Starts to measure the time until all nodes agree. Call this when a fault ends, or when a node joins during the
    /// network's start.
    /// - Parameter isSameStory: whether the new measurement replaces the latest one instead of following it.
    mutating func expect(since now: Instant, isSameStory: Bool = false) {
        confirm(at: now)
        if isSameStory, !recoveries.isEmpty { recoveries.removeLast() }
        if recoveries.count < Self.recoveryLimit { recoveries.append(Recovery(at: now - .zero)) }
    }

    /// Sets `took` for the unfinished recoveries if all nodes have agreed for long enough. Has to be called regularly.
    mutating func confirm(at now: Instant) {
        guard let since = completeSince, now - since >= Self.hold else { return }
        // If a recovery is complete, all earlier recoveries are complete too.
        for index in recoveries.indices.reversed() {
            guard recoveries[index].took == nil else { return }
            recoveries[index].took = max(.zero, since - .zero - recoveries[index].at)
        }
    }

    private mutating func addNode() {
        rows.append(BitSet(count: max(64, rows.count + 1)))
        isUp.append(false)
        // The new node knows no members yet, so it has one wrong entry for each running member.
        wrong.append(isUp.count { $0 })
    }

    // MARK: Member tables

    mutating func holds(_ observer: Int, _ member: Int, isPresent: Bool, at now: Instant) {
        guard observer != member, isUp[observer] else { return }
        let isChanged = isPresent ? rows[member].insert(observer) : rows[member].remove(observer)
        guard isChanged else { return }
        let before = wrong[observer]
        noteView(observer, of: member)
        wrongEntries += wrong[observer] - before
        if before == 0 { agreeing -= 1 }
        if wrong[observer] == 0 { agreeing += 1 }
        note(at: now)
    }

    /// Updates the observer's number of wrong entries after it has changed its entry for the member.
    private mutating func noteView(_ observer: Int, of member: Int) {
        wrong[observer] += rows[member].contains(observer) == isUp[member] ? -1 : 1
    }

    /// When a node starts or stops, wrong entries about it become right, and right ones become wrong.
    private mutating func flip(_ node: Int, to isUp: Bool) {
        self.isUp[node] = isUp
        for observer in wrong.indices where observer != node {
            let before = wrong[observer]
            wrong[observer] += rows[node].contains(observer) == isUp ? -1 : 1
            guard self.isUp[observer] else { continue }
            wrongEntries += wrong[observer] - before
            if before == 0 { agreeing -= 1 }
            if wrong[observer] == 0 { agreeing += 1 }
        }
    }

    private mutating func note(at now: Instant) {
        guard isComplete else {
            if completeSince != nil { confirm(at: now) }
            return completeSince = nil
        }
        if completeSince == nil { completeSince = now }
    }
}
