internal import Primitives

extension MembershipProtocol {
    /// Whether a status of this version refutes votes against the member, or revokes its departure.
    func refutes(_ version: UInt64, _ index: Int) -> Bool {
        guard table.members.isAccused(index) else { return false }
        let member = table.members[index]
        guard version >= member.version else { return false }
        if member.liveness == .dead {
            // A status that was signed before the member fell silent can arrive late, and is no sign of life.
            let charges = member.votes.count { $0.value.version >= version }
            guard charges < max(1, min(settings.quorum, member.votes.count)) else { return false }
        }
        return member.liveness != .alive || member.departure.map { $0.value.version < version } ?? false
            || member.votes.contains { $0.value.version < version }
    }

    /// Drops this node's own suspicion of the member, and the votes that the member's newest status refutes. Unless the
    /// member signed a later departure, it then counts as alive, and the next pulse to it is due at once.
    mutating func acquit(_ index: Int, at now: Instant, _ effects: inout Effects) {
        let version = table.members.version(index)
        let charges = table.news(of: table.members.ids[index]).count
        table.update(index) {
            $0.votes.removeAll { $0.value.version < version }
            if let departure = $0.departure, departure.value.version < version { $0.departure = nil }
        }
        let member = table.members[index]
        if member.news.count < charges {
            effects.records += [.forget(member.id), .news(member.card.part(MemberNews.card))]
            effects.records += member.votes.map { .news($0.part(MemberNews.vote)) }
            if let departure = member.departure { effects.records.append(.news(departure.part(MemberNews.departure))) }
        }
        guard member.departure == nil else { return }
        if member.liveness != .alive { become(.alive, index, at: now, &effects) }
        if case .waiting = table.phase(index) { table[link: index].phase = .resting(until: now) }
        judge(at: now, &effects)
    }

    /// Marks members with enough votes against them as dead. Each death can lower the number of votes needed against
    /// others, so the search then starts again.
    mutating func judge(at now: Instant, _ effects: inout Effects) {
        while let index = condemned(at: now) { become(.dead, index, at: now, &effects) }
    }

    private func condemned(at now: Instant) -> Int? {
        // Usually, a member is dead only with a quorum of votes (`settings.quorum`). Members with fewer votes are then
        // skipped without a closer look.
        let isQuorumNeeded = table.members.presentCount - table.accused.count > settings.quorum
        for accused in table.accused where accused.isPresent && (accused.votes >= settings.quorum || !isQuorumNeeded) {
            guard let index = table.index(of: accused.member) else { continue }
            if !isFresh(index, at: now), isDoubtedByEnough(index) { return index }
        }
        return nil
    }

    private func isDoubtedByEnough(_ index: Int) -> Bool {
        let member = table.members[index]
        let issuers = member.votes.filter { isStanding($0.value, against: member) }.compactMap {
            table.member($0.value.issuer)
        }.filter { !$0.isBanned }
        // A quorum of votes counts even if their issuers are no longer present, so that all nodes that know the votes
        // decide alike. Fewer votes are enough only if no other present member could vote.
        let areEnough =
            issuers.count >= settings.quorum || issuers.count(where: \.isPresent) >= votesNeeded(against: index)
        return areEnough && areIndependent(issuers, against: member)
    }

    /// Whether the vote counts: it must be about the member's newest known statement. After a restart of this node, no
    /// status of the member is known yet. Until one arrives, a stored vote also counts if its version is higher than
    /// the card's.
    func isStanding(_ vote: FailureVote, against member: Member) -> Bool {
        vote.version == member.version || (member.status == nil && vote.version > member.version)
    }

    /// The number of votes needed: a quorum, or all possible voters if there are fewer. The possible voters are this
    /// node and all other present members except those that this node itself voted against. A member remains a possible
    /// voter if only other nodes voted against it. Otherwise, one member could vote against all others, and then decide
    /// alone.
    private func votesNeeded(against index: Int) -> Int {
        var voters = 1
        for other in table.members.indices where other != index && table.members.isPresent(other) {
            guard !table.members.votes(other).contains(where: { $0.value.issuer == own.id.short }) else { continue }
            voters += 1
            if voters >= settings.quorum { return settings.quorum }
        }
        return voters
    }

    /// Whether this node heard from the member so recently that votes against it do not count. A neighbour must have
    /// been heard within the last one and a half pulse intervals, and must not have missed several pulses since.
    /// Members that are not neighbours are only heard by chance, so the time for them is shorter
    /// (`nonNeighbourFreshness`).
    private func isFresh(_ index: Int, at now: Instant) -> Bool {
        guard let heard = table.members.heard(index) else { return false }
        switch table.phase(index) {
        case .idle: return heard > now - settings.nonNeighbourFreshness
        case .waiting(let silence) where silence.stage != .direct: return false
        case .resting, .waiting: return heard > now - interval(of: index) * 3 / 2
        }
    }

    /// If enough members voted against a neighbour that this node heard recently, the votes count only once the
    /// neighbour does not answer this node either. To find out sooner, this node brings forward its next pulse to the
    /// neighbour.
    mutating func askIfEnoughDoubt(_ subject: ShortID, at now: Instant) {
        guard let index = table.index(of: subject), table.members.isPresent(index), isDoubtedByEnough(index) else {
            return
        }
        hasten(index, at: now)
    }

    mutating func become(_ liveness: Liveness, _ index: Int, at now: Instant, _ effects: inout Effects) {
        guard table.members.liveness[index] != liveness else { return }
        let wasPresent = table.members.isPresent(index)
        table.update(index) {
            $0.liveness = liveness
            $0.conditionSince = now
            $0.silentSince = liveness == .suspect || liveness == .dead ? $0.silentSince ?? now : nil
        }
        effects.changed(table.members.id(index))
        if liveness == .suspect || !wasPresent { table[link: index].needsComparison = true }
        if liveness == .dead { hastenVisits(at: now) }
        if table.members.isPresent(index) != wasPresent { cameOrWent(index) }
    }

    /// Resets the link to a member that has become absent or has returned.
    mutating func cameOrWent(_ index: Int) {
        table[link: index].phase = .idle
        table[link: index].isIntroduced = false
        table[link: index].probedSince = nil
        noteComingOrGoing(of: table.members.id(index))
    }

    /// Forgets members that have been absent for too long, and probes a random dead member. With these probes, the two
    /// sides of a partition find each other again.
    mutating func reviewAbsentMembers(at now: Instant, _ effects: inout Effects) {
        guard let due = deadProbeDue, due <= now else { return }
        deadProbeDue = now + deadProbeInterval
        let lost = forgetLongGone(at: now, &effects)
        search(among: lost, at: now, &effects)
        dropOldChanges(at: now)
        sampleShares()
        watchAccused(at: now)
        let dead = table.members.indices.filter {
            table.members.condition($0) == .dead && !lost.contains(table.members.id($0))
        }
        if let index = dead.randomElement(using: &generator) { probeAbsentMember(index, &effects) }
    }

    private mutating func probeAbsentMember(_ index: Int, _ effects: inout Effects) {
        let member = table.members[index]
        effects.append(.send(Envelope(.probe(number: nextNumber())), to: member.id))
        // The member may have forgotten this node's key, and then cannot read the datagram. So this node also sends its
        // card over HTTP.
        if member.heard == nil { effects.append(.introduce(to: member.id, wantsTable: introduction != nil)) }
    }

    /// Called when `source` has sent the last status of a member that this node considers dead. `source` therefore does
    /// not know of the death. This node probes the dead member, because an answer would show that it is alive. If no
    /// answer has come after a pulse interval, this node sends `source` the votes against the member. `source` would
    /// not get them otherwise, because they are no longer among the recent news that pulses carry. If the member signed
    /// a newer card before it fell silent, these votes are outdated and `source` would ignore them. This node then
    /// votes again.
    mutating func probeDisputedMember(_ index: Int, by source: ShortID, at now: Instant, _ effects: inout Effects) {
        guard table.members.condition(index) == .dead, let source = table.index(of: source), source != index,
            table[link: source].probes.spend(settings.probes, at: now)
        else { return }
        let since = table[link: index].probedSince ?? now
        table[link: index].probedSince = since
        if now - since >= interval(of: index) {
            enqueue(table.members.ids[index], hasCard: true, on: source)
            let member = table.members[index]
            if lacksStandingVotes(member), !hasStandingVote(against: member) { vote(against: member, &effects) }
        }
        probeAbsentMember(index, &effects)
    }

    func vote(against member: Member, _ effects: inout Effects) {
        let vote = FailureVote(subject: member.id.short, issuer: own.id.short, version: member.version)
        effects.append(.sign(.vote(vote)))
    }

    /// Whether this node has voted against the member's newest known statement.
    func hasStandingVote(against member: Member) -> Bool {
        member.votes.contains { $0.value.issuer == own.id.short && isStanding($0.value, against: member) }
    }

    /// Whether the member counts as dead, although a newer card has made the votes against it outdated.
    func lacksStandingVotes(_ member: Member) -> Bool {
        let standing = member.votes.count { isStanding($0.value, against: member) }
        return member.condition == .dead && standing < min(settings.quorum, member.votes.count)
    }

    /// Whether so many members are absent that a partition is more likely than independent failures.
    var isLikelyPartitioned: Bool {
        let absent = table.members.absentCount
        return absent > 0 && absent * settings.partitionDivisor >= table.members.count
    }

    /// If a partition is likely, this node looks for members of the other side more often. It starts after a random
    /// time, so that not all nodes start at the same moment.
    private mutating func hastenVisits(at now: Instant) {
        let interval = deadProbeInterval
        guard let due = deadProbeDue, due > now + interval else { return }
        deadProbeDue = now + part(of: interval)
    }

    /// Picks a member that has votes against it but does not count as dead yet, and checks it by making it a neighbour.
    private mutating func watchAccused(at now: Instant) {
        let accused = table.accused.compactMap { table.index(of: $0.member) }.filter { index in
            table.members.isPresent(index) && !table.members.votes(index).contains { $0.value.issuer == own.id.short }
        }
        // The new neighbour would replace the oldest random one. So no new check begins while that neighbour is still
        // being checked, which takes several pulses. Otherwise, no check would finish while there are more accused
        // members than slots for random neighbours.
        let oldest = view.slots.first { $0.role == .random }.flatMap { table.index(of: $0.id) }
        if let oldest, accused.contains(oldest), !isFresh(oldest, at: now) { return }
        if let index = accused.randomElement(using: &generator) { watch(index, at: now) }
    }

    var deadProbeInterval: Duration { isLikelyPartitioned ? partitionProbeInterval : pulse * settings.deadProbeSpacing }

    /// The time between two probes of the other side of a partition. It has an upper limit, because a node with a small
    /// share has a long pulse interval, and would find the other side too late.
    var partitionProbeInterval: Duration { min(pulse, .seconds(60)) }
}
