public import Primitives

/// A version of a vault as its own node sees it.
public struct VaultVersion: Equatable, Sendable {
    public let pointer: IndexPointer
    public let note: VaultNote
    /// As short as the pointer has it, until the records have been fetched.
    public private(set) var lineage: Lineage
    /// Whether it is in the annex of a store, and its writer may be a trial. Only the owner can then make it count.
    public private(set) var isInAnnex = false

    /// Does not check the signature.
    public init(_ pointer: IndexPointer, _ key: RecoveryKey) throws(WireError) {
        self.pointer = pointer
        note = try VaultNote(wireBytes: key.open(Array(pointer.note.prefix(VaultNote.sealedSize))))
        lineage = pointer.lineage
        if !showsLineage {
            lineage = Lineage([
                Lineage.Step(run: Lineage.runBeforeLineages, number: UInt64(clamping: note.readAt.milliseconds))
            ])
        }
    }

    /// False if version 0.4.0 has written it.
    var showsLineage: Bool { pointer.note.count > VaultNote.sealedSize }

    /// - Parameter steps: those that its records have.
    public func completed(by steps: [Lineage.Step]) -> VaultVersion {
        var complete = self
        complete.lineage = Lineage(term: lineage.term, steps + lineage.steps)
        return complete
    }

    /// What a store has. A later term in its annex is that of a node that the recovery key has put into service.
    public static func sides(inStore heads: [VaultVersion], annex: [VaultVersion]) -> [VaultVersion] {
        let term = heads.map(\.lineage.term).max() ?? 0
        return heads
            + annex.map { found in
                var version = found
                version.isInAnnex = found.lineage.term <= term
                return version
            }
    }

    /// The version that a new copy of the node should have. Among the sides of a fork, that is the one that was put into service
    /// last, or else the one that most places had first.
    /// - Parameter current: the current version of each place.
    public static func best(of versions: [VaultVersion], current: [VaultVersion]) -> VaultVersion? {
        func rank(_ version: VaultVersion) -> (Int, UInt64, Int, WallTime) {
            let isHead = !versions.contains { $0.lineage.isAhead(of: version.lineage) }
            let places = current.count { version.lineage.descends(from: $0.lineage) }
            return (isHead ? 1 : 0, version.lineage.term, places, version.pointer.time)
        }
        return versions.max { rank($0) < rank($1) }
    }
}
