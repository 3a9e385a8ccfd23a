internal import Primitives

extension Topology {
    /// Reads a topology file. `topology/README.md` describes the format.
    /// - Parameters:
    ///   - yaml: the text of the topology file.
    ///   - file: the path of the topology file, for error messages and as the base of relative paths.
    ///   - seed: the seed of the run, and of the random values for groups; nil to use the seed in the file.
    ///   - length: the length of the run; nil to use the length in the file.
    ///   - read: returns the text of another file, or nil if it cannot be read.
    /// - Throws: the first error, with its line.
    public init(
        yaml: String, file: String, seed: UInt64? = nil, length: Duration? = nil, read: @escaping (String) -> String?
    ) throws(TopologyError) {
        let root = try YAMLValue(yaml: yaml, file: file)
        let entries = try root.entries(among: TopologyReader.keys)
        let written = try entries.read("seed", TopologyValueParsers.seed)
        var reader = TopologyReader(file: file, seed: seed ?? written ?? 1, read: read)
        try reader.read(entries, length: length)
        self = reader.topology
    }
}

/// Reads a topology file part by part, and keeps the result so far.
struct TopologyReader {
    var topology = Topology()
    let file: String
    /// Returns the text of another file, or nil if it cannot be read.
    let read: (String) -> String?
    /// The latest time that the topology file may name. This is the length of the run, or the length that the file
    /// states if that is greater.
    private(set) var end = Duration.zero
    /// The random generator for places and for values from ranges. Each group gets a generator of its own, which is
    /// split off from this one.
    var generator: SeededGenerator
    /// Maps the name of a node or group to its indices in `topology.nodes`.
    var nodes: [String: [Int]] = [:]
    /// Maps the name of a file or group to its indices in `topology.files`.
    var files: [String: [Int]] = [:]
    /// For each file, the latest posting time that any seed can produce.
    var postedBy: [Duration] = []

    static let keys = [
        "name", "summary", "seed", "days", "pulse", "nodes", "links", "clients", "files", "demand", "faults",
    ]

    init(file: String, seed: UInt64, read: @escaping (String) -> String?) {
        self.file = file
        self.read = read
        topology.seed = seed
        // Alters the seed, so that this generator and the run's generator draw different numbers.
        generator = SeededGenerator(seed: SeededGenerator.mix(seed ^ 0x706f_746c_7563_6b21))
    }

    mutating func read(_ entries: YAMLMapping, length: Duration?) throws(TopologyError) {
        topology.name = try entries["name"]?.words(limit: 80) ?? Self.stem(of: file)
        topology.summary = try entries["summary"]?.words(limit: 400) ?? ""
        let written = try entries.read("days", TopologyValueParsers.days) ?? topology.length
        topology.length = length ?? written
        end = max(written, topology.length)
        topology.pulse = try entries.read("pulse", TopologyValueParsers.pulse) ?? nil
        if let links = entries["links"] { try readLinks(links) }
        try readNodes(try entries.required("nodes", example: "[{name: home, location: Berlin}]"))
        if let clients = entries["clients"] { try readClients(clients) }
        if let files = entries["files"] { try readFiles(files) }
        if let demand = entries["demand"] { try readDemand(demand) }
        if let faults = entries["faults"] { try readFaults(faults) }
    }

    // MARK: Links

    private static let linkKeys = ["latency", "jitter", "loss", "duplication", "reordering", "capacity"]

    mutating func readLinks(_ written: YAMLValue) throws(TopologyError) {
        let entries = try written.entries(among: Self.linkKeys)
        var links = Topology.Links()
        if let latency = entries["latency"] { links.delay = try delay(latency) }
        links.jitter = try entries.read("jitter", TopologyValueParsers.duration) ?? links.jitter
        links.loss = try entries.read("loss", TopologyValueParsers.part) ?? links.loss
        links.duplication = try entries.read("duplication", TopologyValueParsers.part) ?? links.duplication
        links.reordering = try entries.read("reordering", TopologyValueParsers.part) ?? links.reordering
        links.capacity = try entries.read("capacity", TopologyValueParsers.rate)
        topology.links = links
    }

    private func delay(_ written: YAMLValue) throws(TopologyError) -> Topology.Delay {
        if written.isMapping {
            let entries = try written.entries(among: ["matrix"])
            return .matrix(try matrix(try entries.required("matrix", example: "delays.tsv")))
        }
        return try written.read(TopologyValueParsers.delay)
    }

    private func matrix(_ written: YAMLValue) throws(TopologyError) -> RoundTripMatrix {
        let path = try written.words(limit: 4096)
        let folder = file.lastIndex(of: "/").map { file[...$0] } ?? ""
        let whole = path.hasPrefix("/") ? path : folder + path
        guard let text = read(whole) else {
            throw written.complaint("“\(whole.printable)” cannot be read; write its path relative to this file")
        }
        return try RoundTripMatrix(text: text, file: whole)
    }

    // MARK: Places

    /// Reads places with optional weights.
    func weightedPlaces(_ written: YAMLValue) throws(TopologyError) -> WeightedPlaces {
        var weightedPlaces = WeightedPlaces()
        if written.isMapping {
            for (name, weight) in try written.pairs() {
                try add(
                    name, weight: try weight.read(TopologyValueParsers.decimal(upTo: 1_000_000)), to: &weightedPlaces)
            }
        } else {
            for item in try written.items(orOne: true) { try add(item, weight: 1, to: &weightedPlaces) }
        }
        guard weightedPlaces.total > 0 else {
            throw written.complaint("there is no place with a weight above 0; write for example {europe: 3, Tokyo: 1}")
        }
        return weightedPlaces
    }

    private func add(_ name: YAMLValue, weight: Double, to weightedPlaces: inout WeightedPlaces) throws(TopologyError) {
        let text = try name.text()
        guard !weightedPlaces.add(text, weight: weight) else { return }
        let regions = Cities.continents + [Cities.world]
        throw name.complaint(
            "“\(text.excerpt)” is not a known place", text, among: Cities.all.map(\.name) + regions,
            advice: "write a latitude and longitude such as 52.52,13.40, a country such as DE, a large city, or "
                + TopologyValueParsers.alternatives(regions))
    }

    // MARK: Drawing

    /// Draws a size from a logarithmic distribution: a size from 1 to 2 GB is as likely as one from 2 to 4 GB.
    func draw(_ range: ClosedRange<ByteCount>, using generator: inout SeededGenerator) -> ByteCount {
        guard range.lowerBound < range.upperBound else { return range.lowerBound }
        let (lower, upper) = (Double(range.lowerBound.bytes), Double(range.upperBound.bytes))
        let part = Double.random(in: 0..<1, using: &generator)
        let drawn = ByteCount(
            Int64((lower * DeterministicMath.exp(part * DeterministicMath.log(upper / lower))).rounded()))
        return min(max(drawn, range.lowerBound), range.upperBound)
    }

    /// Draws a time from a uniform distribution.
    func draw(_ range: ClosedRange<Duration>, using generator: inout SeededGenerator) -> Duration {
        .milliseconds(
            Int64.random(
                in: range.lowerBound.wholeMilliseconds...range.upperBound.wholeMilliseconds, using: &generator))
    }

    // MARK: Names

    /// Reads a new name for a node, a file or a group.
    func newName(_ written: YAMLValue, besides taken: [String: [Int]]) throws(TopologyError) -> String {
        let name = try written.text()
        let isWellFormed =
            name.first?.isLetter == true && name.utf8.count <= 40
            && name.utf8.allSatisfy { byte in
                byte >= 48 && byte <= 57 || byte >= 65 && byte <= 90 || byte >= 97 && byte <= 122
                    || " ._-".utf8.contains(byte)
            }
        guard isWellFormed else {
            throw written.complaint(
                "“\(name.excerpt)” is not a valid name; begin with a letter, and use letters a to z, digits, "
                    + "dots, dashes and spaces, at most 40 in all")
        }
        guard !([Cities.world, Self.everybody] + Cities.continents).contains(name.lowercased()) else {
            throw written.complaint("“\(name)” is a reserved name; choose another")
        }
        guard taken[name] == nil else {
            throw written.complaint("the name “\(name)” is already taken; choose another")
        }
        return name
    }

    static let everybody = "everybody"

    /// The file's name without folder and extension: `"split"` of `"topology/split.yaml"`.
    private static func stem(of path: String) -> String {
        let last = path.split(separator: "/").last ?? ""
        return String(last.hasSuffix(".yaml") ? last.dropLast(5) : last)
    }
}
