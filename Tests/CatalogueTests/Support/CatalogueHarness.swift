import Catalogue
@_spi(Verification) import Primitives

/// A single catalogue that tests send events one by one. `World` is a network of them.
struct CatalogueHarness {
    let own: NodeID
    var catalogue: FileCatalogue
    var now = Instant.zero

    /// A catalogue that has not started. The members are given in ascending order of their numbers.
    init(
        own: NodeID, holdings: [Holding] = [], withdrawals: [RememberedWithdrawal] = [], owed: [Withdrawal] = [],
        policy: HoldingPolicy = HoldingPolicy(), limits: FileCatalogue.Limits = FileCatalogue.Limits(),
        generator: SeededGenerator = SeededGenerator(seed: 7), sharesLinks: Bool = false
    ) {
        self.own = own
        catalogue = FileCatalogue(
            own: own, holdings: holdings, withdrawals: withdrawals, owed: owed, sharesLinks: sharesLinks,
            policy: policy,
            generator: generator, limits: limits)
    }

    /// A started catalogue that knows these members and has plenty of allowance and disk space.
    init(
        own: NodeID, members: [MemberFacts], holdings: [Holding] = [], withdrawals: [RememberedWithdrawal] = [],
        policy: HoldingPolicy = HoldingPolicy(), limits: FileCatalogue.Limits = FileCatalogue.Limits(),
        sharesLinks: Bool = false
    ) {
        self.init(
            own: own, holdings: holdings, withdrawals: withdrawals, policy: policy, limits: limits,
            sharesLinks: sharesLinks)
        for facts in members { tell(.member(facts)) }
        tell(.capacity(replication: .gigabytes(4), freeDisk: .gigabytes(4)))
        tell(.start(Sample.wall))
    }

    @discardableResult
    mutating func tell(_ event: FileCatalogue.Event) -> [FileCatalogue.Action] {
        var actions: [FileCatalogue.Action] = []
        catalogue.handle(event, at: now, into: &actions)
        return actions
    }

    @discardableResult
    mutating func tell(_ event: FileCatalogue.FileEvent) -> [FileCatalogue.Action] { tell(.file(event)) }

    @discardableResult
    mutating func ask(_ request: CatalogueRequest, from asker: NodeID) -> [FileCatalogue.Action] {
        tell(.request(.believed(request), from: asker, IncomingRequestID(1)))
    }

    /// Lets a member announce a file, and that it has all of it.
    @discardableResult
    mutating func announce(_ posting: Posting, by holder: NodeID) -> [FileCatalogue.Action] {
        ask(.announce([HolderAnnouncement(file: posting.file, holder: holder)], [posting]), from: holder)
    }

    /// Lets a member offer a file to this node, which alone is to copy it from the holder.
    @discardableResult
    mutating func offer(
        _ posting: Posting, heldBy holder: NodeID, from tracker: NodeID? = nil
    ) -> [FileCatalogue.Action] {
        ask(.offer(FileOffer(posting: posting, holders: [holder], group: [own])), from: tracker ?? holder)
    }

    /// What a member that looks up a file is told; empty if the file is not found.
    mutating func found(
        _ file: FileID, by asker: NodeID
    ) -> (postings: [Posting], announcements: [HolderAnnouncement], withdrawals: [Withdrawal]) {
        if case .found(let postings, let announcements, let withdrawals)? = answer(.lookUp(file), from: asker) {
            return (postings, announcements, withdrawals)
        }
        return ([], [], [])
    }

    /// Sends a request and returns the first answer, even if it waits for the disk.
    mutating func answer(_ request: CatalogueRequest, from asker: NodeID) -> CatalogueAnswer? {
        for action in ask(request, from: asker) {
            if case .persist([], let then) = action, case .answer(_, let answer)? = then.first { return answer }
            if case .answer(_, let answer) = action { return answer }
        }
        return nil
    }

    /// Lets a client ask for the file. The trackers give these answers in turn, and repeat the last one. `nil` means no
    /// answer in time.
    @discardableResult
    mutating func want(_ file: FileID, _ answers: CatalogueAnswer?...) -> [FileCatalogue.Action] {
        var actions = tell(.wanted(file))
        var rest = answers
        while let call = actions.calls.last(where: { $0.request == .lookUp(file) }) {
            let answer = rest.count > 1 ? rest.removeFirst() : rest[0]
            actions = tell(answer.map { .answered(call.id, .believed($0)) } ?? .failed(call.id, .timedOut))
        }
        return actions
    }

    /// Lets time pass and handles the timers due in it.
    @discardableResult
    mutating func wait(_ duration: Duration) -> [FileCatalogue.Action] {
        let end = now + duration
        var actions: [FileCatalogue.Action] = []
        while let deadline = catalogue.nextDeadline, deadline <= end {
            now = max(now, deadline)
            catalogue.handle(.wake, at: now, into: &actions)
        }
        now = end
        return actions
    }
}

extension [FileCatalogue.Action] {
    /// The records that the actions write to disk.
    var records: [StoredCatalogueChange] {
        flatMap { action -> [StoredCatalogueChange] in
            if case .persist(let records, let then) = action { return records + then.records }
            return []
        }
    }

    /// The calls among the actions.
    var calls: [(id: CallID, request: CatalogueRequest, to: NodeID)] {
        compactMap { action in
            if case .call(let id, let request, let to) = action { return (id, request, to) }
            return nil
        }
    }

    /// The calls that offer a file to a member.
    var offers: [(id: CallID, request: CatalogueRequest, to: NodeID)] { calls.filter { $0.request.name == "offer" } }

    /// The members to which this file is offered.
    func offers(of file: FileID) -> [NodeID] {
        calls.compactMap { call in
            if case .offer(let offer) = call.request, offer.posting.file == file { call.to } else { nil }
        }
    }

    /// What clients that wait for files are told.
    var outcomes: [LookUpOutcome] {
        compactMap { if case .resolved(_, let outcome) = $0 { outcome } else { nil } }
    }

    var fetches: [(id: PieceFetchID, pieces: Range<Int>, from: NodeID)] {
        compactMap { if case .fetch(let id, _, let pieces, let holder) = $0 { (id, pieces, holder) } else { nil } }
    }
}

/// The nodes in the order of their rank as trackers of a file.
func ranked(_ numbers: Range<UInt64>, for manifest: Manifest) -> [NodeID] {
    var left = numbers.map(Sample.node)
    var order: [NodeID] = []
    // A node asks the highest-ranking member first, so removing that member each time yields the order.
    while !left.isEmpty {
        var bench = CatalogueHarness(own: Sample.node(999), members: left.map { Sample.facts($0) })
        guard let first = bench.tell(.wanted(manifest.file)).calls.first?.to else { return order }
        order.append(first)
        left.removeAll { $0 == first }
    }
    return order
}
