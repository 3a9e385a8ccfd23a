import Overlay
import Primitives
import Routing
import Testing

@Suite("Mirrors") struct MirrorsTests {
    private static let length = ByteCount.megabytes(2)
    private static let publisher = NodeID(.zero)

    private struct Server {
        /// The version of each file that it has; nil for none.
        var version: UInt64? = 1
        var date: UInt64 = 0
        var (isUp, isParked, cheatsBrowsers) = (true, false, false)
        var (isWalled, hasAll) = (false, false)
        /// Its answer to a request within half a second of the last one.
        var refusal: MirrorAnswer?
        var requests: [MirrorRequest] = []

        func count(_ kinds: MirrorRequest.Kind...) -> Int { requests.count { kinds.contains($0.kind) } }

        mutating func answer(_ request: MirrorRequest) -> MirrorAnswer {
            let isHasty = requests.last.map { request.began - $0.began < .milliseconds(500) } == true
            requests.append(request)
            if let refusal, isHasty { return refusal }
            guard isUp else { return .silent("nothing listens there") }
            guard let version = hasAll ? request.copy.file.bytes.words.0 : version, !isParked, request.copy != .root
            else { return .fault(isParked ? .page : .missing) }
            let mark = version + 1000 * date
            let isRight = version == request.copy.file.bytes.words.0 && !(cheatsBrowsers && request.kind == .wholeAudit)
            var found = MirrorVersion(mark: mark)
            found.isWalled = isWalled && request.kind == .probe
            return isRight || request.kind == .probe
                ? .found(found, speed: .unknown) : .fault(.different(mark: mark))
        }
    }

    private var mirrors = Mirrors()
    private var servers: [Server] = []
    private var now = Instant.zero
    private var version: UInt64 = 1
    private var (place, isBrowser) = (Place?.none, false)
    /// How many mirrors the last reader was offered.
    private var offered = 0
    private var (remaining, takesAny) = (ByteCount.gigabytes(1), false)

    private var trouble: MirrorFault? { mirrors.all[0].holder.mirror?.copies.trouble(at: now)?.fault }

    private mutating func add(count: Int = 1, limit: ByteCount? = nil, isReserve: Bool = false) {
        for _ in 0..<count {
            servers.append(Server())
            let holder = OutsideHolder(
                NodeID(Bytes32(UInt64(servers.count), 0, 0, 0)), .init(MirrorAmount(limit: limit)), at: now)
            mirrors.all.append(.init(holder, of: "project/", by: Self.publisher, isReserve: isReserve))
        }
    }

    private mutating func run(seconds: Int = 0) {
        for second in 0...seconds {
            now = now + (second == 0 ? .milliseconds(100) : .seconds(1))
            for index in servers.indices {
                while case .request(let request) = mirrors.all[index].holder.next(at: now) {
                    mirrors.all[index].holder.handle(.answered(request, servers[index].answer(request)), at: now)
                }
            }
        }
    }

    /// Returns how many of the readers are sent to a mirror.
    @discardableResult
    private mutating func read(
        _ count: Int = 1, of path: String = "project/app.zip", size: ByteCount = length, by reader: UInt64? = nil
    ) -> Int {
        let file = RoutingFile(
            id: FileID(Bytes32(version, 0, 0, 0)), length: Self.length, name: "", mediaType: "",
            publisher: Self.publisher,
            permittedServers: .network, holders: [], own: .complete, sha256: nil)
        var read = Mirrors.Read(of: file, at: path)
        (read.share, read.remaining, read.since, read.reader) = (.gigabytes(1), remaining, Int64(version), reader)
        (read.isSecure, read.place, read.isBrowser) = (true, place, isBrowser)
        read.takesAny = takesAny
        return (0..<count).count { _ in
            for turn in servers.indices {
                read.size = turn == 0 ? size : .zero
                mirrors.note(read, at: now)
                run()
            }
            let offers = mirrors.offers(for: read, at: now)
            offered = offers.count
            return offers.contains { send(reader, to: $0) }
        }
    }

    private mutating func send(_ reader: UInt64?, to offer: Mirrors.Offer) -> Bool {
        let index = Int(offer.id.bytes.words.0) - 1
        now = now + .milliseconds(1)
        let since = mirrors.all[index].holder.confirm(offer.copy, at: now)
        run()
        guard mirrors.all[index].holder.isConfirmed(offer.copy, since: since) == true else { return false }
        #expect(servers[index].version == version && servers[index].isUp && !servers[index].isParked)
        return mirrors.all[index].holder.admit(reader, for: Self.length, of: offer.copy)
    }

    @Test mutating func `are asked only every half hour without downloads in their folder`() {
        add()
        read(50, size: ByteCount(100))
        read(5, of: "projects/app.zip")
        run(seconds: 86_000)
        #expect(servers[0].requests.map(\.copy) == Array(repeating: .root, count: 48))
    }

    @Test mutating func `check a file one after another, as it finds readers`() {
        add(count: 4)
        let checks = (0..<6).map { _ in read() * servers.reduce(0) { $0 + $1.count(.check) } }
        #expect(checks == [1, 2, 3, 4, 4, 4])
    }

    @Test(arguments: 0..<3) mutating func `serve the first reader if only one has the file`(holder: Int) {
        add(count: 3)
        for index in servers.indices where index != holder { servers[index].version = nil }
        #expect(read() == 1)
    }

    @Test mutating func `are checked once, and wholly, while they are behind`() {
        add()
        read()
        version = 2
        #expect(read(500) == 0)
        #expect(servers[0].count(.wholeCheck) == 1 && trouble == .different(mark: 1))
        servers[0].version = 2
        run(seconds: 120)
        #expect(trouble == nil)
        #expect(read(5) == 5)
        version = 1
        #expect(read() == 0)
        #expect(trouble == nil, "a reader of the replaced file says nothing against it")
    }

    @Test mutating func `are found to be parked without readers`() {
        add()
        for number in 0..<20 { read(of: "project/\(number)") }
        servers[0].isParked = true
        run(seconds: 1810)
        #expect(trouble == .page)
    }

    @Test mutating func `are not downloaded again and again if their dates keep changing`() {
        add()
        for _ in 0..<100 {
            servers[0].date += 1
            now = now + .seconds(1)
            read()
        }
        #expect(servers[0].count(.check, .wholeCheck) == 5 && trouble != nil)
    }

    @Test mutating func `pay a fiftieth for audits, which catch one that cheats only browsers`() {
        add()
        read(3000)
        let cost = servers[0].requests.reduce(ByteCount.zero) { $0 + $1.size } - Self.length
        #expect(servers[0].count(.wholeAudit) > 2 && cost <= Self.length * 3000 / 50)
        servers[0].cheatsBrowsers = true
        run(seconds: 3600)
        #expect(read(500) <= 125)
    }

    @Test mutating func `send no more than their amount, and a tenth of it to one address`() {
        add(limit: .megabytes(100))
        #expect(read(50, by: 7) == 5)
        #expect(read(100) == 43, "the check and the audits take the rest")
    }

    @Test mutating func `without https are not checked for readers who use it`() {
        add(count: 2)
        mirrors.all[0].hasHTTPS = false
        #expect(read(5) == 5)
        #expect(servers.map { $0.count(.check) } == [0, 1])
    }

    @Test(arguments: 0..<3) mutating func `are checked near the reader first`(home: Int) {
        let places = ["DE", "US", "JP"].map { CountryPlaces.place(of: $0) }
        add(count: 3)
        for index in servers.indices { mirrors.all[index].holder.mirror?.place = places[index] }
        place = places[home]
        read()
        #expect(servers.indices.filter { servers[$0].count(.check) > 0 } == [home])
    }

    @Test mutating func `get at most two probes a second for a crowd`() {
        add()
        #expect(read(500) == 500)
        #expect(Double(servers[0].count(.probe)) <= 10 + 2 * (now - .zero).inSeconds)
    }

    @Test mutating func `with a wall get programs, but no browsers`() {
        add()
        servers[0].isWalled = true
        #expect(read(3) == 3)
        isBrowser = true
        #expect(read(4) == 0)
        #expect(mirrors.all[0].holder.mirror?.missed == [.browser: 4])
    }

    @Test mutating func `are behind while they lack what is newer than all that they have`() {
        add()
        read()
        (version, servers[0].version) = (2, nil)
        read(3, of: "project/new.zip")
        servers[0].version = 2
        #expect(mirrors.all[0].holder.mirror?.copies.lag(at: now)?.paths == ["new.zip"])
        run(seconds: 60)
        #expect(mirrors.all[0].holder.mirror?.copies.lag(at: now) == nil)
    }

    @Test(arguments: [MirrorAnswer.limited, .busy]) mutating func `are checked and used although they limit requests`(
        refusal: MirrorAnswer
    ) {
        add()
        servers[0].refusal = refusal
        for _ in 0..<6 {
            read()
            run(seconds: 2)
        }
        #expect(read(40) == 40 && trouble == nil)
        #expect(mirrors.all[0].holder.mirror?.limitedAt != nil)
        // Beside the readers, only one check, and some samples and audits.
        #expect(mirrors.all[0].holder.mirror?.amount.used ?? .max < Self.length * 50)
    }

    @Test mutating func `get browsers again soon after their wall is gone`() {
        add()
        servers[0].isWalled = true
        read()
        isBrowser = true
        run(seconds: 7200)
        #expect(read(3) == 0)
        servers[0].isWalled = false
        run(seconds: 21)
        read()
        #expect(read(3) == 3 && mirrors.all[0].holder.mirror?.copies.unfitForBrowsers == nil)
    }

    @Test mutating func `are asked about twice a second, however many files a crowd wants`() {
        add()
        servers[0].hasAll = true
        func crowd() -> Int {
            (UInt64(1)...20).reduce(0) { sum, number in
                (version, servers[0].version) = (number, number)
                return sum + read(of: "project/\(number).zip")
            }
        }
        for _ in 0..<3 { _ = crowd() }
        let (began, before) = (now, servers[0].count(.probe))
        #expect((0..<10).allSatisfy { _ in crowd() == 20 })
        #expect(Double(servers[0].count(.probe) - before) <= 2.1 * (now - began).inSeconds)
        servers[0].isUp = false
        now = now + .seconds(1)
        #expect(crowd() == 0)
    }

    @Test mutating func `beyond three good ones are left alone, until one of these fails`() {
        add(count: 5)
        for index in 0..<5 { mirrors.all[index].holder.mirror?.place = Place(index < 3 ? "50,10" : "35,139") }
        (place, takesAny) = (Place("50,10"), true)
        #expect(read(10) == 10 && servers.map { $0.count(.check) } == [1, 1, 1, 0, 0])
        servers[0].isUp = false
        run(seconds: 2)
        #expect(read(10) == 10 && servers.map { $0.count(.check) } == [1, 1, 1, 1, 1])
    }

    @Test mutating func `are all offered to a reader whom the node could not serve itself`() {
        add(count: 4)
        for index in 0..<4 { mirrors.all[index].holder.mirror?.place = Place(index < 3 ? "50,10" : "35,139") }
        place = Place("50,10")
        read(6)
        (takesAny, remaining) = (true, .zero)
        read()
        #expect(mirrors.all[3].holder.mirror?.copies.checked.count == 1 && offered == 4)
        remaining = .gigabytes(1)
        read()
        #expect(offered == 3)
    }

    @Test mutating func `in reserve are not checked while the share is ample`() {
        add(isReserve: true)
        #expect(read(5) == 0)
        remaining = .megabytes(400)
        #expect(read(5) == 5)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) mutating func `never get a reader for what they lack, and recover`(
        seed: UInt64
    ) {
        var generator = SeededGenerator(seed: seed)
        add(count: 3)
        for _ in 0..<300 {
            let index = Int.random(in: 0..<3, using: &generator)
            switch Int.random(in: 0..<8, using: &generator) {
            case 0: version = .random(in: 1...3, using: &generator)
            case 1: servers[index].version = .random(in: 1...3, using: &generator)
            case 2: servers[index].isUp.toggle()
            case 3: servers[index].isParked.toggle()
            case 4: run(seconds: 30)
            default: read()
            }
            // A probe counts for a second.
            now = now + .seconds(1)
        }
        var sound = Server()
        sound.version = version
        servers = [sound, sound, sound]
        run(seconds: 3600)
        #expect(read(5) == 5)
    }
}
