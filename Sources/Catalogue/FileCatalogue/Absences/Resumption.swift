import Primitives

/// The start of a node that has kept its `HolderLists`, or the return of one that was suspended or cut off. It reads who
/// has its files, compares them with these members, and then confirms and announces only the files that have changed.
struct Resumption: Sendable {
    enum Stage: Sendable { case reading, comparing, resuming }

    /// How a comparison has ended.
    enum Outcome: Sendable { case complete, unanswered }

    var stage = Stage.reading
    /// How long a file is withheld if its trackers do not answer.
    var patience = FileCatalogue.Constants.confirmationPatience
    /// The members whose comparisons have yet to end.
    var awaited: Set<NodeID> = []
    var outcomes: [NodeID: Outcome] = [:]
    /// For each file that differs, a member that knows something else.
    private(set) var dissenters = FileTable<ShortID>()
    private(set) var allDissenters: Set<NodeID> = []

    mutating func noteDifference(in file: FileID, with member: NodeID) {
        dissenters[file] = member.short
        allDissenters.insert(member)
    }

    /// Whether nobody disagrees about the file, and its publisher or else all its other live parties agree.
    func isUnchanged(_ entry: FileEntry, among members: KnownMembers) -> Bool {
        let parties = FileParties(entry, own: members.own).members.map(\.id).filter(members.isAlive)
        guard dissenters[entry.file] == nil else { return false }
        if let holding = entry.holding {
            guard holding.isComplete, entry.heard(from: members.own)?.state == .complete else { return false }
            if holding.isOwn { return true }
        }
        let agreeing = parties.filter { outcomes[$0] == .complete }
        return agreeing.contains(where: entry.isPublisher) || !parties.isEmpty && agreeing == parties
    }
}
