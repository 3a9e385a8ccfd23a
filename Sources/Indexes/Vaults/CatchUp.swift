public import Primitives

/// Decides whether the records of this copy of a node count, and where they may be saved. Any start may be that of an older
/// copy: a backup, a copied directory, or a snapshot of the machine. See Sources/Design/Recovery.md#versions.
///
/// The runtime does what `duty` returns, and reports the result as an event. A duty that has failed is simply still there.
public struct CatchUp: Sendable {
    public enum Stage: Equatable, Sendable {
        /// The first questions are under way. Changes wait.
        case asking
        /// This copy was restored, and cannot tell whether its records are the newest. It refuses changes.
        case held
        /// No place has answered. This copy takes changes, and goes on asking.
        case serving
        case fetching(VaultVersion)
        /// A newer version cannot be fetched, for this reason. This copy refuses changes.
        case behind(String)
        /// The newer version is on the disk, and the next start takes it.
        case restarting
        /// No known version has to replace these records. There may be a fork.
        case current

        /// The table of transitions.
        func mayBecome(_ next: Stage) -> Bool {
            switch (self, next) {
            case (.asking, .held), (.asking, .serving), (.asking, .fetching), (.asking, .current): true
            case (.held, .serving), (.held, .fetching), (.held, .current): true
            case (.serving, .held), (.serving, .fetching), (.serving, .current): true
            case (.fetching, .held), (.fetching, .serving), (.fetching, .fetching), (.fetching, .current): true
            case (.fetching, .behind), (.fetching, .restarting): true
            case (.behind, .held), (.behind, .serving), (.behind, .fetching), (.behind, .current): true
            case (.current, .serving), (.current, .fetching): true
            case (.asking, _), (.held, _), (.serving, _), (.fetching, _), (.behind, _), (.restarting, _), (.current, _):
                self == next
            }
        }
    }

    public enum Event: Sendable {
        /// The members that may have the vault, and the stores.
        case places([VaultPlace])
        /// The questions of a duty are under way.
        case asked([VaultPlace])
        case answered([(place: VaultPlace, answer: VaultPlace.Answer)])
        /// A member is back, or has started again.
        case heard(VaultPlace)
        /// A place has shown a version that is not this copy's latest.
        case doubted(VaultPlace)
        /// A member has names of this node from which this copy's do not descend.
        case namesDiverged(Lineage)
        /// The steps in the database.
        case changed([Lineage.Step])
        /// Whether another copy runs now.
        case duplicate(Bool)
        /// The machine may have been set back together with its memory.
        case wasSuspended
        case fetched(Fetch)
        /// The record is on the disk, and the database now has these steps.
        case saved(Record, [Lineage.Step])
        case counted(SpendingBound)
        /// The owner puts this copy into service, with its own records or with those of the other side of a fork.
        case takeOver(keepsRecords: Bool, at: WallTime)
        /// The records are about to be read for a version, with these settings.
        case reading(settingsDigest: String?, mark: SpendingMark? = nil, at: WallTime)
        /// A place has the vault.
        case confirmed
        /// The store that has it.
        case stored(url: String?)
    }

    public enum Fetch: Sendable {
        /// This version is on the disk, with all steps of its records. It may be a successor of the wanted one.
        case complete(VaultVersion)
        /// Nothing was fetched, since the records here have the version's digest.
        case needless
        case failed(String)
    }

    /// What has to be written in one transaction.
    public struct Record: Equatable, Sendable {
        public let state: VaultState
        /// If not nil, these steps are added to those in the database, and then a new one.
        public let merged: [Lineage.Step]?
        /// Whether changes that were held for newer records now count like others.
        public let releasesHeldChanges: Bool
    }

    public enum Duty: Equatable, Sendable {
        /// Count as spent what another run may have sent.
        case count(SpendingBound)
        /// Write `record`.
        case save
        /// - Parameter unlessSame: whether equal digests make it needless.
        case fetch(VaultVersion, unlessSame: Bool)
        case ask([VaultPlace])
        case restart
    }

    public private(set) var stage: Stage
    public private(set) var state: VaultState
    public private(set) var places: VaultPlaces
    public private(set) var hasDuplicate = false
    /// Whether this copy was restored, and the vault that it has had is gone. Members delete it when a node leaves.
    public private(set) var hasMissedVault = false
    /// Lineages of names that members have.
    private(set) var names: [Lineage] = []
    let wasRestored: Bool
    private var stored: Lineage
    private var merged: [Lineage.Step]?
    private var saved: Record?
    private var uncounted: [SpendingBound] = []
    /// The state before this run's first version, and the time of that version.
    private var firstVersion: (before: VaultState, time: Int64)?
    /// The last version that was fetched, with all its steps.
    private var examined: VaultVersion?
    private var refetching = Backoff()
    /// Whether `node.yaml` has been read for a version since this copy was made. Correcting its addresses before that is no change.
    private var followsSettings: Bool

    /// - Parameter steps: those in the database.
    public init(of own: NodeID, _ state: VaultState, steps: [Lineage.Step]) {
        (self.state, stored, places) = (state, Lineage(steps), VaultPlaces(of: own))
        (wasRestored, followsSettings) = (state.isRestored, !state.isRestored)
        stage = state.isRestored || state.isKeptElsewhere || state.isDamaged == true ? .asking : .serving
    }

    /// That of the records in the database.
    public var lineage: Lineage {
        var lineage = stored
        lineage.term = state.term
        return lineage
    }

    public var record: Record { Record(state: state, merged: merged, releasesHeldChanges: stage == .current) }
    /// Whether the database has yet to follow a decision on a fork.
    var isMerging: Bool { merged != nil }

    public func duty(at now: Instant) -> Duty? {
        if let bound = uncounted.first { return .count(bound) }
        switch stage {
        case .fetching(let version):
            let isSound = state.isDamaged != true && state.choice == nil
            return .fetch(version, unlessSame: isSound && lineage.hasChanges(of: version.lineage))
        case .restarting: return record != saved ? .save : .restart
        case .asking, .held, .serving, .behind, .current:
            // Asking comes first, so that a full disk does not keep changes waiting.
            let due = places.entries.filter {
                !$0.isAwaited && longestPause(for: $0) != nil && $0.backoff.isOver(at: now)
            }
            return !due.isEmpty ? .ask(due.map(\.place)) : record != saved ? .save : nil
        }
    }

    /// The first event has to be `places`.
    public mutating func handle(_ event: Event, at now: Instant) {
        switch event {
        case .places(let all): places.follow(all, keepingReferred: state.isRestored)
        case .asked(let asked):
            for place in asked { places.update(place) { ($0.isAwaited, $0.isDoubted) = (true, false) } }
        case .answered(let answers): take(answers, at: now)
        case .heard(let place):
            if case .versions(_, keepsForks: true) = places[place]?.answer {
                places.update(place) { $0.backoff.reset() }
            } else {
                doubt(place)
            }
        case .doubted(let place): places.update(place) { $0.isDoubted = true }
        case .namesDiverged(let other):
            guard !names.contains(other) else { return }
            names = names.suffix(Self.namesLimit - 1) + [other]
            doubt(nil)
        case .changed(let steps): follow(steps)
        case .duplicate(let isThere): if exchange(&hasDuplicate, with: isThere) != isThere { doubt(nil) }
        case .wasSuspended:
            places.update { $0 = VaultPlaces.Entry(place: $0.place) }
        case .fetched(let result): return take(result, at: now)
        case .saved(let record, let steps):
            if merged == record.merged { merged = nil }
            saved = Record(state: record.state, merged: nil, releasesHeldChanges: record.releasesHeldChanges)
            follow(steps)
        case .counted(let bound): uncounted.removeAll { $0 == bound }
        case .takeOver(let keepsRecords, let time): takeOver(keepingRecords: keepsRecords, at: time)
        case .reading(let digest, let mark, let time): noteReading(digest, mark, at: time)
        case .confirmed: state.isKeptElsewhere = true
        case .stored(let url): state.store = url
        }
        switch stage {
        case .asking: if places.areAllAsked { review(at: now) }
        case .held, .serving, .behind, .current: review(at: now)
        case .fetching, .restarting: break
        }
    }

    // MARK: Events

    /// As many as there are members that get names.
    private static let namesLimit = 32

    private mutating func take(_ answers: [(place: VaultPlace, answer: VaultPlace.Answer)], at now: Instant) {
        for (place, answer) in answers where places[place] != nil || state.isRestored {
            let isFirst = places[place]?.hasAnswered != true
            places.note(answer, of: place)
            guard let entry = places[place] else { continue }
            let longest = longestPause(for: entry) ?? .seconds(2)
            places.update(place) { $0.backoff.begin(upTo: longest, at: now) }
            // Two copies that run would otherwise raise each other's figures without end.
            for version in entry.all where isFirst && isUncounted(version) {
                uncounted.append(version.note.bound)
            }
        }
    }

    /// A place that answers late may have a higher bound than the one that has answered first.
    private func isUncounted(_ version: VaultVersion) -> Bool {
        let earlier = firstVersion.flatMap { version.note.readAt.milliseconds < $0.time ? $0.before : nil }
        return (earlier ?? state).lacksSpending(of: version, with: lineage)
    }

    private mutating func take(_ result: Fetch, at now: Instant) {
        guard case .fetching(let version) = stage else { return }
        switch result {
        case .complete(let complete):
            examined = complete
            if state.isBehind(complete, with: lineage) { return enter(.restarting) }
            if complete.pointer != version.pointer { return take(.failed("Another copy is changing them."), at: now) }
        case .needless: state.take(version, over: lineage, at: version.note.readAt)
        case .failed(let reason):
            refetching.begin(upTo: .seconds(300), at: now)
            doubt(nil)
            return enter(.behind(reason))
        }
        review(at: now)
    }

    private mutating func takeOver(keepingRecords: Bool, at time: WallTime) {
        guard gate != .waiting, gate != .restarting else { return }
        guard keepingRecords else {
            state.choice = otherSide.map { VaultState.Choice(own: lineage.head, other: $0.lineage.head) }
            return refetching.reset()
        }
        let others = sides.map(\.lineage) + names
        if isUndecided { merged = (merged ?? []) + others.flatMap(\.steps) }
        state.beginTerm(after: others.map(\.term).max() ?? 0, at: time)
        state.acceptRecords()
    }

    private mutating func noteReading(_ digest: String?, _ mark: SpendingMark?, at time: WallTime) {
        guard mayMakeVersions else { return }
        if followsSettings, state.settingsDigest ?? digest != digest { merged = merged ?? [] }
        let before = state
        state.noteReading(at: time)
        firstVersion = firstVersion ?? (before, state.readAt)
        (state.settingsDigest, state.mark, followsSettings) = (digest, mark, true)
    }

    /// Reports of the database may overtake each other, and its steps only grow.
    private mutating func follow(_ steps: [Lineage.Step]) { stored = Lineage(stored.steps + steps) }

    private mutating func doubt(_ place: VaultPlace?) {
        places.update(place) { entry in
            entry.isDoubted = true
            entry.backoff.reset()
        }
    }

    // MARK: The next stage

    /// The versions without a descendant at their places.
    var heads: [VaultVersion] { sides.filter { !$0.isInAnnex } }

    /// Also those in annexes.
    var sides: [VaultVersion] {
        places.sides.map { version in
            examined.flatMap { $0.lineage.head == version.lineage.head ? version.completed(by: $0.lineage.steps) : nil }
                ?? version
        }
    }

    private mutating func review(at now: Instant) {
        overruleIfChosen()
        // Beside a copy that runs, each of its changes would cause a restart.
        let mayFetch = !isMerging && (!hasDuplicate || state.isRestored || state.choice != nil)
        let newer = mayFetch ? sides.filter { state.isBehind($0, with: lineage) } : []
        if let best = VaultVersion.best(of: newer, current: places.current) {
            if case .behind = stage, !refetching.isOver(at: now) { return }
            return enter(.fetching(best))
        }
        state.choice = nil
        if state.isRestored {
            // A backup that knows of no vault may be all that there is.
            guard places.isConclusive else { return enter(state.isKeptElsewhere ? .held : .serving) }
            let ancestors = heads.filter { lineage.hasChanges(of: $0.lineage) }
            guard otherSide == nil || !ancestors.isEmpty || !state.isKeptElsewhere else { return enter(.held) }
            state.term = ancestors.map(\.lineage.term).reduce(state.term, max)
            (state.isRestored, hasMissedVault) = (false, state.isKeptElsewhere && sides.isEmpty)
        }
        if sides.isEmpty, places.entries.allSatisfy(\.hasAnswered) { state.acceptRecords() }
        enter(places.isSilent ? .serving : .current)
    }

    /// The owner has gone back to these records, and so has decided against the versions of that time.
    private mutating func overruleIfChosen() {
        guard let until = state.overrulesUntil, !isMerging else { return }
        let overruled = sides.filter { $0.note.readAt.milliseconds <= until && !lineage.descends(from: $0.lineage) }
        guard !overruled.isEmpty else { return }
        merged = overruled.flatMap(\.lineage.steps)
        state.term = overruled.map(\.lineage.term).reduce(state.term, max)
    }

    private mutating func enter(_ next: Stage) {
        precondition(stage.mayBecome(next), "catching up follows its table of transitions")
        stage = next
    }

    /// Nil if there is no reason to ask the place again.
    private func longestPause(for entry: VaultPlaces.Entry) -> Duration? {
        if state.isRestored { return .seconds(20) }
        if entry.isDoubted {
            // In silence, that is one question in five minutes, however many members there are.
            return .seconds(entry.isStore ? 60 : stage == .current ? 6 * 3600 : 300 * places.entries.count)
        }
        return entry.all.allSatisfy { lineage.descends(from: $0.lineage) } ? nil : .seconds(3600)
    }
}
