internal import Primitives

/// Chooses members for the additional copies that readers need. Readers are expected to download about as many bytes as
/// they did lately, so a file's holders together should have that much allowance left. If copies cost little compared
/// with these downloads, more are made to shorten the round trips.
extension FileCatalogue {
    /// Stores a holder's report of what it sent to readers. Ignores the report if the holder has no complete copy, or
    /// if its copy does not count (`isBelieved`).
    mutating func note(_ report: DemandReport, from holder: NodeID) {
        guard let entry = files[report.file], entry.placement != nil,
            entry.heard(from: holder)?.isWhole ?? false, isBelieved(holder, of: entry)
        else { return }
        let limits = limits
        files[report.file]?.placement?.demand.note(report, from: holder, at: now, limit: limits.holders)
        timers.add(.updateCopies(report.file), at: now)
    }

    /// Whether the file is in demand: readers have downloaded enough of it in the last few days (`coldPart`).
    func isWanted(_ posting: Posting, _ placement: PlacementState) -> Bool {
        placement.demand.taken(at: now) > Double(posting.length.bytes) * Constants.coldPart
    }

    /// Members that should hold the file in addition to the copies that its posting asks for, the most needed first.
    func membersForReaders(
        of posting: Posting, _ entry: FileEntry, _ holders: [FileEntry.ReceivedAnnouncement],
        _ placement: PlacementState
    ) -> [NodeID] {
        let length = Double(max(posting.length.bytes, 1))
        let demand = placement.demand
        let areReadersWaiting = demand.areReadersWaiting(at: now)
        // If the posting asks for no copies, the publisher may not want any, so none are made for readers.
        guard posting.replicas > 0, areReadersWaiting || isWanted(posting, placement) else { return [] }
        let usable = holders.filter { isUsable($0.holder, of: entry) && posting.audience.permits($0.holder) }
        let whole = usable.filter(\.isWhole).map(\.holder)
        let coming =
            usable.filter { $0.state == .filling }.map(\.holder)
            + placement.offers.all.filter(\.mayBecomeHolder).map(\.member)
        var need = CopyNeed(of: posting)
        (need.taken, need.copied) = (demand.taken(at: now), demand.copied.amount(at: now))
        (need.whole, need.coming, need.areReadersWaiting) = (whole.count, coming.count, areReadersWaiting)
        let supplies = (whole + coming).map { holder in
            let known = members[holder]
            let lent = demand.remaining(of: holder, known: known?.remaining ?? .zero, length: length, at: now)
            need.lent += lent
            let mayKeep = holder == posting.publisher && (known?.remaining ?? .zero) > .zero && !areReadersWaiting
            return ReaderDistances.Holder(
                place: known?.place, remaining: mayKeep ? max(lent, demand.kept(by: holder, length: length)) : lent)
        }
        need.supply = supplies.reduce(0) { $0 + $1.remaining }
        guard let (count, reason, leastRemaining) = need.forReaders else { return [] }
        let distances = ReaderDistances(demand.regions(expected: need.expected, at: now), from: supplies)
        let excluded = Set(holders.map(\.holder) + placement.offers.all.map(\.member))
        let open = candidates(
            for: posting, beside: excluded, distances, leastSaving: reason == .nearness ? Constants.leastSaving : 0,
            isUrgent: areReadersWaiting
        ).filter { Double($0.remaining.bytes) >= leastRemaining && ($0.hasPlenty || reason != .early) }
        var (left, chosen) = (need.expected - need.supply, [NodeID]())
        for member in open.prefix(count) where chosen.isEmpty || left > 0 {
            chosen.append(member.id)
            left -= Double(member.remaining.bytes)
        }
        return chosen
    }

    /// Members that can take another copy. Those that would shorten the readers' round trips most come first. The
    /// saving counts only for as many downloads as the member's allowance covers.
    /// - Parameter isUrgent: whether to include members that have declined another file of the publisher.
    private func candidates(
        for posting: Posting, beside excluded: Set<NodeID>, _ distances: ReaderDistances, leastSaving: Double,
        isUrgent: Bool
    ) -> [MemberFacts] {
        let largest = Double(max(1, members.lazy.map(\.remaining.bytes).max() ?? 1))
        var open: [(member: MemberFacts, value: Double)] = []
        for member in members where isAble(member, toHold: posting) && !excluded.contains(member.id) {
            guard isUrgent || !hasDeclined(member.id, with: posting) else { continue }
            let remaining = Double(member.remaining.bytes)
            let saving = distances.saving(at: member.place, remaining: remaining)
            guard saving >= leastSaving else { continue }
            // If no member is nearer to the readers than the holders, all savings are zero. `anySaving` then makes the
            // member with the most allowance win.
            let value = (saving + Self.anySaving) * Self.power(remaining / largest, Constants.spareExponent)
            open.append((member, value))
        }
        return open.sorted { ($0.value, $1.member.id) > ($1.value, $0.member.id) }.map(\.member)
    }

    /// Added to the saving of every member, in milliseconds, so that its allowance counts even if its saving is zero.
    private static let anySaving = 5.0

    private static func power(_ base: Double, _ exponent: Double) -> Double {
        base <= 0 ? 0 : DeterministicMath.exp(exponent * DeterministicMath.log(base))
    }

    /// Whether a member may be offered this file.
    func isOpen(_ member: MemberFacts, to posting: Posting) -> Bool {
        isAble(member, toHold: posting) && !hasDeclined(member.id, with: posting)
    }

    func isAble(_ member: MemberFacts, toHold posting: Posting) -> Bool {
        members.isAlive(member.id) && posting.audience.permits(member.id) && member.id != posting.publisher
            && member.remaining >= posting.length && member.freeDisk >= posting.length
            && !misbehaviourLog.isDistrusted(member.id) && !isExcluded(member.id)
            && !member.getsNoReaders && !member.isSilent && !wouldLeaveCircle(posting, at: member.id)
    }
}
