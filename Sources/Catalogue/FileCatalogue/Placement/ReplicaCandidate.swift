public import Primitives

/// A member or supporter that may be offered a file.
public struct ReplicaCandidate {
    private static let region = FileCatalogue.Constants.regionKilometres
    private static let segmentsInAnHour: Int64 = 1200

    let member: NodeID
    let place: Place?
    private let spare: Int
    private let weight: UInt64
    /// The distance in kilometres to the nearest holder or chosen candidate, capped at the width of a region.
    private var distance: Int

    public init(
        _ member: NodeID, at place: Place?, lending remaining: ByteCount, for posting: Posting, beside places: [Place]
    ) {
        (self.member, self.place) = (member, place)
        distance = place == nil ? 0 : Self.region
        // All segments of a stream go to the same members, whose viewers keep their connections.
        let (subject, count) =
            posting.isSegment ? (FileID(posting.publisher.bytes), Self.segmentsInAnHour) : (posting.file, 1)
        let timesOver = remaining.bytes / max(posting.length.bytes, 1) / count
        // Allowance beyond eight times the file's length makes no difference.
        spare = min(4, Int64.bitWidth - timesOver.leadingZeroBitCount)
        weight = Rendezvous.weight(of: member, for: subject)
        for place in places { keepAway(from: place) }
    }

    mutating func keepAway(from other: Place) {
        guard let place, distance > 0 else { return }
        distance = min(distance, Int(place.distance(to: other)))
    }

    /// The candidate with the highest preference is chosen. A greater distance from the other copies counts first, then
    /// more remaining allowance. Ties are broken by an order that differs for each file, so that no member gets every
    /// file.
    public var preference: (Int, Int, UInt64) { (distance * 8 / Self.region, spare, weight) }
}
