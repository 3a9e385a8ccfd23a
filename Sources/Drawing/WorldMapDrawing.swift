public import Primitives

/// A map of the Earth in dots, with the nodes, the places of clients, and the transfers between them.
public struct WorldMapDrawing {
    public static let width = 1080.0
    private static let scale = width / (2 * LandMap.edge)
    public static var height: Double { Double(LandMap.rows) * LandMap.rowStep * scale + 8 }

    private let map: WorldMap
    /// The most circles that are drawn. If there are more nodes, those that are close together share a circle.
    private static let circleLimit = 700
    /// The largest circle's radius.
    private static let largestCircle = 15.0

    public init(map: WorldMap) { self.map = map }

    /// Equal Earth projection (Šavrič, Patterson and Jenny, 2018): it shows the relative sizes of areas correctly, and
    /// looks familiar.
    public static func project(_ place: Place) -> (x: Double, y: Double) {
        let radians = Double.pi / 18_000
        let sine = 0.866_025_403_784_438_6 * DeterministicMath.sin(Double(place.latitude) * radians)
        let angle = sine < 0 ? -DeterministicMath.asin(-sine) : DeterministicMath.asin(sine)
        let square = angle * angle
        let sixth = square * square * square
        let slope = 1.340_264 - 3 * 0.081_106 * square + sixth * (7 * 0.000_893 + 9 * 0.003_796 * square)
        let x =
            Double(place.longitude) * radians * DeterministicMath.cos(angle) / (0.866_025_403_784_438_6 * slope)
        let y = angle * (1.340_264 - 0.081_106 * square + sixth * (0.000_893 + 0.003_796 * square))
        return ((x + LandMap.edge) * scale, (LandMap.top - y) * scale)
    }

    public var svg: String { Self.svg(label: title, around: marks) }

    /// Everything that is drawn on top of the land.
    public var marks: String { flows + nodes + regions }

    /// A picture of the land, with this markup on top.
    public static func svg(label: String, around marks: String) -> String {
        let (width, height) = (Plot.number(Self.width), Plot.number(Self.height))
        return """
            <svg class="map" viewBox="0 0 \(width) \(height)" role="img" aria-label="\(Markup.escaped(label))">
            <path class="land" d="\(Self.land)"/>
            \(marks)</svg>

            """
    }

    private var title: String {
        let clients = map.regions.isEmpty ? "" : ", \(map.regions.count) places of clients, and the transfers to them"
        return "A map of the world with \(NumberFormat.count(map.nodes.count)) nodes\(clients)"
    }

    /// The land as an SVG path. Each run of dots in a row is drawn as one dashed line, whose dashes look like dots.
    private static let land: String = {
        var path = ""
        for row in 0..<LandMap.rows {
            let y = Plot.number((Double(row) + 0.5) * LandMap.rowStep * scale)
            let shift = row % 2 == 0 ? 0.5 : 1.0
            var column = 0
            while column < LandMap.columns {
                guard LandMap.isLand(row: row, column: column) else {
                    column += 1
                    continue
                }
                let first = column
                while column < LandMap.columns, LandMap.isLand(row: row, column: column) { column += 1 }
                let x = (Double(first) + shift) * LandMap.step * scale
                // The line ends slightly after the centre of the last dot, so that this dot is drawn.
                let length = Double(column - first - 1) * LandMap.step * scale + 0.1
                path += "M\(Plot.number(x)) \(y)h\(NumberFormat.short(length, 2))"
            }
        }
        return path
    }()

    /// The distance between dots, for the page's style sheet.
    public static var dash: String { NumberFormat.short(LandMap.step * scale, 3) }

    // MARK: Nodes

    private struct Circle {
        var x: Double
        var y: Double
        var share: Double
        var spent: Double
        var names: [String]
        var count = 1
        var isUp: Bool
        var note: String?
    }

    private var nodes: String {
        let circles = self.circles
        let largest = circles.map(\.share).max() ?? 1
        let crowd = circles.count > 150 ? 0.5 : circles.count > 40 ? 0.75 : 1
        var text = ""
        for circle in circles.sorted(by: { ($1.share, $0.x) < ($0.share, $1.x) }) {
            let radius = max(2.2, Self.largestCircle * crowd * (circle.share / max(1, largest)).squareRoot())
            // area of the disc / area of the circle = bytes sent / share
            let inner = radius * min(1, circle.spent / max(1, circle.share)).squareRoot()
            let place = "cx=\"\(Plot.number(circle.x))\" cy=\"\(Plot.number(circle.y))\""
            let style = circle.isUp ? "node" : "node down"
            text += "<g class=\"\(style)\"><title>\(Markup.escaped(words(for: circle)))</title>"
            text += "<circle class=\"share\" \(place) r=\"\(Plot.number(radius))\"/>"
            if inner >= 0.3 { text += "<circle class=\"spent\" \(place) r=\"\(Plot.number(inner))\"/>" }
            text += "</g>\n"
        }
        return text
    }

    private func words(for circle: Circle) -> String {
        // A member may claim the largest possible share, and as a `Double` that is too large for a `ByteCount`.
        let (sent, share) = (ByteCount(Int64(min(circle.spent, 9e18))), ByteCount(Int64(min(circle.share, 9e18))))
        let spent = "\(sent) of \(share) sent"
        return circle.count == 1 ? "\(circle.names[0]): \(circle.note ?? spent)" : "\(circle.count) nodes: \(spent)"
    }

    private var circles: [Circle] {
        let single = map.nodes.map { node in
            let point = Self.project(node.place)
            return Circle(
                x: point.x, y: point.y, share: Double(node.share.bytes), spent: Double(node.spent.bytes),
                names: [node.name], isUp: node.isUp, note: node.note)
        }
        guard single.count > Self.circleLimit else { return single }
        // All nodes in one cell of a grid share a circle. A cell is two dots wide.
        let cell = 2 * LandMap.step * Self.scale
        var merged: [Int: Circle] = [:]
        var order: [Int] = []
        for circle in single {
            let key = Int(circle.y / cell) * 10_000 + Int(circle.x / cell)
            if merged[key] == nil {
                merged[key] = circle
                order.append(key)
            } else {
                merged[key]?.share += circle.share
                merged[key]?.spent += circle.spent
                merged[key]?.count += 1
            }
        }
        return order.compactMap { merged[$0] }
    }

    // MARK: Clients

    private var regions: String {
        let largest = Double(max(1, map.regions.map(\.received.bytes).max() ?? 1))
        return map.regions.reduce(into: "") { text, region in
            let (x, y) = Self.project(region.place)
            let radius = 2.5 + 4.5 * (Double(region.received.bytes) / largest).squareRoot()
            let side = Plot.number(radius)
            text += """
                <path class="region" d="M\(Plot.number(x)) \(Plot.number(y - radius))\
                l\(side) \(side)l-\(side) \(side)l-\(side) -\(side)Z">\
                <title>Clients here received \(region.received)</title></path>

                """
        }
    }

    /// Draws transfers as arcs that bend towards the north, like great circles in the northern hemisphere. Larger
    /// transfers have thicker, more opaque lines.
    private var flows: String {
        let largest = Double(max(1, map.flows.first?.size.bytes ?? 1))
        return map.flows.reversed().reduce(into: "") { text, flow in
            let from = Self.project(map.nodes[flow.node].place)
            let to = Self.project(map.regions[flow.region].place)
            let strength = (Double(flow.size.bytes) / largest).squareRoot()
            let (dx, dy) = (to.x - from.x, to.y - from.y)
            let lift = min(90, (dx * dx + dy * dy).squareRoot() * 0.22)
            let control = (x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 - lift)
            text += """
                <path class="flow" stroke-width="\(Plot.number(0.6 + 2.6 * strength))" \
                stroke-opacity="\(NumberFormat.short(0.1 + 0.5 * strength, 2))" \
                d="M\(Plot.number(from.x)) \(Plot.number(from.y))\
                Q\(Plot.number(control.x)) \(Plot.number(control.y)) \(Plot.number(to.x)) \(Plot.number(to.y))"/>

                """
        }
    }
}
