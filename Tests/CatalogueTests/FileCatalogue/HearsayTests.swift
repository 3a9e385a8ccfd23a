import Catalogue
import Primitives
import Testing

/// A member tells a node, without being asked, about a file that the node does not track and that the publisher's
/// trackers know.
@Suite("What a node is told unasked of a file that others track")
struct HearsayTests {
    static let own = Sample.node(0)
    static let publisher = Sample.node(50)
    static let mallory = Sample.node(66)
    static let members = ((1...9).map { Sample.node($0) } + [publisher, mallory]).map { Sample.facts($0) }
    let constants = FileCatalogue.Constants.self
    let manifest: Manifest
    var file: FileID { manifest.file }
    var bench: CatalogueHarness

    init() throws {
        let bench = CatalogueHarness(own: Self.own, members: Self.members)
        let manifests = (1...200 as ClosedRange<UInt64>).map {
            Sample.manifest(length: .mebibytes(1), publisher: Self.publisher, replicas: 0, seed: $0)
        }
        manifest = try #require(
            manifests.first { manifest in
                let trackers = bench.catalogue.trackers(of: manifest.file)
                return ![Self.own, Self.publisher, Self.mallory].contains { trackers.contains($0) }
            })
        self.bench = bench
    }

    func says(_ holder: NodeID, _ state: HolderAnnouncement.State = .complete, version: UInt64 = 1)
        -> HolderAnnouncement
    {
        HolderAnnouncement(file: file, holder: holder, version: version, state: state)
    }

    /// Mallory's posting of the same file.
    func lie(_ audience: PermittedHolders = .named([]), expires: WallTime? = nil, sequence: UInt64 = 1) throws
        -> Posting
    {
        let posting = manifest.posting
        return try #require(
            Posting(
                file: file, publisher: Self.mallory, length: .kibibytes(3), name: "m.bin", mediaType: "text/plain",
                sha256: .zero, audience: audience, replicas: .max, postedAt: posting.postedAt, expires: expires,
                sequence: sequence))
    }

    /// What the file's trackers know.
    var truth: CatalogueAnswer { .found([manifest.posting], [says(Self.publisher)]) }

    /// The ways in which Mallory tells the node of the file.
    enum Telling: CaseIterable {
        case barred, barredWithoutHolder, lured, over, offered
    }

    mutating func tell(_ telling: Telling, sequence: UInt64 = 1) throws {
        let barred = try lie(sequence: sequence)
        switch telling {
        case .barred:
            bench.ask(.announce([says(Self.mallory, .filling, version: sequence)], [barred]), from: Self.mallory)
        case .barredWithoutHolder: bench.ask(.announce([], [barred]), from: Self.mallory)
        case .lured:
            let posting = try lie(.network, sequence: sequence)
            bench.ask(.announce([says(Self.mallory, version: sequence)], [posting]), from: Self.mallory)
        case .over:
            let soon = WallTime(milliseconds: Sample.wall.milliseconds + 1000)
            bench.ask(.announce([], [try lie(expires: soon, sequence: sequence)]), from: Self.mallory)
            bench.wait(.seconds(2))
        case .offered:
            let tracker = try #require(bench.catalogue.trackers(of: file).first)
            let offer = FileOffer(posting: try lie(.network), holders: [Self.mallory], group: [Self.own])
            #expect(bench.answer(.offer(offer), from: tracker) == .accepted)
        }
    }

    @Test(arguments: Telling.allCases)
    func `keeps nobody from what the trackers know, who speak first`(telling: Telling) throws {
        var test = self
        try test.tell(telling)
        #expect(test.bench.catalogue.route(of: file) == nil)
        #expect(test.bench.catalogue.ending(of: file) == nil)
        let actions = test.bench.tell(.wanted(file))
        let call = try #require(actions.calls.first { $0.request == .lookUp(file) })
        #expect(call.to == bench.catalogue.trackers(of: file).first)
        #expect(actions.outcomes.isEmpty)
        let told = test.bench.tell(.answered(call.id, .believed(truth)))
        #expect(told.last == .resolved(file, .settled))
        let route = try #require(test.bench.catalogue.route(of: file))
        #expect(route.posting == manifest.posting)
        #expect(route.holders.contains(FileRoute.Holder(id: Self.publisher, isComplete: true)))
        #expect(route.audience.permits(Self.publisher))
        // After the first look-up, clients are answered at once.
        #expect(test.bench.tell(.wanted(file)) == [.resolved(file, .settled)])
    }

    /// Mallory posts the file for this node alone, which makes the two its trackers.
    mutating func flatter(isOver: Bool = false) throws {
        let expires = isOver ? WallTime(milliseconds: Sample.wall.milliseconds + 1000) : nil
        bench.ask(.announce([says(Self.mallory)], [try lie(.named([Self.own]), expires: expires)]), from: Self.mallory)
        bench.wait(.seconds(120))
    }

    /// A reader comes. The file's trackers answer for themselves, and Mallory for its posting.
    /// - Returns: the questions to others than Mallory.
    mutating func read(from trackers: inout [NodeID: CatalogueHarness]) throws -> [CatalogueRequest] {
        var (actions, questions) = (bench.tell(.wanted(file)), [CatalogueRequest]())
        while let call = actions.calls.first(where: { if case .lookUp = $0.request { true } else { false } }) {
            #expect(actions.outcomes.isEmpty)
            let answer = trackers[call.to]?.answer(call.request, from: Self.own)
            if call.to != Self.mallory { questions.append(call.request) }
            let lie = CatalogueAnswer.found([try lie(.named([Self.own]))], [says(Self.mallory)])
            actions = bench.tell(.answered(call.id, .believed(answer ?? lie)))
        }
        #expect(actions.last == .resolved(file, .settled))
        #expect(
            actions.calls.allSatisfy {
                bench.catalogue.route(of: file)?.audience.permits($0.to) == true || $0.to == Self.mallory
            })
        return questions
    }

    func trackers(knowingTheFile: Bool) -> [NodeID: CatalogueHarness] {
        let all = Self.members + [Sample.facts(Self.own)]
        let ids = CatalogueHarness(own: Self.own, members: Self.members).catalogue.trackers(of: file)
        return Dictionary(
            uniqueKeysWithValues: ids.map { id in
                var tracker = CatalogueHarness(own: id, members: all.filter { $0.id != id })
                if knowingTheFile { tracker.announce(manifest.posting, by: Self.publisher) }
                return (id, tracker)
            })
    }

    @Test(arguments: [false, true])
    func `hides nothing where it is posted for this node alone`(isOver: Bool) throws {
        var (test, trackers) = (self, trackers(knowingTheFile: true))
        try test.flatter(isOver: isOver)
        #expect(test.bench.catalogue.ending(of: file) == nil)
        #expect(try test.read(from: &trackers).count == 1)
        let route = try #require(test.bench.catalogue.route(of: file))
        #expect(route.posting == manifest.posting)
        #expect(route.holders.contains(FileRoute.Holder(id: Self.publisher, isComplete: true)))
    }

    @Test
    func `for a list is not given away to the network's trackers, who are asked again in five minutes`() throws {
        var (test, trackers) = (self, trackers(knowingTheFile: false))
        try test.flatter()
        let questions = try test.read(from: &trackers)
        #expect(questions.count == 3 && !questions.contains(.lookUp(file)))
        #expect(test.bench.catalogue.route(of: file)?.posting.publisher == Self.mallory)
        trackers = test.trackers(knowingTheFile: true)
        #expect(try test.read(from: &trackers).isEmpty)
        test.bench.wait(constants.longestNegativeLifetime)
        #expect(try test.read(from: &trackers).count == 1)
        #expect(test.bench.catalogue.route(of: file)?.posting == manifest.posting)
    }

    @Test
    func `keeps its place behind the trackers' when there are as many postings as may be, each once`() throws {
        var test = self
        let limit = FileCatalogue.Limits().postings
        let others = (0..<limit).map { manifest.posting.altered(by: Sample.node(70 + UInt64($0)), sha256: .zero) }
        test.bench.ask(.announce([], others), from: Self.mallory)
        let known = [manifest.posting, manifest.posting.altered(by: Sample.node(51))]
        test.bench.want(file, .found(known + known, [says(Self.publisher)]))
        #expect(test.bench.catalogue.route(of: file)?.posting == manifest.posting)
        let tracker = try #require(test.bench.catalogue.trackers(of: file).first)
        #expect(test.bench.found(file, by: tracker).postings == known + others.prefix(limit - known.count))
    }

    @Test
    func `is forgotten soon, however often it is said again, and leads to no more than a question each time`() throws {
        var test = self
        let rounds = 60
        var asked = 0
        for round in 1...rounds {
            try test.tell(round % 2 == 0 ? .barred : .barredWithoutHolder, sequence: UInt64(round))
            for _ in 0..<3 {
                let actions = test.bench.tell(.wanted(file))
                for call in actions.calls where call.request == .lookUp(file) {
                    asked += 1
                    test.bench.tell(.answered(call.id, .believed(truth)))
                }
                #expect(test.bench.catalogue.route(of: file)?.posting == manifest.posting, "round \(round)")
            }
            test.bench.wait(.seconds(1))
        }
        #expect(asked <= rounds / Int(constants.retirement.components.seconds) + 1)
        // If no client asks for the file, the node forgets it.
        test = self
        try test.tell(.barredWithoutHolder)
        test.bench.wait(constants.retirement)
        #expect(test.bench.answer(.lookUp(file), from: Self.publisher) == .unknown)
    }

    @Test(arguments: [CatalogueAnswer.unknown, nil])
    func `ends as what it is where no tracker knows better, or none answers`(answer: CatalogueAnswer?) throws {
        var test = self
        try test.tell(.barred)
        let actions = test.bench.want(file, answer)
        // The file is offered, but no node can serve it, so clients are told to come back later.
        #expect(actions.last == .resolved(file, .settled))
        #expect(test.bench.catalogue.route(of: file)?.posting == (try lie()))
        #expect(test.bench.tell(.wanted(file)) == [.resolved(file, .settled)])
    }

    @Test
    func `costs of the look-ups that find nothing what any other file would`() throws {
        var test = self
        var asked: Set<FileID> = []
        for seed in 1...UInt64(4 * constants.failedLookUpBudget.burst) {
            let other = Sample.manifest(
                length: .kibibytes(1), publisher: Self.mallory, replicas: 0, seed: 10_000 + seed)
            guard !test.bench.catalogue.trackers(of: other.file).contains(Self.own) else { continue }
            test.bench.ask(.announce([], [other.posting]), from: Self.mallory)
            var actions = test.bench.tell(.wanted(other.file))
            while let call = actions.calls.first(where: { $0.request == .lookUp(other.file) }) {
                asked.insert(other.file)
                actions = test.bench.tell(.answered(call.id, .believed(.unknown)))
            }
        }
        #expect(asked.count == constants.failedLookUpBudget.burst)
    }

    @Test
    func `and has been withdrawn since is gone, as the trackers remember`() throws {
        var test = self
        test.bench.ask(.announce([], [manifest.posting]), from: Self.mallory)
        test.bench.want(file, .withdrawn([manifest.posting.withdrawal]))
        #expect(test.bench.catalogue.ending(of: file) == .withdrawn)
    }

    @Test
    func `and has been withdrawn since stays gone for as long as that is believed`() throws {
        var test = self
        test.bench.ask(.announce([], [manifest.posting]), from: Self.mallory)
        test.bench.wait(constants.retirement - .seconds(2))
        test.bench.want(file, .withdrawn([manifest.posting.withdrawal]))
        for _ in 1..<constants.negativeLifetime.components.seconds {
            test.bench.wait(.seconds(1))
            #expect(test.bench.catalogue.ending(of: file) == .withdrawn)
            #expect(test.bench.tell(.wanted(file)) == [.resolved(file, .settled)])
        }
        test.bench.wait(.seconds(1))
        #expect(!test.bench.tell(.wanted(file)).calls.isEmpty)
    }

    @Test
    func `counts at once where the node becomes a tracker of it`() throws {
        var test = self
        try test.tell(.lured)
        while let first = test.bench.catalogue.trackers(of: file).first,
            !test.bench.catalogue.trackers(of: file).contains(Self.own)
        {
            test.bench.tell(.member(Sample.facts(first, isAlive: false)))
        }
        #expect(test.bench.catalogue.route(of: file)?.posting == (try lie(.network)))
    }

    @Test
    func `does not show what the operator denies`() throws {
        var test = self
        test.bench.tell(.deny(.file(file)))
        try test.tell(.barred)
        #expect(test.bench.catalogue.ending(of: file) == .denied(.unwanted))
        #expect(test.bench.tell(.wanted(file)) == [.resolved(file, .settled)])
    }

    @Test
    func `A file that was looked up is looked up again when the last who could serve it is gone`() throws {
        var test = self
        let other = Sample.node(5)
        test.bench.want(file, truth)
        test.bench.wait(.seconds(60))
        #expect(test.bench.tell(.wanted(file)) == [.resolved(file, .settled)])
        test.bench.tell(.member(Sample.facts(Self.publisher, isAlive: false)))
        var anew = test.bench
        anew.want(file, .found([manifest.posting], [says(Self.publisher), says(other)]))
        #expect(anew.catalogue.route(of: file)?.holders.contains(FileRoute.Holder(id: other, isComplete: true)) == true)
        // If all holders are away, the file is still offered. Clients are told to come back later, not that there is no
        // such file.
        for answer in [CatalogueAnswer.found([manifest.posting], []), .unknown, nil] {
            var bench = test.bench
            let actions = bench.want(file, answer)
            #expect(actions.last == .resolved(file, .settled))
            #expect(bench.catalogue.route(of: file)?.posting == manifest.posting)
            #expect(bench.tell(.wanted(file)) == [.resolved(file, .settled)])
        }
    }

    @Test
    func `A file that nobody can serve is asked for again as soon as one that is still being copied`() throws {
        var test = self
        test.bench.want(file, .found([manifest.posting], []))
        #expect(test.bench.catalogue.route(of: file)?.posting == manifest.posting)
        test.bench.wait(constants.unsettledLifetime - .milliseconds(1))
        #expect(test.bench.tell(.wanted(file)).calls.isEmpty)
        test.bench.wait(.milliseconds(1))
        test.bench.want(file, truth)
        #expect(test.bench.catalogue.route(of: file)?.holders.first?.id == Self.publisher)
        test.bench.wait(constants.settledLifetime - .milliseconds(1))
        #expect(test.bench.tell(.wanted(file)).calls.isEmpty)
    }
}
