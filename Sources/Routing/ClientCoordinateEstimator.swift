import Primitives

/// Estimates the network coordinates of clients. The distance between two such coordinates predicts a round trip. Only
/// the geographical place of a client is known, but members near it have both a place and a coordinate.
///
/// The map is divided into cells of 5 by 5 degrees. `NetworkCoordinate(Place)` computes an expected coordinate from a
/// place alone. For each cell, the estimator keeps the average difference between its members' real and expected
/// coordinates. The two differ because cables do not take the shortest way. For a client in the cell, the estimator
/// adds this average to the coordinate that is expected for the client's place. The memory used does not grow with the
/// number of members.
struct ClientCoordinateEstimator: Sendable {
    /// The size of a cell in hundredths of a degree. From south to north, this is 550 km.
    static let cell = 500
    /// The largest accepted distance, in milliseconds, between a node's coordinate and the one expected for its place.
    /// Beyond it, the coordinate or the place is wrong, and the node is ignored.
    static let mostAstray = 120.0

    private struct Cell {
        var count = 0
        /// The sum of the differences between the members' real and expected coordinates, in tenths of a millisecond.
        /// The sums are integers, so that a member's difference can be subtracted exactly when the member changes or
        /// leaves.
        var x = 0
        var y = 0
        var z = 0

        mutating func add(_ other: Cell) {
            count += other.count
            x += other.x
            y += other.y
            z += other.z
        }
    }

    private var cells: [Int: Cell] = [:]

    private static let rows = 18_000 / cell + 1
    private static let columns = 36_000 / cell

    mutating func add(_ node: RoutingNode) { change(by: node, 1) }

    /// The node must have been added before.
    mutating func remove(_ node: RoutingNode) { change(by: node, -1) }

    private mutating func change(by node: RoutingNode, _ sign: Int) {
        guard let place = node.place, let coordinate = node.coordinate, coordinate.isSure else { return }
        let expected = NetworkCoordinate(place)
        guard coordinate.distance(to: expected) <= Self.mostAstray else { return }
        let (row, column) = Self.position(of: place)
        let key = row * Self.columns + column
        var cell = cells[key] ?? Cell()
        cell.add(
            Cell(
                count: sign, x: sign * (Int(coordinate.x) - Int(expected.x)),
                y: sign * (Int(coordinate.y) - Int(expected.y)), z: sign * (Int(coordinate.z) - Int(expected.z))))
        cells[key] = cell.count > 0 ? cell : nil
    }

    /// The estimated coordinate of a client; nil if no member is near the client. The height of a coordinate stands for
    /// the delay of the access line. A client's line was never measured, so its height is always an estimate: half of
    /// `RoundTripPrediction.base`.
    func estimatedCoordinate(of client: Place) -> NetworkCoordinate? {
        guard !cells.isEmpty else { return nil }
        let (row, column) = Self.position(of: client)
        var found = cells[row * Self.columns + column] ?? Cell()
        if found.count == 0 {
            for (dy, dx) in Self.around where (0..<Self.rows).contains(row + dy) {
                let key = (row + dy) * Self.columns + (column + dx + Self.columns) % Self.columns
                if let cell = cells[key] { found.add(cell) }
            }
        }
        guard found.count > 0 else { return nil }
        var estimatedCoordinate = NetworkCoordinate(client)
        // No overflow: the average difference is at most `mostAstray`, and the coordinates of places are far from the
        // limits of `Int16`.
        estimatedCoordinate.x += Int16(found.x / found.count)
        estimatedCoordinate.y += Int16(found.y / found.count)
        estimatedCoordinate.z += Int16(found.z / found.count)
        return estimatedCoordinate
    }

    private static let around = [(-1, -1), (-1, 0), (-1, 1), (0, -1), (0, 1), (1, -1), (1, 0), (1, 1)]

    private static func position(of place: Place) -> (row: Int, column: Int) {
        ((Int(place.latitude) + 9_000) / cell, (Int(place.longitude) + 18_000) / cell % columns)
    }
}
