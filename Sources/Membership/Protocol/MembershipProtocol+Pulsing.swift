internal import Primitives

extension MembershipProtocol {
    /// The pulse interval with a member: the longer of the intervals that the two nodes want.
    func interval(of index: Int) -> Duration { max(pulse, table[link: index].interval) }

    /// Does everything that is due.
    mutating func advance(at now: Instant, _ effects: inout Effects) {
        guard ownStatements.isParticipating else { return }
        reviewView(at: now)
        redrawStaleView(at: now)
        draftStatusIfDue(at: now, &effects)
        floodIfDue(at: now, &effects)
        continueExchanges(at: now, &effects)
        reviewAbsentMembers(at: now, &effects)
        continueHealthChecks(at: now, &effects)
        reportFailedProbes(at: now, &effects)
        probeRandomMember(at: now, &effects)
        continueIntroduction(at: now, &effects)
        redrawStaleView(at: now)
    }

    private mutating func continueExchanges(at now: Instant, _ effects: inout Effects) {
        guard let due = table.nextDeadline, due <= now else { return }
        for id in view.members {
            // An exchange with one neighbour can change the condition of other members, or remove them from the table.
            guard let index = table.index(of: id) else { continue }
            switch table.phase(index) {
            case .resting(let due) where due <= now: beginExchange(index, at: now, &effects)
            case .waiting(let silence) where silence.deadline <= now: noReply(index, silence, at: now, &effects)
            case .idle, .resting, .waiting: break
            }
        }
    }

    /// Makes the next exchange with a member happen as soon as `urgentSpacing` allows.
    mutating func hasten(_ index: Int, at now: Instant) {
        guard case .resting(let due) = table.phase(index) else { return }
        let soonest = table[link: index].exchanged.map { max(now, $0 + settings.urgentSpacing) } ?? now
        table[link: index].phase = .resting(until: min(due, soonest))
    }

    private mutating func beginExchange(_ index: Int, at now: Instant, _ effects: inout Effects) {
        var silence = PendingReply(since: now, deadline: now + replyWait(index))
        sendPulse(index, &silence, at: now, &effects)
        table[link: index].phase = .waiting(silence)
    }

    mutating func sendPulse(_ index: Int, _ silence: inout PendingReply, at now: Instant, _ effects: inout Effects) {
        let load = load(for: index, at: now)
        let number = nextNumber()
        silence.sentDatagrams.add(number, at: now)
        silence.catchUpCount = load.catchUpCount
        silence.isCutShort = load.hasMore
        table[link: index].exchanged = now
        table[link: index].asked = number
        let pulse = pulse(number, carrying: load, on: index, at: now)
        effects.append(.send(Envelope(.pulse(pulse), news: load.news), to: table.members.id(index)))
    }

    private mutating func pulse(_ number: UInt32, carrying load: EnvelopeNews, on index: Int, at now: Instant) -> Pulse
    {
        let minute = UInt32(clamping: wallTime(at: now).milliseconds / 60_000)
        return Pulse(
            number: number, interval: pulse,
            range: ChangeRange(epoch: table.log.epoch, after: table.acknowledged(index), through: load.through),
            acknowledgement: table[link: index].received, hasMore: load.hasMore,
            isNeighbour: view.isChosen(table.members.id(index)), mentions: load.mentions,
            wants: table[link: index].ask(), minute: minute,
            quietHash: table.quietHash(at: minute, age: settings.quietAge), coordinate: untoldCoordinate)
    }

    // MARK: Received pulses

    mutating func received(_ pulse: Pulse, from index: Int, at now: Instant, _ effects: inout Effects) {
        takePulseState(of: pulse, on: index, at: now, &effects)
        var load = load(for: index, at: now)
        if !load.news.isEmpty, !table[link: index].answersWithNews.spend(settings.answersWithNews(self.pulse), at: now)
        {
            load = EnvelopeNews(through: table.acknowledged(index), hasMore: true)
        }
        table[link: index].catchUp.removeFirst(load.catchUpCount)
        table[link: index].exchanged = now
        let reply = self.pulse(pulse.number, carrying: load, on: index, at: now)
        effects.append(.send(Envelope(.pulseReply(reply), news: load.news), to: table.members.id(index)))
        guard table.phase(index) != .idle else { return }
        // The two nodes take turns to start an exchange, so that both measure the round trip and notice if the other is
        // silent. The random jitter keeps them from starting an exchange at the same moment.
        let interval = interval(of: index)
        table[link: index].phase = .resting(until: now + interval - part(of: interval / 64))
    }

    mutating func receivedReply(_ pulse: Pulse, from index: Int, at now: Instant, _ effects: inout Effects) {
        let before = (acknowledged: table.acknowledged(index), received: table[link: index].received)
        guard case .waiting(let silence) = table.phase(index), let sent = silence.sentDatagrams.time(of: pulse.number)
        else {
            // If both nodes started an exchange at once, the other node's pulse has ended the wait for this reply. The
            // reply is still used if it answers this node's last pulse. Any other reply is ignored.
            guard table[link: index].asked == pulse.number else { return }
            table[link: index].asked = nil
            return takePulseState(of: pulse, on: index, at: now, &effects)
        }
        table[link: index].asked = nil
        takePulseState(of: pulse, on: index, at: now, &effects)
        table[link: index].roundTrips.add(now - sent)
        table.measured(table[link: index].roundTrips.median, index)
        measured(now - sent, index, saying: pulse.coordinate, at: now)
        if silence.stage == .direct, silence.unanswered == 0 { health.improve() }
        let caughtUp = min(silence.catchUpCount, table[link: index].catchUp.count)
        table[link: index].catchUp.removeFirst(caughtUp)
        // The reply can say that the member has dropped this node as a neighbour. In that case the link may now be
        // idle, and this node schedules no further pulse.
        guard table.phase(index) != .idle else { return }
        // If not all news fitted into the pulse, the next pulse follows at once, provided that the neighbour has
        // acknowledged some of the news. If the neighbour has more news, the next pulse follows after a short pause.
        // News that the neighbour asks for waits for the next regular pulse, because the neighbour may get that news
        // from other members in the meantime.
        let isCatchingUp = !table[link: index].catchUp.isEmpty
        let isBehind = isCatchingUp || hasUnacknowledged(index)
        let isHeeded = table.acknowledged(index) > before.acknowledged || caughtUp > 0
        if isCatchingUp || silence.isCutShort, isBehind, isHeeded {
            beginExchange(index, at: now, &effects)
        } else if pulse.hasMore, table[link: index].received != before.received {
            table[link: index].phase = .resting(until: now + settings.urgentSpacing)
        } else {
            // This node waits a little longer than the neighbour, whose turn it is to start the next exchange.
            let interval = interval(of: index)
            let due = sent + interval + interval / 32 + part(of: interval / 32)
            table[link: index].phase = .resting(until: max(now, due))
            compareQuiet(pulse, on: index, isSettled: !isBehind && !pulse.hasMore, at: now, &effects)
        }
    }

    /// Stores the state that a pulse reports: the positions in the change logs of both nodes, the news that the member
    /// mentions or asks for, and its pulse interval.
    private mutating func takePulseState(of pulse: Pulse, on index: Int, at now: Instant, _ effects: inout Effects) {
        table[link: index].interval = pulse.interval
        table[link: index].suspicion = nil
        updateChoosers(pulse.isNeighbour, of: index, at: now)
        if let coordinate = pulse.coordinate { vivaldi.heard(coordinate, of: table.members.ids[index]) }
        if let told = PeerClockReading(minute: pulse.minute, at: now) { table[link: index].told = told }
        let range = pulse.range
        let received = table[link: index].received
        if received.epoch != range.epoch {
            if received != .none, table[link: index].urgentTraffic.spend(settings.urgentTraffic(self.pulse), at: now) {
                beganAnew(index, at: now, &effects)
            }
            // One of the two nodes has restarted. The member assumes that this node has received the member's log up to
            // the end of the range, so this node continues from there.
            table[link: index].received = Cursor(epoch: range.epoch, position: range.through)
        } else if range.after <= received.position, range.through > received.position {
            table[link: index].received.position = range.through
        }
        if pulse.acknowledgement.epoch == table.log.epoch {
            table[link: index].acknowledge(min(pulse.acknowledgement.position, table.log.head))
        }
        settleWants(of: index)
        for digest in pulse.mentions {
            if let position = table.log.position(of: digest) {
                table[link: index].knows(position)
            } else {
                table[link: index].want(digest)
            }
        }
        table[link: index].requested = pulse.wants
    }

    /// Records that a member has restarted. Its uptime is counted from now.
    mutating func beganAnew(_ index: Int, at now: Instant, _ effects: inout Effects) {
        table.update(index) { $0.since = now }
        effects.changed(table.members.id(index))
    }
}
