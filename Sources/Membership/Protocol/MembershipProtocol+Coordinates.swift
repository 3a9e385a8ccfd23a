internal import Primitives

/// The regular measurements of round trips to members that are not neighbours.
struct CoordinateProbeSchedule: Equatable, Sendable {
    /// When the next measurement begins.
    var due: Instant?
    /// The pending probe.
    var probe: Probe?
    /// The number of round trips measured.
    var count = 0

    struct Probe: Equatable, Sendable {
        let number: UInt32
        let target: ShortID
        let at: Instant
        /// The first answer can include a handshake, so only the second probe measures the round trip.
        let isSecond: Bool
        /// Whether this probe repeats one that was not answered.
        let isRepeated: Bool
    }
}

extension MembershipProtocol {
    /// Pulses carry this node's coordinate if it is more than this many milliseconds from the one in the last status.
    private static let notable = 4.0
    /// Pulses also carry the coordinate if its estimated error has changed by more than this since the last status. The
    /// unit is 1/255.
    private static let notableError = 32
    /// A status is renewed early if this node's coordinate has moved by more than this fraction of the mean round trip,
    /// and by more than `leastFar` milliseconds.
    private static let farPart = 0.2
    private static let leastFar = 5.0
    /// The number of random members that are tried to find one that is not a neighbour.
    private static let draws = 8

    /// This node's coordinate; nil if the last status contains about the same coordinate.
    var untoldCoordinate: NetworkCoordinate? {
        guard let coordinate = vivaldi.coordinate else { return nil }
        guard let told = own.status?.value.coordinate else { return coordinate }
        let isNotable =
            told.distance(to: coordinate) > Self.notable
            || abs(Int(told.error) - Int(coordinate.error)) > Self.notableError
        return isNotable ? coordinate : nil
    }

    /// Adjusts this node's coordinate after a round trip to a member was measured. If `told` is nil, the member's
    /// coordinate is taken from its status, or else from its place.
    mutating func measured(_ roundTrip: Duration, _ index: Int, saying told: NetworkCoordinate?, at now: Instant) {
        let coordinate =
            told ?? table.members.status(index)?.value.status?.coordinate
            ?? table.members[index].card.value.place.map { NetworkCoordinate($0) }
            ?? NetworkCoordinate(at: (0, 0, 0), height: RoundTripPrediction.base / 2, error: 1)
        vivaldi.measured(roundTrip, to: table.members.ids[index], at: coordinate, now)
        hasMoved = isFarFromDrafted
    }

    private var isFarFromDrafted: Bool {
        guard let drafted = ownStatements.draft?.coordinate, let coordinate = vivaldi.coordinate else {
            return vivaldi.coordinate != nil
        }
        return drafted.distance(to: coordinate) > max(Self.leastFar, vivaldi.meanRoundTrip * Self.farPart)
            || Int(drafted.error) - Int(coordinate.error) > 2 * Self.notableError
    }

    // MARK: Members that are not neighbours

    /// Now and then, measures the round trip to a member that is not a neighbour, because the neighbours alone are too
    /// few for a precise coordinate. A member that does not answer two probes in a row may be dead. This node makes it
    /// a neighbour, so that pulses show whether it is alive.
    mutating func probeRandomMember(at now: Instant, _ effects: inout Effects) {
        guard let due = distantProbe.due, due <= now else { return }
        distantProbe.due =
            now + (distantProbe.count < settings.firstFarCount ? settings.firstFarSpacing : settings.farSpacing)
        if let missed = distantProbe.probe, let index = table.index(of: missed.target), table.members.isPresent(index) {
            guard missed.isRepeated else {
                return probeFar(index, isSecond: false, isRepeated: true, at: now, &effects)
            }
            distantProbe.probe = nil
            return watch(index, at: now)
        }
        guard let index = drawFar() else { return }
        probeFar(index, isSecond: false, isRepeated: false, at: now, &effects)
    }

    private mutating func drawFar() -> Int? {
        guard !table.members.isEmpty else { return nil }
        for _ in 0..<Self.draws {
            let index = Int.random(in: table.members.indices, using: &generator)
            if table.members.condition(index) == .alive, !view.contains(table.members.id(index)) { return index }
        }
        return nil
    }

    private mutating func probeFar(
        _ index: Int, isSecond: Bool, isRepeated: Bool, at now: Instant, _ effects: inout Effects
    ) {
        let number = nextNumber()
        distantProbe.probe = CoordinateProbeSchedule.Probe(
            number: number, target: table.members.ids[index], at: now, isSecond: isSecond, isRepeated: isRepeated)
        effects.append(.send(Envelope(.probe(number: number)), to: table.members.id(index)))
    }

    mutating func farAnswered(
        _ number: UInt32, _ index: Int, saying coordinate: NetworkCoordinate?, at now: Instant, _ effects: inout Effects
    ) {
        guard let probe = distantProbe.probe, probe.number == number, probe.target == table.members.ids[index] else {
            return
        }
        distantProbe.probe = nil
        guard probe.isSecond else { return probeFar(index, isSecond: true, isRepeated: false, at: now, &effects) }
        distantProbe.count += 1
        distantProbe.due =
            now + (distantProbe.count < settings.firstFarCount ? settings.firstFarPause : settings.farSpacing)
        measured(now - probe.at, index, saying: coordinate, at: now)
    }
}
