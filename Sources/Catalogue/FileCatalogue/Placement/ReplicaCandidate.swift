internal import Primitives

/// A member that may be offered a file.
struct ReplicaCandidate {
    let member: NodeID
    let place: Place?
    private let region: Int
    private let spare: Int
    private let weight: UInt64
    /// The distance in kilometres to the nearest holder or chosen candidate, capped at the width of a region.
    private var distance: Int

    init(_ member: MemberFacts, for posting: Posting, beside places: [Place], within region: Int) {
        self.member = member.id
        self.region = max(region, 1)
        place = member.place
        distance = member.place == nil ? 0 : region
        let timesOver = member.remaining.bytes / max(posting.length.bytes, 1)
        // Allowance beyond eight times the file's length makes no difference.
        spare = min(4, Int64.bitWidth - timesOver.leadingZeroBitCount)
        weight = Rendezvous.weight(of: member.id, for: posting.file)
        for place in places { keepAway(from: place) }
    }

    mutating func keepAway(from other: Place) {
        guard let place, distance > 0 else { return }
        distance = min(distance, Int(place.distance(to: other)))
    }

    /// The candidate with the highest preference is chosen. A greater distance from the other copies counts first, then
    /// more remaining allowance. Ties are broken by an order that differs for each file, so that no member gets every
    /// file.
    var preference: (Int, Int, UInt64) { (distance * 8 / region, spare, weight) }
}
