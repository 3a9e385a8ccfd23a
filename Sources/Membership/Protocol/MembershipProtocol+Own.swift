internal import Primitives

/// The state from which this node makes its own statements: its card, its statuses and its departure.
struct OwnStatements: Sendable {
    enum Phase: Equatable, Sendable {
        case silent
        case participating
        case gone
    }

    struct Facts: Equatable, Sendable {
        var remaining = QuantisedByteCount.nothing
        var load: UInt8 = 0
        var freeDisk = QuantisedByteCount.nothing
    }

    var phase = Phase.silent
    /// The highest version that any of this node's own statements ever had.
    var lastVersion: UInt64
    /// The version of the last urgent status, which must reach all members at once.
    var urgentVersion: UInt64 = 0
    /// The length of a file that clients request and that this node lacks the allowance to send.
    var unaffordableLength = ByteCount.zero
    var facts = Facts()
    /// The content of the last status that this node drafted (prepared for signing), and the time of the draft.
    var draft: (facts: Facts, coordinate: NetworkCoordinate?, at: Instant)?
    /// Whether this node's card is newer than the last status that it drafted. The operator may then have changed the
    /// share, so a change of the remaining bytes is urgent.
    var hasNewCard = false
    /// This node's card from before the last restart, as it was stored. The other members have this card.
    var persistedCard: ContactCard?
    /// Members that suspect this node, while this node considers them dead or departed. This node sends them its next
    /// status.
    var statusRecipients: [NodeID] = []

    /// Limits how often this node signs a new status.
    var statuses = TokenBucket()
    /// Limits how often accusations make this node sign a new status.
    var refutations = TokenBucket()

    var duplicateIdentityWatch = DuplicateIdentityWatch()

    static let statusRecipientLimit = 32

    var isParticipating: Bool { phase == .participating }
}

extension MembershipProtocol {
    mutating func start(_ wallTime: WallTime, at now: Instant, _ effects: inout Effects) {
        guard ownStatements.phase == .silent else { return }
        ownStatements.phase = .participating
        calendar = (wallTime, now)
        table.begin(at: now)
        speakAbove(own.card.value)
        raiseVersion(urgently: true, at: now, &effects)
        // The lowest bit is set, because zero means that there is no log.
        table.log.epoch = UInt32(truncatingIfNeeded: SeededGenerator.mix(ownStatements.lastVersion)) | 1
        effects.records.append(.news(own.card.part(MemberNews.card)))
        sampleShares()
        deadProbeDue = now + deadProbeInterval
        distantProbe.due = now + part(of: settings.firstFarSpacing)
        reviewDue = now + settings.reviewSpacing / 2 + part(of: settings.reviewSpacing / 2)
        // The neighbours are chosen before the change log gets its first entry, so that they receive all changes since
        // the start.
        isViewStale = true
        redrawStaleView(at: now)
        if !isOwnCardKnown { table.log.append(.card(own.card.value)) }
        beginIntroduction(at: now, &effects)
    }

    /// When to draft a new status. Urgent changes are reported immediately; others at most once in a pulse interval,
    /// and only as often as the rate control allows. A status is always renewed before it is too old.
    var statusDue: Instant? {
        guard ownStatements.isParticipating, let (drafted, _, at) = ownStatements.draft else { return nil }
        guard isWorthTelling(since: drafted, at: at) else {
            guard hasMoved else { return at + settings.statusAge }
            return at + min(max(renewal, untilAffordable(keeping: statusRate.burst / 2, at: at)), settings.statusAge)
        }
        if isUrgentChange(from: drafted) { return at }
        return at + max(pulse, untilAffordable(at: at))
    }

    /// How long the rate control delays a new status. `kept` is the number of statuses that must remain in the budget.
    /// A status that only reports a new coordinate can wait. So some of the budget is kept for statuses that report
    /// changes of the remaining bytes or the load.
    private func untilAffordable(keeping kept: Int = 0, at now: Instant) -> Duration {
        guard settings.pulse == nil else { return .zero }
        var rate = statusRate
        rate.burst -= kept
        return ownStatements.statuses.untilNext(of: rate, at: now)
    }

    /// How often the rate control allows a new status.
    private var statusRate: TokenRate { rateControl.statuses(members: table.members.presentCount + 1) }

    /// Whether the measured values have changed enough for a new status. The load changes all the time, so a change by
    /// one load class counts only while at least half of the budget for statuses is left.
    private func isWorthTelling(since drafted: OwnStatements.Facts, at now: Instant) -> Bool {
        let facts = ownStatements.facts
        guard drafted.remaining == facts.remaining, drafted.freeDisk == facts.freeDisk else { return true }
        let change = abs(Int(drafted.load) - Int(facts.load))
        return change > 1
            || change == 1 && (settings.pulse != nil || !ownStatements.statuses.isLow(statusRate, at: now))
    }

    /// The age at which a status is renewed if only the coordinate has changed.
    private var renewal: Duration {
        let age = (ownStatements.draft?.at ?? own.since) - own.since
        return age < settings.firstMovedAge * 2 ? settings.firstMovedAge : settings.movedAge
    }

    /// Whether other members must know the change at once. This is so if this node has run out of allowance, or has
    /// some again, or lends far more than before. It is also so if this node can no longer afford a file that clients request, or if the remaining
    /// bytes have changed together with the card.
    private func isUrgentChange(from drafted: OwnStatements.Facts) -> Bool {
        let (before, remaining) = (drafted.remaining, ownStatements.facts.remaining)
        let fallsShort =
            before.byteCount >= ownStatements.unaffordableLength
            && remaining.byteCount < ownStatements.unaffordableLength
        let lendsAgain = remaining.byteCount / 16 > max(before.byteCount, own.card.value.share / 1024)
        return fallsShort || lendsAgain || (before == .nothing) != (remaining == .nothing)
            || ownStatements.hasNewCard && before != remaining
    }

    mutating func draftStatusIfDue(at now: Instant, _ effects: inout Effects) {
        guard let due = statusDue, due <= now, let drafted = ownStatements.draft?.facts else { return }
        raiseVersion(urgently: isUrgentChange(from: drafted), at: now, &effects)
    }

    /// Drafts a status with a new version. The status may refute votes against this node, so it must not wait for a
    /// slow disk. It is therefore sent before its version is stored. If the node stops in between, the version is lost.
    /// Members that have the status then send it back, and the node signs a newer one.
    mutating func raiseVersion(urgently isUrgent: Bool, at now: Instant, _ effects: inout Effects) {
        ownStatements.lastVersion = StatementVersion.next(after: ownStatements.lastVersion, at: wallTime(at: now))
        if isUrgent { ownStatements.urgentVersion = ownStatements.lastVersion }
        let facts = ownStatements.facts
        ownStatements.draft = (facts, vivaldi.coordinate, now)
        ownStatements.hasNewCard = false
        hasMoved = false
        _ = ownStatements.statuses.spend(statusRate, at: now)
        effects.records.append(.ownVersion(ownStatements.lastVersion))
        let status = ResourceStatus(
            node: own.id.short, version: ownStatements.lastVersion, remaining: facts.remaining, load: facts.load,
            freeDisk: facts.freeDisk, coordinate: vivaldi.coordinate)
        effects.append(.sign(.status(status)))
    }

    /// Signs a status with a higher version than `version`. The status refutes a suspicion, a vote or a departure, or
    /// replaces a status that this node has forgotten. Does nothing if a newer status is already being signed.
    mutating func refute(_ version: UInt64, at now: Instant, _ effects: inout Effects) {
        guard ownStatements.isParticipating, version >= own.version, version >= ownStatements.lastVersion,
            ownStatements.refutations.spend(settings.refutations(pulse), at: now)
        else { return }
        health.worsen()
        ownStatements.lastVersion = max(ownStatements.lastVersion, version)
        raiseVersion(urgently: true, at: now, &effects)
    }

    mutating func signed(_ news: Verified<MemberNews>, at now: Instant, _ effects: inout Effects) {
        switch news.value {
        case .card: break
        case .vote: take([news], Forwarding(), at: now, &effects)
        case .status(let status):
            guard status.node == own.id.short, status.version > own.version else { return }
            table.updateOwn { $0.status = news.part { _ in status } }
            table.log.append(news.value)
            effects.changed(own.id)
            if status.version <= ownStatements.urgentVersion { passOnAtOnce(news.value, at: now) }
            sendOwedStatus(at: now, &effects)
        case .departure(let departure):
            guard departure.node == own.id.short else { return }
            table.updateOwn {
                $0.departure = news.part { _ in departure }
                $0.liveness = .left
                $0.conditionSince = now
            }
            effects.changed(own.id)
            effects.records.append(.news(news))
            // The departure is sent only once, and the neighbours may be unreachable. So it also goes to some other
            // members.
            for id in view.members + strangers() {
                effects.append(.send(Envelope(.probe(number: nextNumber()), news: [news.value]), to: id))
            }
            ownStatements.phase = .gone
        }
    }

    /// Sends the newest status to members that consider this node dead. The status is sent with a probe, because the
    /// answer to a probe shows whether the member still considers this node dead.
    private mutating func sendOwedStatus(at now: Instant, _ effects: inout Effects) {
        guard let status = own.status?.value else { return }
        for id in ownStatements.statusRecipients {
            effects.append(.send(Envelope(.probe(number: nextNumber()), news: [.status(status)]), to: id))
        }
        ownStatements.statusRecipients = []
    }

    mutating func leave(at now: Instant, _ effects: inout Effects) {
        guard ownStatements.isParticipating else { return }
        ownStatements.lastVersion = StatementVersion.next(after: ownStatements.lastVersion, at: wallTime(at: now))
        effects.records.append(.ownVersion(ownStatements.lastVersion))
        effects.append(.sign(.departure(Departure(node: own.id.short, version: ownStatements.lastVersion))))
    }

    /// Changes to another network. All data about the old network is deleted.
    mutating func admitted(
        _ card: Verified<ContactCard>, _ news: [Verified<MemberNews>],
        _ certificates: [Verified<MembershipCertificate>], at now: Instant, _ effects: inout Effects
    ) {
        guard card.value.nodeID == own.id else { return }
        for index in table.members.indices.reversed() { forget(index, &effects) }
        enter(card.value.network, certificates, &effects)
        table.updateOwn {
            $0.card = card
            $0.liveness = .alive
            $0.departure = nil
        }
        noteInviter(on: card.value.certificate)
        effects.records += [.forget(own.id), .news(card.part(MemberNews.card))]
        effects.changed(own.id)
        take(news, .none, at: now, &effects)
        guard ownStatements.phase != .silent else { return }
        ownStatements.phase = .participating
        speakAbove(card.value)
        raiseVersion(urgently: true, at: now, &effects)
        // The new card was created during admission, so no member has it yet. This node now sends it to some members.
        beginIntroduction(at: now, &effects)
        isViewStale = true
    }

    /// Sends the new card to the other members at once, because the old card may contain an address that is no longer
    /// valid.
    mutating func renewed(_ card: Verified<ContactCard>, at now: Instant, _ effects: inout Effects) {
        guard card.value.nodeID == own.id, card.value.version > own.card.value.version else { return }
        ownStatements.hasNewCard = true
        table.updateOwn { $0.card = card }
        speakAbove(card.value)
        effects.records.append(.news(card.part(MemberNews.card)))
        effects.changed(own.id)
        guard ownStatements.isParticipating else { return }
        table.log.append(.card(card.value))
        passOnAtOnce(.card(card.value), at: now)
        // If the operator changes this node's limits, both the card and the status change. The status may have been
        // signed before the card, so this node passes the status on here too.
        if let status = own.status?.value { passOnAtOnce(.status(status), at: now) }
    }

    /// Makes the versions of all further statements of this node higher than the version of its card.
    private mutating func speakAbove(_ card: ContactCard) {
        ownStatements.lastVersion = max(ownStatements.lastVersion, card.version)
    }
}
