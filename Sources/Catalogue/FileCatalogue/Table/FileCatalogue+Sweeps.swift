internal import OrderedCollections
internal import Primitives

/// Work that an event causes for each of many files.
enum Sweep: Hashable, Sendable {
    /// Routes the files that were read from the disk.
    case restore
    /// Announces or confirms them.
    case resume
    case readmitted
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

    /// Files without these marks are not concerned.
    fileprivate var marks: FileMarks {
        switch self {
        case .restore, .liveness, .restart: []
        case .resume, .readmitted: .stored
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
        guard let sweep = [.restore, .resume].first(where: sweeps.keys.contains) ?? sweeps.keys.first,
            let progress = sweeps.removeValue(forKey: sweep)
        else { return }
        step(sweep, from: progress)
    }

    private mutating func step(_ sweep: Sweep, from progress: Sweep.Progress) {
        let ids = files.entries.ids(sweep.marks, after: progress.last, limit: limits.filesPerStep)
        for file in ids { visit(file, for: sweep) }
        if case .announcements(let holder, _) = sweep { deliver(to: holder) }
        if sweep == .repeatAnnouncements { deliverAll() }
        if ids.count == limits.filesPerStep {
            sweeps[sweep] = Sweep.Progress(last: ids.last, isRepeated: progress.isRepeated)
        } else if progress.isRepeated {
            sweeps[sweep] = Sweep.Progress()
        }
        guard !sweeps.isEmpty else { return }
        let backlog =
            (outboxes.values.map { $0.failures == 0 ? $0.count : 0 } + inquiries.values.map(\.files.count)).max() ?? 0
        sweepDue.bringForward(
            to: now + (backlog > 2 * limits.filesPerStep ? Constants.backlogPause : Constants.stepPause))
    }

    private mutating func visit(_ file: FileID, for sweep: Sweep) {
        switch sweep {
        case .restore:
            files.unpack(file)
            for posting in files[file]?.postings ?? [] { noteEnd(posting.value.expires) }
            review(file)
        case .resume:
            files.unpack(file)
            resumeAfterRestart(file)
        case .confirmedClock: review(file)
        case .expiry: expire(file)
        case .readmitted: announce(file)
        case .repeatAnnouncements: repeatAnnouncement(of: file)
        case .liveness(let member): followLiveness(of: member, for: file)
        case .restart(let member):
            if members.isAlive(member), files[file]?.trackers.contains(member) == true {
                send(file, to: member, everything: false)
            }
        case .announcements(let holder, let moment): checkAnnouncement(of: file, by: holder, heardBefore: moment)
        case .recount(let member):
            if files[file]?.heard(from: member)?.state ?? .gone != .gone { timers.add(.updateCopies(file), at: now) }
        case .handOff(let member): handOff(file, concerning: member)
        case .substitutes: if !isRegularTracker(own, of: file) { timers.add(.updateCopies(file), at: now) }
        case .room: if files[file]?.placement?.shortSince != nil { updateCopies(of: file) }
        }
    }
}
