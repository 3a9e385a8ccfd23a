public import Primitives

/// The location of readers, rounded to a grid of five degrees. This is precise enough to place copies near the readers.
/// Other nodes never learn a more precise location.
public struct ReaderRegion: Hashable, Comparable, Sendable {
    /// The number of the grid cell: rows from south to north, columns from west to east.
    private let code: UInt16

    /// The width and height of a grid cell, in hundredths of a degree.
    private static let side = 500
    private static let rows = 18_000 / side
    private static let columns = 36_000 / side

    public init(_ place: Place) {
        let row = min((Int(place.latitude) + 9_000) / Self.side, Self.rows - 1)
        let column = (Int(place.longitude) + 18_000) / Self.side % Self.columns
        code = UInt16(row * Self.columns + column)
    }

    /// The centre of the region.
    var place: Place? {
        let (row, column) = (Int(code) / Self.columns, Int(code) % Self.columns)
        return Place(
            latitudeHundredths: row * Self.side + Self.side / 2 - 9_000,
            longitudeHundredths: column * Self.side + Self.side / 2 - 18_000)
    }

    public static func < (left: Self, right: Self) -> Bool { left.code < right.code }
}

extension ReaderRegion: WireCodable {
    public func encode(into writer: inout WireWriter) { writer.write(code) }

    public init(from reader: inout WireReader) throws(WireError) {
        code = try reader.uint16()
        guard Int(code) < Self.rows * Self.columns else { throw .malformed("a region of readers that does not exist") }
    }
}
