internal import Primitives

extension MembershipProtocol {
    /// How long to wait for a reply, according to the measured round trips; at most half a pulse interval.
    func replyWait(_ index: Int) -> Duration {
        let interval = interval(of: index)
        guard let roundTrip = table[link: index].roundTrips.median else {
            return health.scaled(
                min(interval / settings.defaultWaitDivisor, settings.longestDefaultWait), interval: interval)
        }
        let wait = max(roundTrip + roundTrip + settings.grace, settings.shortestWait)
        return min(health.scaled(wait, interval: interval), interval.divided(by: 2))
    }

    /// Handles a missing reply, in four stages. This node first sends the pulse again, and then asks other members
    /// (helpers) to probe the member. Next, this node tells the member that it is suspected. Finally, this node votes
    /// against the member.
    mutating func noReply(_ index: Int, _ before: PendingReply, at now: Instant, _ effects: inout Effects) {
        var silence = before
        silence.unanswered += 1
        let wait = replyWait(index)
        switch silence.stage {
        case .direct where silence.unanswered <= settings.retries:
            sendPulse(index, &silence, at: now, &effects)
            silence.deadline = now + wait
        case .direct:
            silence.stage = .indirect
            askHelpers(about: index, &silence, at: now, &effects)
            sendPulse(index, &silence, at: now, &effects)
            // This is enough for two round trips: to the helper, and from there to the member.
            silence.deadline = now + wait * 2
        case .indirect:
            silence.stage = .suspected
            health.worsen(unheard: silence.helpersUnheard)
            become(.suspect, index, at: now, &effects)
            introduceIfUnknown(index, &effects)
            tellSuspicion(index, &silence, at: now, &effects)
            silence.deadline = now + max(wait, interval(of: index) / 8)
        case .suspected:
            // If this node has never heard from the member, the member may not have received this node's card yet. So
            // this node sends its card again, and waits longer before it votes.
            let isStranger = table.members.heard(index) == nil
            if isStranger, silence.unanswered.isMultiple(of: settings.voteProbes) {
                table[link: index].isIntroduced = false
                introduceIfUnknown(index, &effects)
            }
            let percent = settings.votePercent * (isStranger ? settings.strangerPatience : 1)
            let patience = health.patience(interval(of: index) * percent / 100)
            if silence.unanswered >= settings.voteProbes, now - silence.since >= patience {
                silence.stage = .condemned
                vote(against: table.members[index], &effects)
            }
            tellSuspicion(index, &silence, at: now, &effects)
            silence.deadline = now + max(wait, interval(of: index) / 8)
        case .condemned where isOwnVoteOutdated(index):
            // This node's vote is older than the member's latest card. The member may have crashed again right after it
            // signed that card, so the stages start again.
            silence = PendingReply(since: now, deadline: now + wait)
            sendPulse(index, &silence, at: now, &effects)
        case .condemned:
            // The helpers are asked again, because they may have heard from the member since then, or may know more
            // votes.
            askHelpers(about: index, &silence, at: now, &effects)
            tellSuspicion(index, &silence, at: now, &effects)
            silence.deadline = now + interval(of: index)
        }
        table[link: index].phase = .waiting(silence)
        judge(at: now, &effects)
    }

    private func isOwnVoteOutdated(_ index: Int) -> Bool {
        let version = table.members.version(index)
        return table.members.votes(index).contains { $0.value.issuer == own.id.short && $0.value.version < version }
    }

    private mutating func tellSuspicion(
        _ index: Int, _ silence: inout PendingReply, at now: Instant, _ effects: inout Effects
    ) {
        let member = table.members[index]
        let number = nextNumber()
        silence.sentDatagrams.add(number, at: now)
        effects.append(.send(Envelope(.suspicion(number: number, version: member.version)), to: member.id))
    }

    private mutating func askHelpers(
        about index: Int, _ silence: inout PendingReply, at now: Instant, _ effects: inout Effects
    ) {
        let target = table.members.id(index)
        var candidates = view.members.filter { id in
            id != target && table.index(of: id).map { table.members[$0].condition == .alive } ?? false
        }
        silence.helpersUnheard = max(1, min(settings.helpers, candidates.count))
        for _ in 0..<min(settings.helpers, candidates.count) {
            let helper = candidates.remove(at: Int.random(in: candidates.indices, using: &generator))
            let number = nextNumber()
            silence.sentDatagrams.add(number, at: now)
            effects.append(.send(Envelope(.indirectProbe(number: number, target: target.short)), to: helper))
        }
    }

    /// Extends deadlines that passed while this node itself was suspended. Replies may have arrived in that time and
    /// still be unread.
    mutating func forgiveOwnPause(at now: Instant) {
        guard let due = nextDeadline, now - due > settings.ownPause else { return }
        health.worsen()
        forgiveHealthChecks(at: now)
        for id in view.members {
            guard let index = table.index(of: id), case .waiting(var silence) = table.phase(index),
                silence.deadline < now
            else { continue }
            silence.since = silence.since + (now - due)
            silence.deadline = now + replyWait(index)
            table[link: index].phase = .waiting(silence)
        }
    }
}
