import Catalogue
import Membership
public import Primitives
public import Routing

/// Something that the runtime reports about lines.
public enum LineEvent: Equatable, Sendable {
    /// Reported in each `LineReading.interval` while the node sends files, and once when it has ceased to.
    case read(LineReading)
    /// The lower of the settings `rate` and `uplink`. Reported at start, and when it changes.
    case bound(BitRate?)
    /// The result of `Router.takeLineDemand`. Reported every second, unless it is empty.
    case demand(LineDemand)
    /// The result of the action `.sample`.
    case sampled(SampleTiming)
    /// A member's name has not led to it over one address family. It is made to check its links.
    case familySilent(at: NodeID)
}

/// Connects `Lines` with the members, the catalogue and the router.
extension OverlayNode {
    public var ownLine: LineGauge { lines.gauge }

    public func speed(of node: NodeID) -> LineSpeed {
        node == membership.own.id ? lines.gauge.speed : lines.known(node).speed
    }

    public func readers(sentTo member: NodeID) -> SentReaders? { lines.members[member]?.sent }

    /// The members that have said in the last half hour that their readers fail at this node.
    public func membersWithFailingReaders(at now: Instant) -> [NodeID] {
        lines.members.filter { $0.value.received.failingAt.map { now - $0 < .seconds(1800) } == true }.keys.sorted()
    }

    func knownLine(of node: NodeID) -> KnownLine {
        node == membership.own.id ? lines.gauge.known : lines.known(node)
    }

    mutating func handle(_ event: LineEvent, at now: Instant) {
        switch event {
        case .read(let reading):
            lines.gauge.read(reading, at: now)
            lines.actions.append(.changed(membership.own.id))
            askForSampleIfNeeded(at: now)
        case .bound(let bound):
            lines.gauge.bound = bound
            lines.actions.append(.changed(membership.own.id))
        case .demand(let demand):
            for holder in demand.holders {
                guard let member = membership[holder.id], Self.mayServe(member) else { continue }
                if let route = catalogue.route(of: holder.file) { noteFile(of: route, at: holder.id) }
                lines.follow(holder, member, among: membership.memberCount, at: now)
            }
            for news in demand.readers {
                if let member = membership.member(news.member), member.isPresent {
                    lines.take(news, of: member, at: now)
                }
            }
            askForSampleIfNeeded(isPassedOver: demand.holders.contains(where: \.isChosen), at: now)
            for file in demand.crowded { reportCrowd(for: file, at: now) }
        case .familySilent(let member):
            guard membership[member]?.isPresent == true else { return }
            lines.send(.readersWanted(areFailing: lines.known(member).standing == .failing), to: member, at: now)
        case .sampled(let timing):
            let roundTrip = lines.sampledMember.flatMap { membership[$0] }.flatMap { self.roundTrip(to: $0) }
            lines.endSample(timing, roundTrip: roundTrip, at: now)
        }
    }

    mutating func receive(_ message: LineMessage, from sender: NodeID, at now: Instant) {
        guard sender != membership.own.id, let member = membership[sender], member.isPresent,
            lines.receive(message, from: member, at: now)
        else { return }
        if case .sampled = message.subject { lines.actions.append(.changed(membership.own.id)) }
        if case .crowded(let file) = message.subject { noteCrowd(for: file, at: now) }
        // The sender may be the first member that can take one.
        askForSampleIfNeeded(at: now)
    }

    /// A publisher measures the holders of its files as they appear. A node that makes a long copy asks its sources.
    mutating func meetHolders(of route: FileRoute, at now: Instant) {
        guard route.posting.length >= SampleRequest.sizes.lowerBound else { return }
        for holder in route.holders where holder.isComplete {
            noteFile(of: route, at: holder.id)
            if route.posting.publisher == catalogue.own {
                if let member = membership[holder.id], Self.mayServe(member) { lines.meet(member, at: now) }
            } else if case .filling = route.own, route.posting.length >= SampleRequest.sizes.upperBound {
                lines.ask(holder.id, at: now)
            }
        }
    }

    mutating func perform(_ action: Lines.Action, at now: Instant, into actions: inout [Action]) {
        switch action {
        case .send(let message, let member): actions.append(.send(Envelope(.line(message)), to: member))
        case .sample(let request): reach(request.holder, .sample(request), at: now, into: &actions)
        case .changed(let id):
            guard let member = id == membership.own.id ? membership.own : membership[id] else { return }
            publishRoute(member, into: &actions)
            let (before, speed) = (catalogue.speed(of: id), speed(of: id))
            guard
                before.isMeasured != speed.isMeasured
                    || max(before.rate, speed.rate) > min(before.rate, speed.rate) * 1.2
            else { return }
            tellCatalogue(of: member, at: now)
            areSpeedsUnsaved = true
        }
    }

    /// Called with each reading of the clock, and at the end.
    mutating func saveSpeeds(into actions: inout [Action]) {
        guard Swift.exchange(&areSpeedsUnsaved, with: false) else { return }
        actions.append(.persist([.speeds(lines.stored)], then: []))
    }

    private mutating func noteFile(of route: FileRoute, at holder: NodeID) {
        guard route.posting.length >= SampleRequest.sizes.lowerBound, route.own != .none || route.audience == .network,
            route.holders.contains(.init(id: holder, isComplete: true))
        else { return }
        lines.note(route.posting.file, length: route.posting.length, at: holder)
    }

    private mutating func askForSampleIfNeeded(isPassedOver: Bool = false, at now: Instant) {
        var able: [(roundTrip: Duration, id: NodeID)] = []
        for id in lines.samplers(isPassedOver: isPassedOver, at: now) {
            guard let member = membership[id], Self.mayServe(member) else { continue }
            able.append((roundTrip(to: member) ?? .seconds(1), id))
        }
        if !able.isEmpty { lines.askForSample(among: able.sorted(by: <).map(\.id), at: now) }
    }

    private func roundTrip(to member: Member) -> Duration? {
        if let measured = member.roundTrip { return measured }
        guard let here = membership.own.card.value.place, let there = member.card.value.place else { return nil }
        return .microseconds(Int64(RoundTripPrediction.predicted(kilometres: here.distance(to: there)) * 1000))
    }

    private mutating func reportCrowd(for file: FileID, at now: Instant) {
        crowdedFiles.note(file, at: now)
        catalogue.handle(.file(.copiesWanted([file])), at: now, into: &catalogueActions)
        guard let tracker = catalogue.responsibleTracker(of: file) else { return }
        if tracker == catalogue.own {
            noteCrowd(for: file, at: now)
        } else {
            lines.send(.crowded(file), to: tracker, at: now)
        }
    }

    /// Asks the members that may get a copy how fast they are, and has copies made.
    private mutating func noteCrowd(for file: FileID, at now: Instant) {
        for member in catalogue.candidatesForSpeed(of: file) { lines.ask(member, at: now) }
        catalogue.handle(.linesFull(file), at: now, into: &catalogueActions)
    }
}
