public import Primitives

/// Says which of the owner's changes some records have, and so whether they descend from others.
///
/// It is a version vector whose writers are runs of the node, and whose counts are Lamport times. Each run writes under a new
/// random number, so two runs that begin with the same disk never look like one. See Sources/Design/Recovery.md#versions.
public struct Lineage: WireCodable, Equatable, Sendable {
    /// The last change of one run that the records have.
    public struct Step: Codable, Equatable, Sendable {
        public let run: UInt32
        /// Greater than the numbers of all changes that the run knew of.
        public let number: UInt64

        public init(run: UInt32, number: UInt64) { (self.run, self.number) = (run, number) }
    }

    /// Stands for all runs of version 0.4.0, whose numbers are the times of its vaults.
    public static let runBeforeLineages: UInt32 = 0
    /// The most steps that a node remembers.
    public static let stepLimit = 2000
    /// The most bytes in a pointer.
    static let sizeLimit = IndexPointer.noteLimit - VaultNote.sealedSize
    /// Numbers and terms stay far from overflowing.
    private static let numberLimit = UInt64(1) << 62

    /// Grows when another copy of the node is put into service.
    public var term: UInt64
    /// The latest first.
    public private(set) var steps: [Step]
    /// Whether earlier steps are left out.
    private var isCut: Bool

    /// Of several steps of one run, the latest counts.
    public init(term: UInt64 = 0, _ steps: [Step] = []) {
        var runs: Set<UInt32> = []
        let sorted = steps.sorted { ($0.number, $0.run) > ($1.number, $1.run) }.filter { runs.insert($0.run).inserted }
        (self.term, self.steps, isCut) = (term, Array(sorted.prefix(Self.stepLimit)), sorted.count >= Self.stepLimit)
    }

    /// The latest change, which has followed all others.
    public var head: Step? { steps.first }

    /// A change from before all steps of a shortened lineage is taken to be among those that are left out.
    public func hasChanges(of other: Lineage) -> Bool {
        guard let wanted = other.head else { return true }
        if let step = steps.first(where: { $0.run == wanted.run }) { return step.number >= wanted.number }
        return isCut && wanted.number <= steps.last?.number ?? 0
    }

    /// A lineage descends from itself.
    public func descends(from other: Lineage) -> Bool { term >= other.term && hasChanges(of: other) }

    /// Whether it descends from the other one, and differs from it.
    public func isAhead(of other: Lineage) -> Bool { descends(from: other) && !other.descends(from: self) }

    /// The latest steps, as far as a pointer has room for them: about thirty.
    public var shortened: Lineage {
        var short = self
        short.steps = Array(steps.prefix(Self.sizeLimit / 5))
        while short.wireCount > Self.sizeLimit { short.steps.removeLast() }
        short.isCut = isCut || short.steps.count < steps.count
        return short
    }

    /// Only for a shortened one. Each number but the first is written as the distance from the one before.
    public func encode(into writer: inout WireWriter) {
        writer.write(short: term)
        writer.write(isCut)
        writer.write(UInt8(steps.count))
        for (index, step) in steps.enumerated() {
            writer.write(step.run)
            writer.write(short: index == 0 ? step.number : steps[index - 1].number - step.number)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (term, isCut, steps) = try (reader.shortUInt64(), reader.bool(), [])
        guard term <= Self.numberLimit else { throw .malformed("a term that is too large") }
        for _ in 0..<(try reader.uint8()) {
            let (run, distance) = try (reader.uint32(), reader.shortUInt64())
            guard distance <= steps.last?.number ?? Self.numberLimit else { throw .malformed("steps out of order") }
            steps.append(Step(run: run, number: steps.last.map { $0.number - distance } ?? distance))
        }
    }
}
