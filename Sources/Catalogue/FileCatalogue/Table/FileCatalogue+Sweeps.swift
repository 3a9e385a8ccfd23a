internal import OrderedCollections
internal import Primitives

/// Work that an event causes for each of many files.
enum Sweep: Hashable, Sendable {
    /// Routes the files that were read from the disk.
    case restore
    /// Withholds the copies of a running node that has been away.
    case withhold
    /// Announces or confirms the files after either of these.
    case resume
    case readmitted
    case circles
    case confirmedClock
    case expiry
    case repeatAnnouncements
    case liveness(of: NodeID)
    case restart(of: NodeID)
    case announcements(of: NodeID, heardBefore: Instant)
    case recount(NodeID)
    case handOff(concerning: NodeID?)
    case substitutes
    case room
    case idleCopies
    /// Goes through the withdrawn files instead of the known ones.
    case withdrawals(concerning: NodeID)
    /// These publishers were banned, or no longer are.
    case bans(Set<NodeID>)
    case denial(publisher: NodeID)
    /// An exclusion has begun or ended. Nil stands for a whole branch.
    case exclusion(of: NodeID?)
    case leave, goodbye, filesLeftAlone

    /// Whether readers or the operator wait for it. It then goes before others, and hardly pauses.
    fileprivate var isUrgent: Bool {
        switch self {
        case .restore, .withhold, .bans, .circles, .denial, .exclusion, .leave, .goodbye, .filesLeftAlone: true
        case .resume, .readmitted, .confirmedClock, .expiry, .repeatAnnouncements, .liveness, .restart, .announcements,
            .recount, .handOff, .substitutes, .room, .idleCopies, .withdrawals:
            false
        }
    }

    /// Files without these marks are not concerned.
    fileprivate var marks: FileMarks {
        switch self {
        case .restore, .resume, .liveness, .restart, .withdrawals, .bans, .circles, .denial, .exclusion, .leave:
            []
        case .idleCopies, .withhold: .copy
        case .readmitted, .goodbye, .filesLeftAlone: .stored
        case .repeatAnnouncements: .repeating
        case .announcements, .recount, .handOff, .substitutes: .tracked
        case .confirmedClock, .expiry: .expiring
        case .room: .unsettled
        }
    }

    struct Progress: Sendable {
        var last: FileID?
        /// Whether the event has occurred again since the first step.
        var isRepeated = false
    }
}

// A sweep takes steps of `Limits.filesPerStep`, so that it neither delays other events nor fills the memory with messages.
extension FileCatalogue {
    /// Whether some files that were read from the disk have no route yet. `.wake` continues at once.
    public var isRestoring: Bool { sweeps[.restore] != nil }

    /// Whether a ban, a denial or another urgent change has yet to reach some files.
    public var isCatchingUp: Bool { sweeps.keys.contains(where: \.isUrgent) }

    /// How much longer to wait for a command that concerns all files. The value is a guess.
    public var catchUpPatience: Duration { .milliseconds(2) * files.count }

    /// Whether going through all files takes more than one step.
    var hasManyFiles: Bool { files.count > limits.filesPerStep }

    mutating func sweep(_ sweep: Sweep) {
        guard sweeps[sweep] == nil else {
            sweeps[sweep]?.isRepeated = true
            return
        }
        step(sweep, from: Sweep.Progress())
    }

    /// Only `.wake` continues, so the events that a step has caused are handled before the next one.
    mutating func continueSweeps() {
        guard let due = sweepDue, due <= now || isRestoring else { return }
        sweepDue = nil
        let urgent = isRestoring ? .restore : sweeps.keys.first(where: \.isUrgent)
        guard let sweep = urgent ?? (sweeps[.resume] != nil ? .resume : sweeps.keys.first),
            let progress = sweeps.removeValue(forKey: sweep)
        else { return }
        step(sweep, from: progress)
    }

    private mutating func step(_ sweep: Sweep, from progress: Sweep.Progress) {
        let ids =
            if case .withdrawals = sweep { withdrawals.files(after: progress.last, limit: limits.filesPerStep) } else {
                files.entries.ids(sweep.marks, after: progress.last, limit: limits.filesPerStep)
            }
        for file in ids { visit(file, for: sweep) }
        if case .announcements(let holder, _) = sweep { deliver(to: holder) }
        if sweep == .repeatAnnouncements { deliverAll() }
        if ids.count == limits.filesPerStep {
            sweeps[sweep] = Sweep.Progress(last: ids.last, isRepeated: progress.isRepeated)
        } else if progress.isRepeated {
            sweeps[sweep] = Sweep.Progress()
        } else if sweep == .idleCopies {
            capacity.idleCopies = exchange(&capacity.idleCopiesSoFar, with: .zero)
        } else if sweep == .restore, resumption != nil {
            turn.actions.append(.readHolderLists(after: nil))
        } else if sweep == .withhold {
            beginComparing()
        } else if sweep == .resume {
            endResumption()
        } else if case .liveness(let member) = sweep, comparisons[member] != nil {
            timers.addOnce(.compare, at: now)
        }
        guard !sweeps.isEmpty else { return }
        guard !isCatchingUp else { return sweepDue.bringForward(to: now + Constants.urgentPause) }
        let backlog =
            (outboxes.values.map(\.backlog) + inquiries.values.map(\.files.count)).max() ?? 0
        sweepDue.bringForward(
            to: now + (backlog > 2 * limits.filesPerStep ? Constants.backlogPause : Constants.stepPause))
    }

    private mutating func visit(_ file: FileID, for sweep: Sweep) {
        switch sweep {
        case .restore:
            files.unpack(file)
            for posting in files[file]?.postings ?? [] { noteEnd(posting.value.expires) }
            review(file)
        case .withhold: withhold(file)
        case .resume:
            files.unpack(file)
            resumeAfterRestart(file)
        case .confirmedClock: review(file)
        case .expiry: expire(file)
        case .circles: if file.isPrivate { markRouteChanged(file) }
        case .readmitted: announce(file)
        case .repeatAnnouncements: repeatAnnouncement(of: file)
        case .liveness(let member): followLiveness(of: member, for: file)
        case .restart(let member):
            if members.isAlive(member), let entry = files[file], entry.trackers.contains(member),
                entry.revalidation == nil
            {
                send(file, to: member, everything: false)
            }
        case .announcements(let holder, let moment): checkAnnouncement(of: file, by: holder, heardBefore: moment)
        case .recount(let member):
            if files[file]?.heard(from: member)?.state ?? .gone != .gone { timers.add(.updateCopies(file), at: now) }
        case .handOff(let member): handOff(file, concerning: member)
        case .substitutes: if !isRegularTracker(own, of: file) { timers.add(.updateCopies(file), at: now) }
        case .room: if files[file]?.placement?.shortSince != nil { updateCopies(of: file) }
        case .idleCopies: if isIdleCopy(file) { capacity.idleCopiesSoFar += length(of: file) }
        case .withdrawals(let member): followWithdrawal(of: file, member)
        case .bans(let publishers): followBans(of: publishers, for: file)
        case .denial(let publisher): if files[file]?.isPublisher(publisher) == true { review(file) }
        case .exclusion(let member): followExclusion(of: member, for: file)
        case .leave: beginHandover(of: file)
        case .goodbye: endHandover(of: file)
        case .filesLeftAlone: countIfAlone(file)
        }
    }
}
