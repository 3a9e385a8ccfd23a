public import Primitives

/// Gives fast members copies of a file whose holders' lines are full, even if the holders have allowance in plenty.
extension FileCatalogue {
    /// The time in which members can say how fast they are, before copies are offered.
    private static let speedWait = Duration.milliseconds(400)
    private static let candidateLimit = 12

    public func speed(of member: NodeID) -> LineSpeed { members[member]?.speed ?? .unknown }

    /// The members that could add their lines to a tracked file, the fastest first. Among equals, those near the readers
    /// come first.
    public func candidatesForSpeed(of file: FileID) -> [NodeID] {
        guard let entry = files[file], let placement = entry.placement, let posting = mainPosting(entry)?.value,
            posting.replicas > 0
        else { return [] }
        let excluded = Set(entry.holders.map(\.holder) + placement.offers.all.map(\.member))
        let readers = placement.demand.regions(expected: 1, at: now).first?.region.place
        // A line that adds less than a tenth to the fastest holder's is not worth a copy.
        let least = entry.holders.reduce(BitRate.zero) { max($0, speed(of: $1.holder).rate * 0.1) }
        var open: [(slowness: Int64, kilometres: Double, id: NodeID)] = []
        for member in members where member.remaining / CopyNeed.downloadsForSpeed >= posting.length {
            guard member.speed.expected >= least, isOpen(member, to: posting), !excluded.contains(member.id) else {
                continue
            }
            let kilometres = readers.flatMap { member.place?.distance(to: $0) } ?? .infinity
            open.append((-member.speed.expected.bitsPerSecond, kilometres, member.id))
        }
        return open.sorted(by: <).prefix(Self.candidateLimit).map(\.id)
    }

    mutating func noteFullLines(of file: FileID) {
        guard var placement = files[file]?.placement else { return }
        placement.demand.linesFullAt = now
        scheduleCopyCheck(file, at: now + Self.speedWait, unless: &placement)
        files[file]?.placement = placement
    }

    func membersForSpeed(
        of posting: Posting, _ entry: FileEntry, _ holders: [FileEntry.ReceivedAnnouncement],
        _ placement: PlacementState
    ) -> [NodeID] {
        guard let fullAt = placement.demand.linesFullAt, now - fullAt < CopyNeed.fullLinesMemory,
            holders.contains(where: { $0.isWhole && isUsable($0.holder, of: entry) })
        else { return [] }
        var need = CopyNeed(of: posting)
        need.coming = holders.count { $0.state == .filling } + placement.offers.all.count(where: \.mayBecomeHolder)
        (need.taken, need.copied) = (placement.demand.taken(at: now), placement.demand.copied.amount(at: now))
        return need.forSpeed > 0 ? Array(candidatesForSpeed(of: posting.file).prefix(need.forSpeed)) : []
    }
}
