public import Primitives

/// Divides what a node lends among the branches whose files it serves, if they want more than there is. A branch has to
/// leave enough for each one that has taken less to catch up, as far as that one's readers will probably come. This
/// approaches max-min fairness, and holds nothing back for a branch without readers. A branch that has borrowed more
/// than it has lent also has to leave what repays the `Lenders`.
public struct Borrowers: Equatable, Sendable {
    fileprivate struct Borrower: Equatable {
        /// Nil for all publishers that belong to no branch.
        let branch: NodeID?
        /// What its readers took from this node in this period, and what it gave to this node's readers.
        var taken = 0.0
        var given = 0.0
        /// What its readers will probably still take.
        var wanted = 0.0
        /// The length of its file that was read last.
        var length = ByteCount.zero

        var isActive: Bool { wanted > Double(length.bytes) }

        /// The lowest comes first. Giving counts little, so it decides between those that have taken about as much.
        var rank: Double { taken - min(given, taken) / 16 }
    }

    /// The result of dividing.
    public struct Division: Equatable, Sendable {
        /// The bytes that a branch has to leave for others. Branches that may take everything are not listed.
        public var heldBack: [NodeID?: ByteCount] = [:]
        /// The bytes that every branch may borrow.
        public var forAll: ByteCount
        /// Whether a branch may still borrow enough for a download that `forAll` does not cover.
        public var favoursSome = false
        /// The part of what the node keeps that lenders may take. The other values include it.
        public var released = ByteCount.zero
    }

    private var borrowers: [Borrower] = []

    /// Beyond this many branches, the one that has taken least is forgotten. It comes first anyway.
    private static let limit = 64
    /// Readers are expected to take `growth` times what they took within about `memory`. With less growth, a fast crowd
    /// would take most before a slow one has shown its size.
    private static let memory = Duration.seconds(6 * 3600)
    private static let growth = 4.0

    public init() {}

    /// Counts bytes that this node sent to readers of a branch's file.
    public mutating func lend(_ size: ByteCount, ofFileWith length: ByteCount, to branch: NodeID?) {
        let index = index(of: branch)
        borrowers[index].taken += Double(size.bytes)
        borrowers[index].wanted += Double(size.bytes) * Self.growth
        borrowers[index].length = length
    }

    /// Notes a reader of a branch's file whom this node could not serve. The branch then has readers again, so that
    /// `Division.forAll` leaves out what is held back from it.
    public mutating func turnAway(fromFileWith length: ByteCount, of branch: NodeID?) {
        guard let index = borrowers.firstIndex(where: { $0.branch == branch }), !borrowers[index].isActive else {
            return
        }
        borrowers[index].wanted = Double(length.bytes) * Self.growth
        borrowers[index].length = length
    }

    /// Counts bytes that a branch sent to readers of this node's files.
    public mutating func borrow(_ size: ByteCount, from branch: NodeID?) {
        let index = index(of: branch)
        borrowers[index].given += Double(size.bytes)
    }

    public mutating func age(by elapsed: Duration) {
        let fading = 1 / (1 + elapsed / Self.memory)
        for index in borrowers.indices { borrowers[index].wanted *= fading }
    }

    /// What all branches have taken in this period.
    public var taken: ByteCount { ByteCount(clamping: borrowers.reduce(0) { $0 + $1.taken }) }

    /// What all branches have sent to this node's readers in this period.
    public var given: ByteCount { ByteCount(clamping: borrowers.reduce(0) { $0 + $1.given }) }

    /// Takes time quadratic in the number of branches with readers, but only while they want more than is lent.
    /// - Parameters:
    ///   - most: the most that is held back to repay the loans.
    ///   - spare: what the node keeps for surprises. It counts towards that.
    public func divide(
        _ lendable: ByteCount, repaying loans: [Lenders.Loan] = [], atMost most: ByteCount = .zero,
        spare: ByteCount = .zero
    ) -> Division {
        let isShort = borrowers.reduce(0) { $0 + $1.wanted } > Double(lendable.bytes)
        // A crowd empties small members first, so they cannot wait until a large one has lent.
        let largest = loans.reduce(0) { max($0, (isShort ? $1.offered : $1.lent) - (self[$1.branch]?.taken ?? 0)) }
        // A member's status also falls for its own reasons. What this node has lent itself shows that there is a crowd.
        let reserve = min(largest, Double(min(most, taken).bytes))
        let released = min(spare, ByteCount(clamping: reserve))
        let lendable = lendable + released
        var division = Division(forAll: lendable, released: released)
        guard lendable > .zero, isShort || reserve > 0 else { return division }
        let active = borrowers.filter(\.isActive)
        for borrower in borrowers {
            let forOthers = (isShort && borrower.isActive ? active : []).reduce(0) { sum, other in
                // Less than a download is of no use to the other branch.
                let claim = min(other.wanted, borrower.rank - other.rank)
                return claim > Double(other.length.bytes) && other.length <= lendable ? sum + claim : sum
            }
            let isDebtor =
                borrower.taken > 0 && !loans.contains { $0.branch == borrower.branch && $0.lent > borrower.taken }
            let size = max(forOthers, isDebtor ? reserve : 0)
            guard size > 0 else { continue }
            let heldBack = min(lendable, ByteCount(clamping: size))
            division.heldBack[borrower.branch] = heldBack
            if borrower.isActive { division.forAll = min(division.forAll, lendable - heldBack) }
        }
        division.favoursSome = active.contains { borrower in
            // A lender's readers may come at any time, and have to find what a debtor must leave.
            let left = reserve > 0 ? lendable : lendable - (division.heldBack[borrower.branch] ?? .zero)
            return division.forAll < borrower.length && borrower.length <= left
        }
        return division
    }

    private subscript(branch: NodeID?) -> Borrower? { borrowers.first { $0.branch == branch } }

    private mutating func index(of branch: NodeID?) -> Int {
        if let index = borrowers.firstIndex(where: { $0.branch == branch }) { return index }
        if borrowers.count >= Self.limit,
            let least = borrowers.indices.min(by: { borrowers[$0].taken < borrowers[$1].taken })
        {
            borrowers.remove(at: least)
        }
        borrowers.append(Borrower(branch: branch))
        return borrowers.count - 1
    }
}

extension Borrowers: WireCodable {
    public func encode(into writer: inout WireWriter) { writer.write(shortList: borrowers) }

    public init(from reader: inout WireReader) throws(WireError) {
        borrowers = try reader.shortList(limit: Self.limit, what: "borrowers")
    }
}

/// After a start, no readers are expected until they come.
extension Borrowers.Borrower: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(branch: branch)
        for size in [taken, given] { writer.write(ByteCount(clamping: size)) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        branch = try reader.branch()
        (taken, given) = try (Double(reader.boundedCount().bytes), Double(reader.boundedCount().bytes))
    }
}
