import Primitives

/// Follows the cards through reboots, renames, wrapping counters and changes of the setting.
extension MachineCount {
    /// What a reading has shown of the metered cards.
    struct Progress {
        /// Their traffic since the last reading, and the part of it that is in the period.
        var traffic = TwoWayTraffic.zero
        var inPeriod = TwoWayTraffic.zero
        /// Whether one has vanished or started its counters again, so that its last bytes are missing.
        var hasLoss = false
        /// For how long no record makes up for that.
        var gap = Duration.zero
        /// Whether one was read for the first time, and whether its earlier traffic had to be guessed.
        var hasFirst = false
        var hasGuessedFirst = false
    }

    /// - Parameters:
    ///   - own: what the node has spent since the last call.
    ///   - isRunning: false if the node has been stopped meanwhile.
    mutating func read(
        _ reading: MachineReading, metering setting: MeteredCards, own: (sent: ByteCount, received: ByteCount),
        isRunning: Bool, records: Records
    ) -> Progress {
        let (wasRead, isNewSetting) = (isRead, setting != metered)
        if !wasRead { countUnread(sent: own.sent, received: own.received, at: reading.at) }
        let wereMetered = cards.indices.filter { isMetered(cards[$0]) }
        metered = setting
        for index in cards.indices where isNewSetting {
            cards[index].isNamed = setting.names.contains(cards[index].name)
        }
        let progress = follow(reading, isNewSetting: isNewSetting, records: records)
        // A card that the owner no longer names because it is gone has been billed all the same.
        for place in wereMetered.reversed() where !cards[place].isPresent && !isMetered(cards[place]) {
            carry(cards.remove(at: place))
        }
        last = LastReading(boot: reading.boot, at: reading.at, highestIndex: reading.cards.map(\.index).max() ?? 0)
        isRead = meteredCards.contains(where: \.isPresent)
        if progress.gap > Self.shortestGap { gaps += progress.gap }
        hasGuess = hasGuess || progress.hasGuessedFirst
        var added = progress.traffic
        if wasRead, progress.hasLoss {
            // Whatever else is missing, the node knows what it has sent itself.
            let missing = TwoWayTraffic(sent: own.sent) - (isRunning ? progress.traffic : .zero)
            carried.add(missing)
            added = added + missing
        } else if !wasRead, isRead {
            let twice = unread.min(progress.inPeriod)
            carried.subtract(twice)
            if progress.hasFirst { ownInBefore = ownInBefore + (unread - twice) }
            (unread, added) = (.zero, added - twice)
        }
        remember(added, at: reading.at)
        forgetGoneCards()
        return progress
    }

    private mutating func follow(_ reading: MachineReading, isNewSetting: Bool, records: Records) -> Progress {
        let isSameBoot = last?.boot == reading.boot
        let known = isSameBoot ? Set(cards.filter { $0.isBillable && $0.isPresent }.compactMap(\.index)) : []
        let billable = Set(reading.billable(known: known).prefix(Self.cardLimit).map(\.index))
        let places = places(of: reading.cards, isSameBoot: isSameBoot)
        var progress = Progress()
        for place in cards.indices where cards[place].isPresent && !places.contains(place) {
            (cards[place].isPresent, cards[place].index) = (false, nil)
            if isMetered(cards[place]) { noteLoss(until: isSameBoot ? reading.at : reading.bootedAt, in: &progress) }
        }
        for (card, place) in zip(reading.cards, places) {
            let (isBillable, isNamed) = (billable.contains(card.index), metered.names.contains(card.name))
            if let place {
                if metered == .billable, !isNewSetting { noteRole(isBillable: isBillable, at: place) }
                (cards[place].isBillable, cards[place].isNamed) = (isBillable, isNamed || cards[place].isNamed)
                count(card, at: place, reading, records, &progress)
            } else if isBillable || isNamed {
                let new = CardCount(
                    name: card.name, counters: .zero, isPresent: false, isBillable: isBillable, isNamed: isNamed)
                cards.append(new)
                if let last, !isSameBoot || card.index > last.highestIndex {
                    count(card, at: cards.count - 1, reading, records, &progress)
                } else {
                    begin(card, at: cards.count - 1, reading, records, &progress)
                }
            }
        }
        return progress
    }

    /// For each card, the place of its count. A card that is created again continues the count of its name.
    private func places(of present: [NetworkCard], isSameBoot: Bool) -> [Int?] {
        var places = present.map { card in isSameBoot ? cards.firstIndex { $0.index == card.index } : nil }
        for place in cards.indices where !places.contains(place) {
            let match = present.indices.first { places[$0] == nil && present[$0].name == cards[place].name }
            if let match { places[match] = place }
        }
        return places
    }

    /// A card that becomes a part of a bridge keeps what it has counted, and the bridge counts from then on.
    private mutating func noteRole(isBillable: Bool, at place: Int) {
        guard cards[place].isBillable != isBillable else { return }
        if !isBillable { carry(cards[place]) }
        (cards[place].counted, cards[place].before, cards[place].first) = (Tally(), .zero, nil)
    }

    private mutating func begin(
        _ card: NetworkCard, at place: Int, _ reading: MachineReading, _ records: Records, _ progress: inout Progress
    ) {
        (cards[place].index, cards[place].counters, cards[place].isPresent) = (card.index, card.counters, true)
        cards[place].first = CountedSpan(traffic: card.counters, since: reading.bootedAt, until: reading.at)
        let isCount = cards[place].estimateBefore(from: start, record: records(card.name, start))
        guard isMetered(cards[place]) else { return }
        (progress.hasFirst, progress.hasGuessedFirst) = (true, progress.hasGuessedFirst || !isCount)
    }

    private mutating func count(
        _ card: NetworkCard, at place: Int, _ reading: MachineReading, _ records: Records, _ progress: inout Progress
    ) {
        guard let last else { return }
        let (old, isSameBoot) = (cards[place], last.boot == reading.boot)
        let isSame = isSameBoot && old.isPresent && old.index ?? card.index == card.index
        let growth = isSame ? old.growth(to: card.counters, within: reading.at - last.at) : nil
        let span = CountedSpan(
            traffic: growth ?? card.counters, since: isSameBoot ? last.at : reading.bootedAt, until: reading.at)
        // A clock that was set back must not hide bytes.
        let inPeriod = reading.at < start ? span.traffic : span.traffic(from: start)
        (cards[place].name, cards[place].index) = (card.name, card.index)
        (cards[place].counters, cards[place].isPresent) = (card.counters, true)
        cards[place].counted.add(inPeriod)
        let (isLost, isSplit) = (growth == nil && old.isPresent, start - span.since > Self.shortestGap)
        let isLong = reading.at - last.at > Self.shortestGap
        let record = isLost && isLong || isSplit ? records(card.name, start) : nil
        if let record { cards[place].counted.add(record.traffic - cards[place].before - cards[place].counted.all) }
        guard isMetered(cards[place]) else { return }
        (progress.traffic, progress.inPeriod) = (progress.traffic + span.traffic, progress.inPeriod + inPeriod)
        hasGuess = hasGuess || isSplit && span.traffic != .zero
        guard isLost else { return }
        let isMadeUp = record?.partMissing(from: start, to: reading.at) == 0
        noteLoss(until: isMadeUp ? last.at : isSameBoot ? reading.at : reading.bootedAt, in: &progress)
    }

    private func noteLoss(until end: WallTime, in progress: inout Progress) {
        progress.hasLoss = true
        progress.gap = max(progress.gap, end - max(last?.at ?? end, start))
    }

    private mutating func forgetGoneCards() {
        while cards.count > Self.cardLimit,
            let place = cards.firstIndex(where: { !$0.isPresent }) ?? cards.firstIndex(where: { !isMetered($0) })
        {
            let card = cards.remove(at: place)
            if isMetered(card) { carry(card) }
        }
    }

    private mutating func carry(_ card: CardCount) {
        (carried, carriedBefore) = (carried + card.counted, carriedBefore + card.before)
    }
}
