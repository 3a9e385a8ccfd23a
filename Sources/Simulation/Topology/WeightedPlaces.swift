internal import Primitives

/// The possible places of a topology's nodes and clients, each with a weight.
struct WeightedPlaces {
    private(set) var all: [Topology.Region] = []

    var total: Double { all.reduce(0) { $0 + $1.weight } }

    /// Adds the places that the text names: a place as in `node.yaml`, a city, or all cities of a continent or the
    /// world. If there are several cities, the weight is divided among them in proportion to their populations.
    /// - Returns: false if the text is none of these.
    mutating func add(_ text: String, weight: Double) -> Bool {
        let cities = Cities.of(text)
        let people = cities.reduce(0) { $0 + $1.people }
        if !cities.isEmpty {
            all += cities.map { Topology.Region(name: $0.name, place: $0.place, weight: weight * $0.people / people) }
        } else if let place = Cities.named(text)?.place ?? CountryPlaces.place(of: text) ?? Place(text) {
            all.append(Topology.Region(name: text, place: place, weight: weight))
        } else {
            return false
        }
        return true
    }

    /// Draws a place at random, in proportion to the weights.
    func draw(using generator: inout SeededGenerator) -> Place? {
        var left = Double.random(in: 0..<1, using: &generator) * total
        for spot in all {
            left -= spot.weight
            if left < 0 { return spot.place }
        }
        return all.last?.place
    }
}

extension Place {
    /// Draws a place uniformly from a circle around this place.
    func scattered(within kilometres: Double, using generator: inout SeededGenerator) -> Place {
        let radius = kilometres * Double.random(in: 0..<1, using: &generator).squareRoot()
        let direction = Double.random(in: 0..<1, using: &generator) * 2 * .pi
        let perDegree = Self.earthRadius * .pi / 180
        let latitude = Double(self.latitude) / 100 + radius / perDegree * DeterministicMath.cos(direction)
        // Near the poles, a degree of longitude is very short. The lower limit of 0.1 avoids a division by nearly 0.
        let shrinking = max(0.1, DeterministicMath.cos(Double(self.latitude) / 18_000 * .pi))
        var longitude = Double(self.longitude) / 100 + radius / perDegree / shrinking * DeterministicMath.sin(direction)
        if longitude > 180 { longitude -= 360 }
        if longitude < -180 { longitude += 360 }
        return Place(latitude: max(-90, min(90, latitude)), longitude: longitude) ?? self
    }
}
