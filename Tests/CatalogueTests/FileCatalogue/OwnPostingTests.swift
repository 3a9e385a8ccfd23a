import Catalogue
import Primitives
import Testing

@Suite("What a publisher says of its own file")
struct OwnPostingTests {
    let own = Sample.node(1)
    let strangers = (50..<70).map { Sample.node($0) }
    let manifest = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(1))
    var file: FileID { manifest.file }

    func posted(_ posting: Posting) -> FileCatalogue.FileEvent {
        .posted(.believed(Manifest(posting: posting, pieces: manifest.pieces)), sha256: posting.sha256)
    }

    /// Signs the withdrawals among the actions, and returns them.
    func sign(_ actions: [FileCatalogue.Action], _ bench: inout CatalogueHarness) -> [Withdrawal] {
        let drafts = drafts(actions)
        for draft in drafts { bench.tell(.withdrawalSigned(.believed(draft))) }
        return drafts
    }

    @Test
    func `is told to others no sooner than it is on disk`() {
        let other = Sample.node(2)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(Sample.node(2))])
        for sequence in 1...2 as ClosedRange<UInt64> {
            let actions = bench.tell(posted(manifest.posting.altered(sequence: sequence)))
            guard case .persist([], then: let then)? = bench.ask(.lookUp(file), from: other).last,
                case .answer(_, .found)? = then.first
            else {
                Issue.record("it is told at once")
                return
            }
            guard case .persist([], then: let later)? = bench.ask(.manifest(file), from: other).last,
                case .answer(_, .manifest)? = later.first
            else {
                Issue.record("its manifest is sent at once")
                return
            }
            let waiting = actions.flatMap { action -> [FileCatalogue.Action] in
                if case .persist(_, let then) = action { then } else { [] }
            }
            guard case .sign(let draft)? = waiting.last else {
                Issue.record("it is announced to nobody")
                return
            }
            bench.tell(.signed(.believed(draft)))
            #expect(bench.found(file, by: other).postings.map(\.sequence) == [sequence], "it is on disk now")
        }
    }

    @Test
    func `is withdrawn at its trackers also when the disk took longer than the file is remembered`() throws {
        let tracker = Sample.node(2)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(tracker)])
        bench.tell(posted(manifest.posting))
        let withdrawal = try #require(drafts(bench.tell(.withdraw(file))).first)
        let late = bench.tell(.withdrawalSigned(.believed(withdrawal))).flatMap { action -> [HolderAnnouncement] in
            guard case .persist(_, let then) = action else { return [] }
            return then.compactMap { if case .sign(let draft) = $0 { draft } else { nil } }
        }
        if case .answer? = bench.ask(.lookUp(file), from: tracker).last {
            Issue.record("who asks is told before it is on disk")
        }
        bench.wait(.seconds(3600))
        let last = try #require(late.last)
        let early = HolderAnnouncement(file: file, holder: own, version: last.version - 1, state: .gone)
        #expect(bench.tell(.signed(.believed(early))).calls.isEmpty, "it is not on disk yet")
        let calls = bench.tell(.signed(.believed(last))).calls
        #expect(calls.map(\.to) == [tracker] && calls.map(\.request) == [.announce([], [], [withdrawal])])
    }

    /// The tracker forgot the withdrawal, or was unreachable when it was announced.
    @Test(arguments: [nil, .gone] as [HolderAnnouncement.State?])
    func `is told again to a tracker that does not know of it, or knows something older`(
        known: HolderAnnouncement.State?
    )
        throws
    {
        let (tracker, holder) = (Sample.node(2), Sample.node(3))
        var bench = CatalogueHarness(own: own, members: [Sample.facts(tracker), Sample.facts(holder)])
        let drafts = bench.tell(posted(manifest.posting)).flatMap { action -> [HolderAnnouncement] in
            guard case .persist(_, let then) = action else { return [] }
            return then.compactMap { if case .sign(let draft) = $0 { draft } else { nil } }
        }
        let draft = try #require(drafts.last)
        for call in bench.tell(.signed(.believed(draft))).calls { bench.tell(.answered(call.id, .believed(.noted))) }
        func tells(_ announcements: [HolderAnnouncement]) -> Bool {
            let calls = bench.ask(.announce(announcements, [manifest.posting]), from: tracker).calls
            for call in calls { bench.tell(.answered(call.id, .believed(.noted))) }
            return calls.contains { $0.to == tracker && $0.request == .announce([draft], [manifest.posting]) }
        }
        let another = HolderAnnouncement(file: file, holder: holder)
        let old = known.map { HolderAnnouncement(file: file, holder: own, version: 1, state: $0) }
        #expect(tells([another] + (old.map { [$0] } ?? [])))
        #expect(!tells([another, draft]))
    }

    @Test(arguments: [false, true])
    func `replaces what it said for longer, and is taken back for as long as the longest`(isEnding: Bool) throws {
        var bench = CatalogueHarness(own: own, members: [])
        let long = isEnding ? Sample.wall + .seconds(100 * 86_400) : nil
        let first = manifest.posting.altered(expires: long)
        let brief = first.altered(expires: Sample.wall + .seconds(86_400), sequence: 2)
        #expect(sign(bench.tell(posted(first)), &bench).isEmpty)
        let replaced = sign(bench.tell(posted(brief)), &bench)
        let until = long.map { $0 + Withdrawal.afterlife }
        #expect(replaced.map(\.sequence) == [1] && replaced.map(\.keptUntil) == [until])
        #expect(bench.catalogue.route(of: file)?.posting == brief)
        let taken = sign(bench.tell(.withdraw(file)), &bench)
        #expect(taken.map(\.sequence) == [2] && taken.map(\.keptUntil) == [until])
        bench.want(file, .unknown)
        #expect(bench.catalogue.ending(of: file) == .withdrawn)
        // The new posting ends later than the one it replaces, so there is nothing to withdraw.
        #expect(sign(bench.tell(posted(brief.altered(expires: long, sequence: 3))), &bench).isEmpty)
    }

    @Test(arguments: 0...2)
    func `is taken back after a crash before that was signed, and for as long as the longest`(signed: Int) {
        var bench = CatalogueHarness(own: own, members: [])
        let day = Duration.seconds(86_400)
        let postings = [
            manifest.posting.altered(expires: Sample.wall + day * 100),
            manifest.posting.altered(expires: Sample.wall + day * 10, sequence: 2),
            manifest.posting.altered(expires: Sample.wall + day, sequence: 3),
        ]
        var disk: [StoredCatalogueChange] = []
        var drafts: [Withdrawal] = []
        for posting in postings {
            let actions = bench.tell(posted(posting))
            // The owed withdrawal must be written together with the posting that requires it. Otherwise a crash could
            // lose it.
            let writes = actions.compactMap { if case .persist(let records, _) = $0 { records } else { nil } }
            #expect(writes.first?.count == (posting.sequence == 1 ? 1 : 2))
            disk += actions.records
            drafts += self.drafts(actions)
        }
        let until = Sample.wall + day * 100 + Withdrawal.afterlife
        #expect(drafts.map(\.sequence) == [1, 2] && drafts.map(\.keptUntil) == [until, until])
        for draft in drafts.prefix(signed) { disk += bench.tell(.withdrawalSigned(.believed(draft))).records }

        let left = Self.restored(disk)
        let last = signed < 2 ? [drafts[1]] : []
        #expect(left.holdings.map(\.manifest.value.posting) == [postings[2]])
        #expect(left.owed == last)
        bench = CatalogueHarness(own: own, holdings: left.holdings, withdrawals: left.withdrawals, owed: left.owed)
        let started = bench.tell(.start(Sample.wall + day / 2))
        #expect(self.drafts(started) == last)
        disk += started.records
        for draft in last { disk += bench.tell(.withdrawalSigned(.believed(draft))).records }
        #expect(bench.catalogue.withdrawn.map(\.value) == [drafts[1]])
        #expect(bench.catalogue.isPosted(here: file))
        #expect(Self.restored(disk).owed.isEmpty)
    }

    @Test
    func `is not taken back any more once it has ended of itself`() {
        let draft = manifest.posting.altered(expires: Sample.wall).withdrawal
        var bench = CatalogueHarness(own: own, owed: [draft])
        let started = bench.tell(.start(Sample.wall + Withdrawal.afterlife))
        #expect(drafts(started).isEmpty)
        #expect(started.records == [.withdrawalToSignRemoved(file)])
    }

    func drafts(_ actions: [FileCatalogue.Action]) -> [Withdrawal] {
        actions.compactMap { if case .signWithdrawal(let draft) = $0 { draft } else { nil } }
    }

    /// What is on disk after these records were written.
    static func restored(
        _ records: [StoredCatalogueChange]
    ) -> (holdings: [Holding], withdrawals: [RememberedWithdrawal], owed: [Withdrawal]) {
        var (holding, withdrawal, owed): (Holding?, RememberedWithdrawal?, Withdrawal?)
        for record in records {
            switch record {
            case .holding(let new): holding = new
            case .posting(let posting, let isOwn): holding = holding?.under(posting, isOwn: isOwn)
            case .withdrawal(let new): withdrawal = new
            case .withdrawalToSign(let new): owed = new
            case .withdrawalToSignRemoved: owed = nil
            case .removed: holding = nil
            case .pieces, .complete, .withdrawalForgotten, .withdrawalArchived, .holders, .denial, .denialLifted,
                .misbehaviour:
                break
            }
        }
        return ([holding].compactMap { $0 }, [withdrawal].compactMap { $0 }, [owed].compactMap { $0 })
    }

    @Test
    func `outlives the crowd of those who say that it is theirs too, and is taken back in spite of them`() {
        var limits = FileCatalogue.Limits()
        limits.withdrawalsPerFile = 4
        var bench = CatalogueHarness(own: own, members: strangers.map { Sample.facts($0) }, limits: limits)
        for stranger in strangers.prefix(8) {
            bench.ask(.announce([], [manifest.posting.altered(by: stranger)]), from: stranger)
        }
        bench.tell(posted(manifest.posting))
        #expect(bench.catalogue.isPosted(here: file))
        #expect(bench.catalogue.route(of: file)?.posting == manifest.posting)
        for stranger in strangers.prefix(8) {
            bench.ask(.announce([], [], [manifest.posting.altered(by: stranger).withdrawal]), from: stranger)
        }
        #expect(bench.catalogue.isPosted(here: file))
        #expect(sign(bench.tell(.withdraw(file)), &bench).count == 1)
        #expect(!bench.catalogue.isPosted(here: file))
        #expect(bench.catalogue.withdrawn.contains { $0.value.publisher == own })
        #expect(bench.catalogue.route(of: file) == nil)
    }

    @Test
    func `a tracker remembers before the word of others who do not have the file`() {
        var bench = CatalogueHarness(own: own, members: strangers.map { Sample.facts($0) })
        let foreign = manifest.posting.altered(by: strangers[0])
        for stranger in strangers[1...8] {
            bench.ask(.announce([], [foreign.altered(by: stranger)]), from: stranger)
        }
        bench.announce(foreign, by: strangers[0])
        let postings = bench.found(file, by: strangers[9]).postings
        #expect(postings.count == 8 && postings.contains(foreign))
    }

    @Test
    func `again and again reaches its holders now and then only, and the last of it in the end`() throws {
        let members = strangers.prefix(3).map { Sample.facts($0) }
        let publisher = strangers[0]
        for seed in 1...40 as ClosedRange<UInt64> {
            var bench = CatalogueHarness(own: own, members: members)
            let other = Sample.manifest(length: .kibibytes(64), publisher: publisher, replicas: 0, seed: seed)
            guard bench.catalogue.trackers(of: other.file).first == own else { continue }
            let holders = strangers.prefix(3).map { HolderAnnouncement(file: other.file, holder: $0) }
            var told: [UInt64] = []
            func settle(_ actions: [FileCatalogue.Action], _ bench: inout CatalogueHarness) {
                var waiting = actions.calls
                while let call = waiting.popLast() {
                    if case .announce(_, let postings, _) = call.request, call.to == strangers[1] {
                        told += postings.map(\.sequence)
                    }
                    waiting += bench.tell(.answered(call.id, .believed(.noted))).calls
                }
            }
            settle(bench.ask(.announce(holders, [other.posting]), from: publisher), &bench)
            told = []
            for sequence in 2...51 as ClosedRange<UInt64> {
                settle(bench.ask(.announce([], [other.posting.altered(sequence: sequence)]), from: publisher), &bench)
                settle(bench.wait(.milliseconds(100)), &bench)
            }
            settle(bench.wait(.seconds(20)), &bench)
            #expect(told == [2, 51], "seed \(seed)")
            return
        }
        Issue.record("this node is the first tracker of some file")
    }

    @Test
    func `who leaves knows which of its files no other member has`() {
        let members = strangers.map { Sample.facts($0) }
        var bench = CatalogueHarness(own: own, members: members)
        let files = (1...2 as ClosedRange<UInt64>).map {
            Sample.manifest(length: .kibibytes(1), publisher: own, replicas: 0, seed: $0)
        }
        for manifest in files { bench.tell(.posted(.believed(manifest), sha256: manifest.posting.sha256)) }
        bench.announce(files[0].posting, by: strangers[0])
        var calls = bench.tell(.leave(by: bench.now + .seconds(60))).calls
        #expect(bench.catalogue.handover?.alone == nil)
        for _ in 0..<100 where bench.catalogue.handover?.alone == nil {
            let answered = calls.flatMap { bench.tell(.answered($0.id, .believed(.noted))).calls }
            calls = answered + bench.wait(.milliseconds(200)).calls
        }
        #expect(
            bench.catalogue.handover
                == HandoverProgress(left: 0, of: 2, alone: .init(count: 1, own: 1, ownFiles: [files[1].file])))
    }

    @Test
    func `who leaves looks at some files at a time, and at all before it goes`() {
        var limits = FileCatalogue.Limits()
        limits.files = 1000
        let members = strangers.map { Sample.facts($0) }
        var bench = CatalogueHarness(own: own, members: members, limits: limits)
        let files = (1...200 as ClosedRange<UInt64>).map {
            Sample.manifest(length: .kibibytes(1), publisher: own, replicas: 0, seed: $0)
        }
        for manifest in files { bench.tell(.posted(.believed(manifest), sha256: manifest.posting.sha256)) }
        bench.tell(.leave(by: bench.now + .seconds(600)))
        var left: [Int] = []
        for _ in 0..<4 {
            left.append(bench.catalogue.handover?.left ?? 0)
            bench.wait(.milliseconds(200))
        }
        #expect(left == [136, 72, 8, 0])
    }
}
