import Allowance
import CLinux
import Catalogue
import Edge
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import ServiceLifecycle
import Storage
import Transport
import Workers

/// Regularly tells the overlay (the node's state machine) the date and time, the free disk space, and what readers do.
struct PeriodicTasks: Service {
    let inbox: Inbox
    let folder: PieceFolder
    let allowance: LockedAllowance
    let settings: Settings
    let limits: SendingLimits
    let alerts: ActiveAlerts
    let writeQueue: DurableWriteQueue
    let routing: Edge.RoutingTable
    let bill: BillService
    let clock: SystemClock
    let checkedClock: CheckedClock
    let suspensions: SuspensionWatch
    let supported: SupportedCopies
    let gate: CatchUpGate

    /// The alerts that do not make the periodic checks run more often; all other alerts do. Frequent checks would not
    /// clear these alerts sooner: other code clears them, or they last until a new day or period.
    private static let networkAlerts: Set<Alert.Kind> = [
        .portBlocked, .datagramsBlocked, .twin, .network, .address, .locations, .settings, .certificate,
        .networkNameCertificate, .networkName, .strangers, .accessLog, .readersRefused, .budget, .systemCalls,
        .ignoredSettings, .readersLimited, .proxyChain, .bill, .notify, .background, .endedSinceBackup, .links,
        .membersWithoutHTTPS, .supporterSilent, .diskSlow, .diskNearlyFull, .lookUps, .requests,
    ]
    /// How long an alert about a full or read-only disk stays after it was last raised. The alert then ends as soon as
    /// a small test write succeeds.
    static let quiet = Duration.seconds(5)
    /// Like `quiet`, but for an alert about a failing disk or too many open files.
    static let longQuiet = Duration.seconds(60)

    /// How often leases are reviewed. A lease is a number of bytes that are recorded on disk as spent before they are
    /// sent. A lease should cover about a second of sending. If a burst has made a lease too large, the review reduces
    /// the lease, since all leased bytes count as sent after a crash.
    static let reviewInterval = Duration.seconds(1)
    private static let tidyingInterval = Duration.seconds(120)

    /// Sends the overlay its first events. Call this before any other service starts.
    func begin(_ parked: ParkedOverlay) {
        let overlay = parked.initial
        Self.check(folder, alerts)
        measure(held: overlay.catalogue.heldForOthers)
        // This time is unconfirmed. The first reading of `TrustedClock` will show whether it is right.
        let hasNeighbours = overlay.membership.peerClocks(at: clock.now).possible > 0 || !checkedClock.isPlausible
        let reading = TrustedClock.Reading(
            time: SystemClock.wallTime, doubt: hasNeighbours ? .unheard : nil, isConfirmed: false)
        inbox.post(.start(reading.time, isConfirmed: reading.isConfirmed))
        inbox.post(.line(.bound(settings.speedBound)))
        let status = status(of: overlay.ledger.state, at: reading)
        if status == .uncertain || !SystemClock.isSynchronised {
            followOverlap(overlay.ledger.state, at: reading, status)
        }
        if status == .uncertain { warn(of: reading, overlay.ledger.state, status) }
        allowance.end(by: status)
        followDiskDelay()
        allowance.renew()
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var reviewed = ContinuousClock.now
            var next = reviewed + TrustedClock.troubledInterval
            var trusted = TrustedClock(wall: SystemClock.wallTime, at: clock.now, isPlausible: checkedClock.isPlausible)
            var savedDay: Period?
            var dropped: UInt64 = 0
            var (isFirst, tidied) = (true, reviewed)
            var usage = allowance.usage
            while (try? await Task.sleep(for: min(Self.reviewInterval, next - .now))) != nil {
                let moment = ContinuousClock.now
                suspensions.look(at: clock.now)
                followDiskDelay()
                allowance.review(after: moment - reviewed)
                let busy = routing.withRouter { $0.takeBusy(at: clock.now) }
                if !busy.isEmpty { inbox.post(.redirected(busy)) }
                let demand = routing.withRouter { $0.takeLineDemand(at: clock.now) }
                if !demand.isEmpty { inbox.post(.line(.demand(demand))) }
                let traffic = routing.traffic.take()
                if !traffic.isEmpty { inbox.post(.sent(traffic, remaining: allowance.remaining)) }
                let borrowed = routing.withRouter { $0.takeBorrowed() }
                if !borrowed.isEmpty { inbox.post(.borrowed(borrowed)) }
                reviewed = moment
                // When a new day begins, the overlay is told how much was sent before. Without a daily limit, this need
                // not be exact, so the usage of a second ago is good enough.
                let earlier = usage
                usage = allowance.usage
                guard moment >= next else { continue }
                next = moment + pause(trusted)
                let heard = await inbox.ask { [clock, needsPeers = !SystemClock.isSynchronised] overlay in
                    (
                        overlay.catalogue.heldForOthers, overlay.ledger.state,
                        needsPeers ? overlay.membership.peerClocks(at: clock.now) : .none
                    )
                }
                guard let (held, state, witnesses) = heard else { return }
                let reading = trusted.read(
                    SystemClock.wallTime, witnesses, at: clock.now, isSynchronised: SystemClock.isSynchronised)
                update(by: reading, state, witnesses, after: earlier)
                if exchange(&savedDay, with: state.day?.period) != savedDay || isFirst {
                    Task { try? await writeQueue.perform { try checkedClock.save(in: $0) } }
                }
                checkDisk(isFirst: isFirst)
                writeQueue.reserve.fill()
                if !gate.defersDeletions { try? folder.discardRetired(at: SystemClock.wallTime) }
                if moment - tidied >= Self.tidyingInterval {
                    tidied = moment
                    Task {
                        try? await writeQueue.perform { try $0.forgetLeftovers(goneFrom: folder) }
                        try? await writeQueue.perform { $0.releaseMemory() }
                    }
                }
                Self.check(folder, alerts)
                Self.check(inbox, &dropped, alerts)
                Self.check(allowance, limits.current, alerts, at: SystemClock.wallTime)
                inbox.post(.remaining(allowance.remaining))
                let failing = routing.failingFiles.current(at: clock.now)
                Self.check(refused: await inbox.ask { $0.refusedFiles(failing: failing) } ?? [], alerts)
                inbox.post(.canAnswer(allowance.canAnswerRequests))
                await checkMessages()
                measure(held: held)
                clinux_release_freed_memory()
                if exchange(&isFirst, with: false) { clinux_release_program_pages() }
            }
        }
    }

    private func pause(_ trusted: TrustedClock) -> Duration {
        let (now, limits) = (SystemClock.wallTime, limits.current)
        return trusted.pause(
            TrustedClock.interval, isTroubled: alerts.current.contains { !Self.networkAlerts.contains($0.kind) },
            until: min(limits.period(containing: now).ends, limits.day(containing: now).ends), from: now)
    }

    private func status(of state: LedgerState, at reading: TrustedClock.Reading) -> PeriodState {
        PeriodState(of: state, at: reading, by: calendar)
    }

    private func calendar(at time: WallTime) -> (period: Period, day: Period?) {
        let limits = limits.current
        return (limits.period(containing: time), limits.daily == nil ? nil : limits.day(containing: time))
    }

    /// Applies a reading of the wall clock.
    /// - Parameter earlier: the usage one second ago.
    private func update(
        by reading: TrustedClock.Reading, _ state: LedgerState, _ witnesses: PeerClockReadings,
        after earlier: AllowanceSnapshot
    ) {
        let status = status(of: state, at: reading)
        bill.trust(reading.time)
        warn(of: reading, state, status)
        followOverlap(state, at: reading, status)
        let lead = checkedClock.follow(reading, witnesses)
        inbox.post(.wallClock(reading.time, isConfirmed: reading.isConfirmed, lead: lead))
        allowance.end(by: status)
        allowance.setPartOfPeriodLeft(state.period.partLeft(at: reading.time))
        guard status != .uncertain, let certain = reading.certain else { return }
        let limits = limits.current
        inbox.post(.period(limits.period(containing: certain)))
        inbox.post(.day(limits.day(containing: certain), limits.daily == nil ? earlier : allowance.usage))
    }

    /// Lets bytes count twice while their period is unknown. If the neighbours' clocks can end a wait for the next one, they are
    /// asked at once.
    private func followOverlap(_ state: LedgerState, at reading: TrustedClock.Reading, _ status: PeriodState) {
        if let overlaps = PeriodState.overlaps(state, at: reading, by: calendar) {
            inbox.post(.overlap(overlaps ? allowance.usage : nil))
        }
        if status == .uncertain, reading.doubt == .unheard { inbox.post(.timeWanted) }
    }

    private func warn(of reading: TrustedClock.Reading, _ state: LedgerState, _ status: PeriodState) {
        let isShort = allowance.remaining < allowance.usage.limits.most / 10
        switch reading.doubt {
        case .unheard where status != .uncertain: break
        case .some(let doubt): alerts.raise(.clock, doubt.sentence)
        case nil where status == .uncertain && isShort: alerts.raise(.clock, reading.sentenceOfWaiting)
        case nil:
            let day = limits.current.daily == nil ? nil : state.day?.period
            if let sentence = state.period.warning(at: reading.time) ?? day?.warning(at: reading.time) {
                alerts.raise(.clock, sentence)
            } else {
                alerts.clear(.clock)
            }
        }
    }

    private func followDiskDelay() {
        let delay = writeQueue.delay
        allowance.set(DiskDelay(delay))
        guard writeQueue.isSlow else { return alerts.clear(.diskSlow) }
        alerts.raise(
            .diskSlow,
            "The disk of \(settings.data) is slow: a small write takes up to \(DiskDelay(delay).duration.wholeMilliseconds) ms. Posts and copies "
                + "wait for it, and a crash can waste a sixtieth of what is left of the share; check the disk, and what else uses it."
        )
    }

    private func checkDisk(isFirst: Bool) {
        do throws(StorageError) {
            try folder.probe(isDoubted: isFirst || alerts.diskAlert != nil || alerts.databaseAlert != nil)
            for kind in [Alert.Kind.diskFull, .diskReadOnly, .diskNotMounted, .databaseLocked] {
                alerts.clear(kind, after: Self.quiet)
            }
            for kind in [Alert.Kind.diskFailing, .descriptors] { alerts.clear(kind, after: Self.longQuiet) }
        } catch {
            alerts.raise(error.at(settings.data))
        }
    }

    /// Tells the operator about the files without a record in the database that the node has set aside. The
    /// alert lasts until the operator has moved or deleted them.
    static func check(_ folder: PieceFolder, _ alerts: ActiveAlerts) {
        guard let isThere = try? folder.hasOrphans() else { return }
        guard isThere else { return alerts.clear(.strayFiles) }
        alerts.raise(
            .strayFiles,
            "Files without a record in the database were set aside in \(folder.orphansPath); look at them, and move "
                + "them away once the node has all its records. They may be the only copies. Each is named by the ID in its link."
        )
    }

    /// - Parameter dropped: the number of dropped datagrams at the last check.
    static func check(_ inbox: Inbox, _ dropped: inout UInt64, _ alerts: ActiveAlerts) {
        let count = inbox.dropped
        guard count > dropped else { return alerts.clear(.overloaded, after: quiet) }
        dropped = count
        alerts.raise(
            .overloaded,
            "More datagrams arrive than this machine can handle, and \(count) were dropped since the start; check "
                + "which other programs use the machine, and who sends so many datagrams.")
    }

    /// Raises an alert while strangers (senders that are not members) get no answers. They get answers again when the
    /// next day or period begins.
    static func check(
        _ allowance: LockedAllowance, _ limits: Settings, _ alerts: ActiveAlerts, at now: WallTime
    ) {
        guard let shortage = allowance.strangerShortage else { return alerts.clear(.strangers) }
        let end = (shortage.endsWithDay ? limits.day(containing: now) : limits.period(containing: now)).ends
        alerts.raise(
            .strangers,
            "Nodes that are not members have used up the \(shortage.part) that this node keeps for them; they get no "
                + "answers until \(end.minute). Nothing needs to be done: members, readers and new nodes with an invite "
                + "are not affected.")
    }

    /// Says which of the network's work has stopped for lack of allowance.
    private func checkMessages() async {
        guard let lacksLookUps = await inbox.ask({ [clock] in $0.catalogue.lacksLookUps(at: clock.now) }) else {
            return
        }
        alerts.update(
            .lookUps,
            !lacksLookUps
                ? nil
                : "Readers have asked for so many files that this node does not know that it now asks members about only some of "
                    + "them, and tells the other readers to come back later. Its own files and copies are not affected; a larger share ends this."
        )
        let canWithdraw = allowance.canPayForWithdrawal
        guard !allowance.canAnswerRequests || !canWithdraw, await inbox.hasMembers() else {
            return alerts.clear(.requests, after: .seconds(30))
        }
        guard canWithdraw else { return alerts.raise(.requests, AdminAPI.withheldWarning) }
        alerts.raise(
            .requests,
            "This node has used up the part of its share that is for requests between nodes. Until its limits are renewed, it takes no "
                + "new copies, and its new files may get none. Readers are not affected, and withdrawals have a small reserve; a larger share ends this."
        )
    }

    /// Tells the publisher that readers of these files are turned away.
    static func check(refused files: [(name: String, delay: CopyDelay?)], _ alerts: ActiveAlerts) {
        guard let first = files.first else { return alerts.clear(.readersRefused) }
        let others = files.count > 1 ? " and \(files.count - 1) more" : ""
        let cause =
            files.allSatisfy { $0.delay == .unpayable }
            ? "this node can pay neither for them nor for a copy at a member; raise this node's limits, or ask "
                + "members that have copies to lend more."
            : "this node and the members with copies have too little allowance to spare; raise this node's limits, ask "
                + "members to lend more, or invite new ones."
        alerts.raise(
            .readersRefused,
            "Readers of “\(first.name.excerpt)”\(others) are turned away, because \(cause) "
                + "One file never gets the last thirteenth of this node's share.")
    }

    private func measure(held heldForMembers: ByteCount) {
        let held = heldForMembers + supported.size
        guard let free = try? folder.freeDisk() else { return }
        alerts.update(.diskSetting, alerts.diskAlert == nil ? settings.ignoredDisk(free: free, held: held) : nil)
        // A disk or database that refuses writes has no room, whatever the file system reports.
        let isTaking = alerts.diskAlert == nil && !writeQueue.isRefused
        let room = isTaking ? settings.diskBudget(free: free, held: held) - held : .zero
        inbox.post(.measured(freeDisk: min(free, max(.zero, room))))
    }
}

extension LockedAllowance {
    /// Ends the allowance period at the time that `status` gives. The overlay may begin the next period later than
    /// that, and no bytes are leased for the next period until then.
    func end(by status: PeriodState) {
        guard let remaining = status.remaining else { return end(when: nil) }
        let (clock, end) = (SystemClock(), Instant.zero + min(remaining, .month * 1200))
        self.end { clock.now >= end }
    }
}
