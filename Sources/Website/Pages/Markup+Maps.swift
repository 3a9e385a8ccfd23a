import Drawing

extension Markup {
    /// The marks of nodes on a map, with their names. A name moves down until it covers no other; if that takes it too far,
    /// it is only in the mark's tooltip.
    static func marks(naming nodes: [WorldMap.Node]) -> Markup {
        // For the largest letters, which phones get.
        let letter = (width: 17.0, height: 30.0)
        var taken: [(across: ClosedRange<Double>, y: Double)] = []
        let labels: [Markup] = nodes.compactMap { node in
            let name = node.name.count > 20 ? node.name.prefix(19) + "…" : node.name
            let (point, width) = (WorldMapDrawing.project(node.place), Double(name.count) * letter.width)
            let isLeft = point.x + width > WorldMapDrawing.width * 0.9
            let x = point.x + (isLeft ? -20 : 20)
            let across = isLeft ? x - width...x : x...x + width
            let rows = (0..<4).map { point.y.rounded() + 6 + Double($0) * letter.height }
            guard
                let y = rows.first(where: { y in
                    !taken.contains { $0.across.overlaps(across) && abs($0.y - y) < letter.height }
                })
            else { return nil }
            taken.append((across, y))
            return
                #"<text class="name" x="\#(Int(x))" y="\#(Int(y))"\#(if: isLeft, #" text-anchor="end""#)>\#(name)</text>"#
        }
        return "\(markup: Markup(trusted: WorldMapDrawing(map: WorldMap(nodes: nodes)).marks))\(each: labels)"
    }
}
