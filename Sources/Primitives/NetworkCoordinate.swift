/// A node's network coordinate: three dimensions and a height (Vivaldi, Dabek et al. 2004). The coordinates of two
/// nodes predict their round trip (`roundTrip(to:)`). Values have the same precision in memory as on the wire.
public struct NetworkCoordinate: Hashable, Sendable, WireCodable {
    /// Position in tenths of a millisecond.
    public var x: Int16
    public var y: Int16
    public var z: Int16
    /// The part of a round trip that all paths from the node share, in tenths of a millisecond.
    public var height: UInt16
    /// The relative error of predictions from this coordinate, as the node estimates it, in 255ths.
    public var error: UInt8

    public init(x: Int16, y: Int16, z: Int16, height: UInt16, error: UInt8) {
        self.x = x
        self.y = y
        self.z = z
        self.height = height
        self.error = error
    }

    /// Takes the point and the height in milliseconds, and rounds them to tenths.
    public init(at point: (x: Double, y: Double, z: Double), height: Double, error: Double) {
        func tenths<Tenths: FixedWidthInteger>(_ milliseconds: Double) -> Tenths {
            Tenths(min(max((milliseconds * 10).rounded(), Double(Tenths.min)), Double(Tenths.max)))
        }
        self.init(
            x: tenths(point.x), y: tenths(point.y), z: tenths(point.z), height: tenths(height),
            error: UInt8((min(max(error, 0), 1) * 255).rounded()))
    }

    /// The distance between two coordinates of the same node, in milliseconds: the straight line between them plus the
    /// difference of their heights. If the node moves from one to the other, its round trips change by at most this
    /// much.
    public func distance(to other: NetworkCoordinate) -> Double {
        line(to: other) + Double(abs(Int(height) - Int(other.height))) / 10
    }

    /// The straight line between the two coordinates in milliseconds, without the heights.
    func line(to other: NetworkCoordinate) -> Double {
        let (dx, dy, dz) = (Int(x) - Int(other.x), Int(y) - Int(other.y), Int(z) - Int(other.z))
        return Double(dx * dx + dy * dy + dz * dz).squareRoot() / 10
    }

    public func encode(into writer: inout WireWriter) {
        for axis in [x, y, z] { writer.write(UInt16(bitPattern: axis)) }
        writer.write(height)
        writer.write(error)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(
            x: Int16(bitPattern: try reader.uint16()), y: Int16(bitPattern: try reader.uint16()),
            z: Int16(bitPattern: try reader.uint16()), height: try reader.uint16(), error: try reader.uint8())
    }
}

extension NetworkCoordinate {
    /// Estimates a node's coordinate from its place, for nodes that have not measured any round trip. The coordinate
    /// lies on a model of the globe, which is scaled so that distances are round trips in milliseconds.
    ///
    /// Cables follow the surface, but the distance between two coordinates is a straight line through the sphere (a
    /// chord). With the chosen `radius`, the chord predicts a round trip that is 15 % too long between near places,
    /// correct at 11,500 km, and a quarter too short between antipodes.
    public init(_ place: Place) {
        let (latitude, longitude) = (Double(place.latitude) * .pi / 18_000, Double(place.longitude) * .pi / 18_000)
        let ring = DeterministicMath.cos(latitude) * Self.radius
        self.init(
            at: (
                ring * DeterministicMath.cos(longitude), ring * DeterministicMath.sin(longitude),
                DeterministicMath.sin(latitude) * Self.radius
            ), height: RoundTripPrediction.base / 2, error: Self.placeError)
    }

    /// Radius of the sphere in milliseconds.
    private static let radius = RoundTripPrediction.milliseconds(kilometres: Place.earthRadius) * 1.15
    /// The relative error of round trips predicted from places. It is large because cables are up to twice as long as
    /// the great circle.
    private static let placeError = 0.5

    /// Whether the coordinate predicts round trips better than the node's place does. If it does not, the node has too
    /// few measurements, or they contradict each other.
    public var isSure: Bool { error < 128 }
}
