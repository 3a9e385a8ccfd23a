import Catalogue
import Primitives
import Testing

@Suite("When its network merges into another, a node")
struct CircleTests {
    static let old = (0..<3).map(Sample.node)
    static let new = (10..<18).map(Sample.node)
    static let circle = Circle(old, mergedAt: Sample.wall)

    static func file(
        _ seed: UInt64, by publisher: NodeID = old[0], isPrivate: Bool = true,
        for audience: PermittedHolders = .network,
        at time: WallTime = Sample.wall, replicas: UInt8 = 5
    ) -> Manifest {
        Sample.manifest(
            length: .mebibytes(1), publisher: publisher, replicas: replicas, seed: seed, audience: audience,
            key: isPrivate ? Sample.key(seed) : nil, postedAt: time)
    }

    enum Step: CaseIterable { case circles, arriving, moved, newMembers, restart }

    static func orders(of steps: [Step]) -> [[Step]] {
        steps.isEmpty ? [[]] : steps.flatMap { first in orders(of: steps.filter { $0 != first }).map { [first] + $0 } }
    }

    /// A node of the old network. The other members confirm its files, and take no copies.
    struct Node {
        var bench: CatalogueHarness
        let files: [Manifest]
        var (members, circles) = (old, [Circle]())
        var calls: [(request: CatalogueRequest, to: NodeID)] = []

        init(_ own: NodeID, holding files: [Manifest] = []) {
            (bench, self.files) = (CatalogueHarness(own: own), files)
            take(.restart)
        }

        mutating func take(_ step: Step) {
            switch step {
            case .circles: set([circle])
            case .arriving: settle(bench.tell(.arriving(old)))
            case .moved: settle(bench.tell(.moved))
            case .newMembers:
                members += new
                for member in new { settle(bench.tell(.member(Sample.facts(member)))) }
            case .restart:
                let own = bench.own
                bench = CatalogueHarness(
                    own: own, holdings: files.map { $0.holding(isOwn: $0.posting.publisher == own) })
                set(circles)
                for member in members { bench.tell(.member(Sample.facts(member))) }
                bench.tell(.capacity(replication: .gigabytes(4), freeDisk: .gigabytes(4)))
                settle(bench.tell(.start(Sample.wall + .seconds(60))))
            }
        }

        mutating func set(_ circles: [Circle]) {
            self.circles = circles
            settle(bench.tell(.circles(circles)))
        }

        mutating func wait(minutes: Int) { for _ in 0..<minutes * 6 { settle(bench.wait(.seconds(10))) } }

        mutating func settle(_ actions: [FileCatalogue.Action]) {
            for action in actions {
                if case .persist(_, let then) = action { settle(then) }
                if case .sign(let draft) = action { settle(bench.tell(.signed(.believed(draft)))) }
                guard case .call(let id, let request, let member) = action else { continue }
                calls.append((request, member))
                let answer: CatalogueAnswer =
                    switch request {
                    case .confirm: .confirmed([], [], unknown: [])
                    case .offer, .firstCopy: .declined(.policy)
                    case .announce, .demand: .noted
                    case .lookUp, .manifest, .pieces, .compare: .unknown
                    }
                settle(bench.tell(.answered(id, .believed(answer))))
            }
        }

        /// The members to which it has sent the file's ID in any request.
        func told(of file: FileID) -> Set<NodeID> {
            Set(calls.filter { $0.request.wireBytes.firstRange(of: file.bytes.array) != nil }.map(\.to))
        }

        /// What a member gets of a file. The route decides who may download its bytes.
        func shows(_ file: FileID, to member: NodeID) -> [String] {
            var bench = bench
            let answered = [CatalogueRequest.lookUp(file), .manifest(file), .pieces(file), .confirm([file])].filter {
                ![.unknown, .confirmed([], [], unknown: [file])].contains(bench.answer($0, from: member))
            }
            return answered.map(\.name)
                + (self.bench.catalogue.route(of: file)?.audience.permits(member) == true ? ["bytes"] : [])
        }
    }

    let everything = ["lookup", "manifest", "pieces", "confirm", "bytes"]

    @Test(arguments: old.indices)
    func `keeps private and restricted files in the old network, in any order of events`(index: Int) throws {
        let confined = [Self.file(1), Self.file(2, isPrivate: false, for: .named(Self.old.sorted()))]
        let free = [Self.file(3, isPrivate: false), Self.file(4, at: Sample.wall + .milliseconds(1))]
        // The runtime names the circle before it enters the new network.
        for order in Self.orders(of: Step.allCases)
        where order.first(where: { $0 == .circles || $0 == .newMembers }) == .circles {
            var node = Node(Self.old[index], holding: confined + free)
            for step in order {
                node.take(step)
                for file in confined.map(\.file) where !node.circles.isEmpty {
                    try #require(node.shows(file, to: Self.new[0]) == [], "after \(step) in \(order)")
                    try #require(
                        node.shows(file, to: Self.old[(index + 1) % 3]) == everything, "after \(step) in \(order)")
                }
            }
            node.wait(minutes: 12)
            for file in confined.map(\.file) { try #require(node.told(of: file).isSubset(of: Self.old), "\(order)") }
            for file in free.map(\.file) {
                try #require(node.shows(file, to: Self.new[0]) == everything, "\(order)")
                try #require(!node.told(of: file).isSubset(of: Self.old), "\(order)")
            }
        }
    }

    @Test func `takes no private file that the other network had before, in any order of events`() throws {
        let publisher = Self.new[0]
        let files = [
            Self.file(1, by: publisher), Self.file(2, by: publisher, at: Sample.wall + .milliseconds(1)),
            Self.file(3, by: publisher, isPrivate: false), Self.file(4),
        ]
        for order in Self.orders(of: Step.allCases) {
            var node = Node(Self.old[1])
            for step in order { node.take(step) }
            let answers = files.map(\.posting).map {
                var bench = node.bench
                let offer = FileOffer(posting: $0, holders: [$0.publisher], group: [bench.own])
                return bench.answer(.firstCopy(offer, reads: 1), from: $0.publisher)
            }
            try #require(answers == [.declined(.notPermitted), .accepted, .accepted, .accepted], "\(order)")
        }
    }

    @Test func `confines nothing if the merge fails`() {
        let secret = Self.file(1)
        var node = Node(Self.old[0], holding: [secret])
        for step in [Step.circles, .restart] { node.take(step) }
        node.set([])
        #expect(node.shows(secret.file, to: Self.new[0]) == everything)
    }

    @Test func `keeps each private file in the network of its time after a second merge`() {
        let later = Sample.wall + .seconds(1)
        let files = [Self.file(1), Self.file(2, at: later)]
        var node = Node(Self.old[1], holding: files)
        for step in [Step.circles, .newMembers] { node.take(step) }
        node.set([Self.circle, Circle(Self.old + Self.new, mergedAt: later)])
        #expect(files.map { node.shows($0.file, to: Self.new[0]) } == [[], everything])
        #expect(files.map { node.shows($0.file, to: Sample.node(99)) } == [[], []])
    }

    @Test func `announces its files again when it has moved`() {
        let secret = Self.file(1)
        var node = Node(Self.old[1], holding: [secret])
        for step in [Step.circles, .newMembers] { node.take(step) }
        node.calls = []
        node.take(.moved)
        #expect(node.told(of: secret.file) == [Self.old[0], Self.old[2]])
    }

    @Test func `names holders that are on their way, for ten minutes`() {
        let file = Self.file(1, isPrivate: false, replicas: 0)
        var node = Node(Self.old[1], holding: [file])
        node.settle(node.bench.announce(file.posting, by: Self.old[0]))
        node.take(.arriving)
        node.settle(node.bench.tell(.memberGone(Self.old[0])))
        func holders() -> [NodeID] { node.bench.found(file.file, by: Self.old[2]).announcements.map(\.holder) }
        #expect(holders() == [Self.old[1], Self.old[0]])
        node.wait(minutes: 11)
        #expect(holders() == [Self.old[1]])
    }

    @Test func `counts members that are on their way as holders for ten minutes`() {
        let file = Self.file(1, isPrivate: false, replicas: 2)
        var node = Node(ranked(10..<18, for: file)[0])
        node.members = Self.new + [Self.old[0]]
        for step in [Step.restart, .arriving] { node.take(step) }
        node.settle(node.bench.announce(file.posting, by: Self.old[0]))
        node.wait(minutes: 9)
        #expect(!node.calls.contains { $0.request.name == "offer" })
        node.wait(minutes: 2)
        #expect(node.calls.contains { $0.request.name == "offer" })
    }
}
