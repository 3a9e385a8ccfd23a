import Testing

@testable import Simulation

@Suite("A topology file that cannot be read")
struct TopologyComplaintTests {
    // Each case begins with the content of a file, with `|` for line breaks. The error message after the file's name
    // follows, indented.
    private static let document = """
        nodes: [{name: home}]|colour: red
            2: there is no key “colour” here; write name, summary, seed, days, pulse, nodes, links, clients, files,
            demand or faults
        node: []
            1: there is no key “node” here; did you mean “nodes”?
        name: x
            1: “nodes” is missing; write for example “nodes: [{name: home, location: Berlin}]”

            1: expected “key: value”, one per line; begin with “nodes:”
        - a
            1: expected “key: value”, one per line; begin with “nodes:”
        nodes: [{name: home}
            2: this is not YAML (did not find expected ',' or ']'); write “key: value”, one per line, and indent with
            spaces
        nodes:|  - name: home|\tcount: 3
            3: this is not YAML (found a tab character that violates indentation); write “key: value”, one per line, and
            indent with spaces
        nodes:|  - name: home|    share: 8GB|    share: 9GB
            4: “share” appears twice here; keep one of them
        nodes: [{name: home}]|days: 1|"days": 3
            3: “days” appears twice here; keep one of them
        demand:|  requests: 1/day|  crowds:|    - requests: 7|  requests: 2/day|nodes: [{name: home}]
            5: “requests” appears twice here; keep one of them
        nodes: [{name: home}]|name: a\u{1}
            2: this is not YAML (control characters are not allowed); write plain UTF-8 text
        name: a|nodes: [{name: home}]|name: b
            3: “name” appears twice here; keep one of them
        nodes: [{name: home}]|days: 0
            2: days: “0” is not a number of days up to 366; write for example 30 or 0.5
        nodes: [{name: home}]|days: 400
            2: days: “400” is not a number of days up to 366; write for example 30 or 0.5
        nodes: [{name: home}]|seed: -1
            2: seed: “-1” is not a seed; write a whole number, 0 or more
        nodes: [{name: home}]|pulse: 1h
            2: pulse: “1h” is not a time from 1s to 600s; write for example 1s or 2m, or auto
        """

    private static let nodes = """
        nodes: home
            1: nodes: expected a list; write one item per line, each after “- ”
        nodes: []
            1: nodes: there is no node here; write for example “- {name: home, location: Berlin}”
        nodes: [home]
            1: nodes: expected “key: value”, one per line; topology/README.md lists the keys
        nodes: [{count: 3}]
            1: nodes: “name” is missing; write for example “name: home”
        nodes:|  - name: home|    shares: 8GB
            3: nodes: there is no key “shares” here; did you mean “share”?
        nodes:|  - name: home|    share: lots
            3: nodes.share: “lots” is not a size; write for example 8GB, or a range such as 2GB..32GB
        nodes:|  - name: home|    share: 32GB..2GB
            3: nodes.share: “32GB..2GB” is not a size; write for example 8GB, or a range such as 2GB..32GB
        nodes:|  - name: home|    share:
            3: nodes.share: the value is missing; write one after the colon, or remove the key
        nodes:|  - name: home|    share: [8GB]
            3: nodes.share: expected a single value; write for example “share: …” on a line of its own
        nodes:|  - name: home|    allowance: 10GB
            3: nodes.allowance: “10GB” is not an amount per period; write for example 10GB/month, 200GiB/week or
            2GB..32GB/day
        nodes:|  - name: home|    allowance: 10GB/year
            3: nodes.allowance: “10GB/year” is not an amount per period; write for example 10GB/month, 200GiB/week or
            2GB..32GB/day
        nodes:|  - name: home|    allowance: 10GB/month|    share: 11GB
            4: nodes.share: a share of 11.0 GB is more than the allowance of 10.0 GB; lower the share or raise the
            allowance
        nodes:|  - name: home|    uplink: 100MB
            3: nodes.uplink: “100MB” is not a rate; write for example 100Mbit, or a range such as 10Mbit..1Gbit
        nodes:|  - name: home|    disk: 0B
            3: nodes.disk: “0B” is not a size; write for example 8GB, or a range such as 2GB..32GB
        nodes:|  - name: home|    skew: soon
            3: nodes.skew: “soon” is not a time; write for example 2s or -2s, or a range such as -2s..2s
        nodes:|  - name: home|    starts: -1s
            3: nodes.starts: “-1s” is not a time; write for example 10min, or a range such as 0s..10min
        nodes:|  - name: home|    honesty: perhaps
            3: nodes.honesty: “perhaps” is not valid here; write honest, understates-spend, sends-bad-pieces or
            names-foreign-url
        nodes:|  - name: home|    count: 0
            3: nodes.count: “0” is not valid here; write a whole number from 1 to 10000
        nodes:|  - name: home|    count: 10001
            3: nodes.count: “10001” is not valid here; write a whole number from 1 to 10000
        nodes:|  - {name: a, count: 9999}|  - {name: b, count: 2}
            3: nodes: this makes 10001 nodes; a topology has at most 10000, so lower a “count”
        nodes:|  - name: home|    location: Berln
            3: nodes.location: “Berln” is not a known place; did you mean “Berlin”?
        nodes:|  - name: home|    location: 99,0
            3: nodes.location: “99,0” is not a known place; write a latitude and longitude such as 52.52,13.40, a
            country such as DE, a large city, or europe, north-america, south-america, asia, africa, oceania or world
        nodes:|  - name: home|    location: {europe: many}
            3: nodes.location.europe: “many” is not valid here; write a number from 0 to 1000000
        nodes:|  - name: home|    location: {europe: 0}
            3: nodes.location: there is no place with a weight above 0; write for example {europe: 3, Tokyo: 1}
        nodes:|  - name: home|    spread: 3 miles
            3: nodes.spread: “3 miles” is not a distance; write for example 50km
        nodes:|  - name: home|    host: p000
            3: nodes.host: “host” needs a matrix of delays; add “links: {latency: {matrix: <path>}}”
        nodes:|  - name: home|  - name: home
            3: nodes.name: the name “home” is already taken; choose another
        nodes:|  - name: europe
            2: nodes.name: “europe” is a reserved name; choose another
        nodes:|  - name: 1st
            2: nodes.name: “1st” is not a valid name; begin with a letter, and use letters a to z, digits, dots, dashes
            and spaces, at most 40 in all
        nodes:|  - name: a-1|  - {name: a, count: 2}
            3: nodes: a node is already named “a-1”; choose another name for the group
        nodes: [{name: home}, {name: away, starts: 2d}]
            1: nodes.starts: “2d” is after the end of the run; write an earlier time or more “days”
        nodes: [{name: home, share: 2..32GB}]
            1: nodes.share: “2..32GB” is not a size; write for example 8GB, or a range such as 2GB..32GB
        nodes: [{name: home, allowance: 1MB/month}]
            1: nodes.allowance: the share has to be at least 1.00 MB per period; raise it
        """

    private static let links = """
        nodes: [{name: home}]|links: {loss: 2}
            2: links.loss: “2” is not a percentage; write for example 2 %
        nodes: [{name: home}]|links: {loss: 200 %}
            2: links.loss: “200 %” is not a percentage; write for example 2 %
        nodes: [{name: home}]|links: {latency: near}
            2: links.latency: “near” is not a delay; write a time such as 20ms, a range such as 1ms..60ms, {matrix:
            <path>}, or the word geography
        nodes: [{name: home}]|links: {latency: {matrix: absent.tsv}}
            2: links.latency.matrix: “absent.tsv” cannot be read; write its path relative to this file
        nodes: [{name: home}]|links: {latency: {table: absent.tsv}}
            2: links.latency: there is no key “table” here; write matrix
        nodes: [{name: home}]|links: {capacity: fast}
            2: links.capacity: “fast” is not a rate; write for example 100Mbit, in bits a second
        """

    private static let files = """
        nodes: [{name: home}]|clients: Atlantis
            2: clients: “Atlantis” is not a known place; did you mean “Atlanta”?
        nodes: [{name: home}]|files: [{name: film, publisher: home}]
            2: files: “length” is missing; write for example “length: 700MB”
        nodes: [{name: home}]|files: [{name: film, length: 1MB}]
            2: files: “publisher” is missing; write for example “publisher: home”
        nodes: [{name: home}]|files:|  - {name: film, length: 1MB, publisher: hoem}
            3: files.publisher: “hoem” is not a node, group or continent; did you mean “home”?
        nodes: [{name: home}]|files:|  - {name: film, length: 1MB, publisher: home, posted: 2d}
            3: files.posted: “2d” is after the end of the run; write an earlier time or more “days”
        nodes: [{name: home}]|files:|  - {name: film, length: 1MB, publisher: home, replicas: 256}
            3: files.replicas: “256” is not valid here; write a whole number from 0 to 255
        nodes: [{name: home}]|demand: {requests: 5/day}
            2: demand: there are no files to request; add “files:”
        nodes: [{name: home}]|files: [{name: f, length: 1MB, publisher: home}]|demand: {requests: 5/day}
            3: demand: there are no clients; add for example “clients: world”
        nodes: [{name: home}]|demand: {requests: 5}
            2: demand.requests: “5” is not a rate; write for example 5000/day or 200/hour
        nodes: [{name: home}]|demand: {zipf: 9}
            2: demand.zipf: “9” is not valid here; write a number from 0 to 5
        nodes: [{name: home}]|demand: {downlink: 5MB}
            2: demand.downlink: “5MB” is not a rate; write for example 100Mbit, in bits a second
        nodes: [{name: home}]|demand: {downlink: {0Mbit: 1}}
            2: demand.downlink: “0Mbit” is not a rate; write for example 100Mbit, in bits a second
        nodes: [{name: home}]|demand: {downlink: {5Mbit: -1}}
            2: demand.downlink.5Mbit: “-1” is not valid here; write a number from 0 to 1000000
        nodes: [{name: home}]|demand: {downlink: {5Mbit: 0}}
            2: demand.downlink: there is no rate with a weight above 0; write for example {16Mbit: 1, 100Mbit: 3}
        nodes: [{name: home}]|demand: {downlink: []}
            2: demand.downlink: there is no rate with a weight above 0; write for example {16Mbit: 1, 100Mbit: 3}
        nodes: [{name: home}]|demand: {timeout: 0s}
            2: demand.timeout: “0s” is not a time above 0s; write for example 90s, 10min, 12h or 3d
        nodes: [{name: home}]|demand: {resume: maybe}
            2: demand.resume: “maybe” is neither yes nor no; write true or false
        nodes: [{name: home}]|demand: {ask: me}
            2: demand.ask: “me” is not valid here; write publisher or anybody
        nodes: [{name: home}]|demand: {crowds: [{file: film, at: 1h, for: 1h, requests: 5}]}
            2: demand.crowds.file: “film” is not a file; write the name of a file, such as film-1 for one of a group
        nodes: [{name: home}]|files:|  - {name: f, length: 1MB, publisher: home, posted: 2h, withdrawn: 1h}
            3: files.withdrawn: a file cannot be withdrawn before it is posted; write a later time
        nodes: [{name: home}]|files: [{name: f, length: 1MB, publisher: home, posted: 2h}]|demand:|  crowds:\
        |    - {file: f, at: 1h, for: 1h, requests: 5}
            5: demand.crowds.at: “f” cannot be requested before it is posted; write a later time
        nodes: [{name: home}]|files: [{name: f, length: 1MB, publisher: home, posted: 0s..20h}]|demand:|  crowds:\
        |    - {file: f, at: 19h, for: 1h, requests: 5}
            5: demand.crowds.at: “f” cannot be requested before it is posted; write a later time
        nodes: [{name: home}]|files: [{name: f, length: 500GB..2TB, publisher: home}]
            2: files.length: “500GB..2TB” is too large for a file; write at most 1TiB
        nodes: [{name: home}]|files: [{name: f, count: 2, length: 1MB, publisher: home}]|clients: world|demand:\
        |  crowds: [{file: f, at: 1h, for: 1h, requests: 1}]
            5: demand.crowds.file: “f” is a group of files; write f-1 for its first file
        """

    private static let faults = """
        nodes: [{name: home}]|faults: [{who: home, at: 1h}]
            2: faults: “kind” is missing; write for example “kind: crash”
        nodes: [{name: home}]|faults: [{kind: fire, at: 1h}]
            2: faults.kind: “fire” is not valid here; write crash, pause, partition, split, loss, delay, slow-disk,
            full-disk, torn-writes, clock-jump, closed-http, lie, stale or parked
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1d
            4: faults.at: “1d” is after the end of the run; write an earlier time or more “days”
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    part: 2 %
            5: faults: there is no key “part” here; write kind, who, at, for or every
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    who: nobody
            5: faults.who: “nobody” is not a node, group or continent; write a name from “nodes”, or for example europe
        nodes: [{name: home, location: DE}]|faults:|  - kind: crash|    at: 1h|    who: asia
            5: faults.who: there is no node in “asia”; write a continent with nodes
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    who: 2
            5: faults.who: “2” is neither a percentage nor a number of nodes up to 1; write for example 5 % or 1
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    who: []
            5: faults.who: the list is empty; write at least one name
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    who: {of: home}
            5: faults.who: “some” is missing; write for example “some: 5 %”
        nodes: [{name: home}]|faults:|  - {kind: delay, by: 1s, at: 1h, every: 2h}
            3: faults.every: a recurring fault has to end before it recurs; add for example “for: 10s”
        nodes: [{name: home}]|faults:|  - {kind: crash, at: 1h, every: 0.5s}
            3: faults.every: the interval is too short; write at least 1s
        nodes: [{name: home}]|faults:|  - {kind: crash, at: 1h..2h}
            3: faults.at: “1h..2h” is not a time; write for example 90s, 10min, 12h or 3d
        nodes: [{name: a, count: 2}]|faults:|  - {kind: partition, at: 1h, who: 100 %}
            3: faults.who: both sides need nodes; write in “who” the nodes of one side
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    who: {some: 1, holding: film}
            5: faults.who.holding: “film” is not a file; write the name of a file, such as film-1 for one of a group
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    who: {some: 1, of: home, holding: film}
            5: faults.who.of: holders of a file are drawn from all nodes; remove “of”
        nodes: [{name: home}]|faults:|  - kind: pause|    at: 1h
            3: faults: “for” is missing, but a pause has to end; write for example “for: 10s”
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    for: 2h|    every: 1h
            6: faults.every: the fault would recur before it ends; write a longer time than “for”
        nodes: [{name: home}]|faults:|  - kind: crash|    at: 1h|    for: 0s
            5: faults.for: “0s” is not a time above 0s; write for example 90s, 10min, 12h or 3d
        nodes: [{name: home}]|faults:|  - kind: partition|    at: 1h
            3: faults: both sides need nodes; write in “who” the nodes of one side
        nodes: [{name: home}]|faults:|  - kind: partition|    at: 1h|    who: home|    oneWay: maybe
            5: faults.who: both sides need nodes; write in “who” the nodes of one side
        nodes: [{name: home}]|faults:|  - kind: split|    at: 1h|    sides: [home]
            5: faults.sides: there is only one side; write at least two, such as [europe, asia]
        nodes: [{name: home}]|faults:|  - kind: split|    at: 1h|    sides: [home, home]
            5: faults.sides: “home” is already on another side; write it once
        nodes: [{name: home}]|faults:|  - kind: loss|    at: 1h
            3: faults: “part” is missing; write for example “part: 20 %”
        nodes: [{name: home}]|faults:|  - kind: slow-disk|    at: 1h|    factor: 1
            5: faults.factor: “1” is not valid here; write a whole number from 2 to 1000
        nodes: [{name: home}]|faults:|  - kind: clock-jump|    at: 1h|    by: 400d
            5: faults.by: “400d” is not a time; write for example 2h, or -2h to go back
        nodes: [{name: home}]|faults:|  - kind: lie|    at: 1h|    as: forger
            5: faults.as: “forger” is not valid here; write honest, understates-spend, sends-bad-pieces or
            names-foreign-url
        """

    private static func cases(_ text: String) -> [(yaml: String, complaint: String)] {
        var cases: [(yaml: String, complaint: String)] = []
        for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
            if line.hasPrefix("    ") {
                let isFirst = cases[cases.count - 1].complaint.isEmpty
                cases[cases.count - 1].complaint += (isFirst ? "" : " ") + line.dropFirst(4)
            } else {
                cases.append((String(line), ""))
            }
        }
        return cases
    }

    @Test(arguments: [document, nodes, links, files, faults].flatMap(cases))
    func `says in one sentence what is wrong where, and what to write`(yaml: String, complaint: String) {
        let error = #expect(throws: TopologyError.self) {
            try Topology(yaml: yaml.replacing("|", with: "\n"), file: "x.yaml") { _ in nil }
        }
        #expect(error?.description == "x.yaml:" + complaint)
    }

    @Test(arguments: [
        ("", "1: the file is empty; write a header “name lat lon …”, then a row for each host"),
        ("a b c", "1: the header is not “name lat lon” and the names of the hosts, separated by tabs"),
        ("name lat lon a a", "1: two hosts have the same name, or one has none; give each a name of its own"),
        ("name lat lon a b|a   0 1", "2: there are 1 rows for 2 hosts; write a row for each"),
        ("name lat lon a|b   0", "2: this row is for “b”, but the header has “a” here; use its order"),
        ("name lat lon a|a   0 1", "2: there are 5 cells for 1 hosts; write name, lat, lon and 1 round trips"),
        ("name lat lon a|a 91 0 0", "2: “91”, “0” is not a place; write degrees north and east, or nothing"),
        (
            "name lat lon a b|a   0 1|b   -1 0",
            "3: “-1” is not a round trip; write milliseconds up to 60000, or nothing"
        ),
    ])
    func `names the line of the matrix that it cannot use`(table: String, complaint: String) {
        let text = table.replacing("|", with: "\n").replacing(" ", with: "\t")
        let error = #expect(throws: TopologyError.self) {
            try Topology(
                yaml: "nodes: [{name: home}]\nlinks: {latency: {matrix: m.tsv}}", file: "topology/x.yaml"
            ) { path in path == "topology/m.tsv" ? text : nil }
        }
        #expect(error?.description == "topology/m.tsv:" + complaint)
    }
}
