internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives

/// Regularly reads each node's clock, allowance period and free disk space, as `PeriodicTasks` in Runtime does.
extension VirtualNetwork {
    /// Delivers the first events to a node that has started.
    mutating func beginTicks(_ run: Run) {
        measure(run)
        // The time is not confirmed yet: the first run of the periodic tasks checks whether the clock is right.
        let reading = TrustedClock.Reading(time: wallTime(of: run.node), isConfirmed: false)
        deliver(.start(reading.time, isConfirmed: reading.isConfirmed), to: run)
        guard let state = nodes[run.node].process?.overlay.ledger.state else { return }
        let status = status(of: state, at: reading, run.node)
        if status == .uncertain || nodes[run.node].clockError != .zero { followOverlap(at: reading, run) }
        apply(status, to: run)
        renewIfLow(run)
        schedule(.tick(run), after: TrustedClock.troubledInterval)
    }

    mutating func runPeriodicTasks(_ run: Run) {
        guard isRunning(run), let process = nodes[run.node].process else { return }
        let peerClocks = process.clock.isStarting ? process.overlay.membership.peerClocks(at: now) : .none
        let reading = process.clock.read(
            wallTime(of: run.node), peerClocks, at: now, isSynchronised: nodes[run.node].clockError == .zero)
        let status = status(of: process.overlay.ledger.state, at: reading, run.node)
        followOverlap(at: reading, run)
        deliver(.wallClock(reading.time, isConfirmed: reading.isConfirmed, lead: reading.lead), to: run)
        apply(status, to: run)
        if status != .uncertain, let certain = reading.certain {
            deliver(.period(period(at: certain, of: run.node)), to: run)
        }
        process.publicServer.meter.partOfPeriodLeft = process.publicServer.period.partLeft(at: reading.time)
        review(run)
        greetIfDue(run)
        askMirrors(at: run)
        measure(run)
        let wall = wallTime(of: run.node)
        let pause = process.clock.pause(
            conditions.tick, isTroubled: nodes[run.node].disk.isRefusing, until: period(at: wall, of: run.node).ends,
            from: wall)
        schedule(.tick(run), after: pause)
    }

    private func period(at time: WallTime, of index: Int) -> Period {
        VirtualNetworkSettings.period(of: nodes[index].machine.period, at: time)
    }

    private func status(of state: LedgerState, at reading: TrustedClock.Reading, _ index: Int) -> PeriodState {
        PeriodState(of: state, at: reading) { (period(at: $0, of: index), day: nil) }
    }

    /// Sets the end of the allowance period.
    private mutating func apply(_ status: PeriodState, to run: Run) {
        nodes[run.node].process?.publicServer.end(at: status.remaining.map { [now] in now + $0 })
        if status == .uncertain { payWaiting(run) }
    }

    private mutating func followOverlap(at reading: TrustedClock.Reading, _ run: Run) {
        guard let process = nodes[run.node].process, case let state = process.overlay.ledger.state,
            let overlaps = PeriodState.overlaps(state, at: reading, by: { (period(at: $0, of: run.node), day: nil) }),
            overlaps != (state.settled != nil)
        else { return }
        deliver(.overlap(overlaps ? process.publicServer.meter.usage : nil), to: run)
    }

    private mutating func measure(_ run: Run) {
        guard let held = nodes[run.node].process?.overlay.catalogue.heldForOthers else { return }
        let isTaking = !nodes[run.node].disk.isRefusing && !nodes[run.node].troubles.isDiskFull
        let room = isTaking ? max(.zero, nodes[run.node].freeDisk - held) : .zero
        deliver(.measured(freeDisk: room), to: run)
    }
}
