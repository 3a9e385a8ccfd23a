import Catalogue
import Primitives
import Testing

@testable import Overlay

@Suite("A holder outside the network") struct OutsideHolderTests {
    private static func posting(_ name: String = "app.zip", _ length: ByteCount = .megabytes(2)) throws -> Posting {
        try #require(
            Posting(
                file: FileID(Bytes32(1, 2, 3, 4)), publisher: NodeID(.zero), length: length, name: name,
                mediaType: "text/plain", sha256: .zero,
                audience: .network, keyHash: nil, replicas: 1, postedAt: WallTime(milliseconds: 1), expires: nil,
                sequence: 1))
    }

    /// A publisher with one file, and a holder that fetches at once what it is offered.
    private struct World {
        let posting: Posting
        var holder = OutsideHolder(NodeID(Bytes32(7, 0, 0, 0)), at: .zero)
        var now = Instant.zero
        var (isPosted, isStranded, isReachable, canFetch, hasCopy) = (true, false, true, true, false)
        var (blocks, wholes) = (AuditOutcome.passed, AuditOutcome.passed)
        var counts = (orders: 0, offers: 0, blocks: 0, wholes: 0, readers: 0)
        var wasServed = false

        init(posting: Posting) { self.posting = posting }

        mutating func run(seconds: Int, hasReaders: Bool = false) {
            for _ in 0..<seconds {
                now = now + .seconds(1)
                if hasReaders, !holder.served.isEmpty, holder.report != nil {
                    counts.readers += 1
                    holder.handle(.redirected(posting.length, latest: posting.file), at: now)
                }
                while let step = holder.next(at: now) {
                    holder.handle(perform(step), at: now)
                    wasServed = wasServed || !holder.served.isEmpty
                }
            }
        }

        private mutating func perform(_ step: OutsideHolder.Step) -> OutsideHolder.Event {
            switch step {
            case .review(let files, _):
                return .reviewed(
                    permitted: isPosted && !files.isEmpty ? [posting] : [], stranded: isStranded ? Set(files) : [],
                    postedCount: 1)
            case .plan:
                let copies = holder.copies
                let isOpen = copies.held.isEmpty && copies.offered.isEmpty && !copies.isResting(posting.file, at: now)
                return .planned(take: isPosted && isOpen ? [posting] : [], drop: [])
            case .order(let take, let drop):
                (counts.orders, counts.offers) = (counts.orders + 1, counts.offers + take.count)
                guard isReachable else { return .ordered(nil) }
                hasCopy = (hasCopy || canFetch && !take.isEmpty) && drop.isEmpty
                var report = OutsideHolder.Report()
                (report.share, report.lendable, report.files) = (
                    .gigabytes(100), .gigabytes(100), hasCopy ? [posting.file] : []
                )
                return .ordered(report)
            case .auditBlock:
                counts.blocks += 1
                return .auditedBlock(blocks)
            case .auditWhole:
                counts.wholes += 1
                return .auditedWhole(wholes)
            case .checkHTTPS: return .checkedHTTPS(isAnswered: true)
            case .request(let request): return .answered(request, .inconclusive)
            case .sample: return .sampled(.unknown)
            }
        }
    }

    private var world: World

    init() throws { world = World(posting: try Self.posting()) }

    @Test mutating func `gets a file, and without readers only an order every half hour`() {
        world.run(seconds: 86_400)
        #expect(world.holder.served == [world.posting.file] && world.counts == (49, 1, 1, 0, 0))
    }

    @Test mutating func `never gets a reader if its first block is wrong`() {
        world.blocks = .wrongBytes
        world.run(seconds: 60, hasReaders: true)
        #expect(world.holder.hasSentWrongBytes && !world.wasServed)
    }

    @Test(arguments: [(0, 2), (30, 127)]) mutating func `is caught if it changes only whole downloads`(
        after seconds: Int, readers: Int
    ) {
        world.run(seconds: seconds, hasReaders: true)
        world.wholes = .wrongBytes
        world.run(seconds: 600, hasReaders: true)
        #expect(world.holder.hasSentWrongBytes && world.counts.readers == readers)
    }

    @Test(arguments: [100_000, 2_100_000, 500_000_000]) func `pays at most a fiftieth for audits after the first`(
        length: Int
    ) throws {
        var world = World(posting: try Self.posting("app.zip", ByteCount(length)))
        world.run(seconds: 1000, hasReaders: true)
        let (_, _, blocks, wholes, readers) = world.counts
        #expect(wholes > 2 && (blocks - 1) * 25_000 + (wholes - 1) * length <= readers * length / 50)
    }

    @Test mutating func `is missed after a minute of silence, and gives up on its return what was withdrawn meanwhile`()
    {
        world.run(seconds: 10)
        (world.isReachable, world.isPosted) = (false, false)
        world.run(seconds: 55)
        #expect(world.holder.served.isEmpty && !world.holder.isMissing(at: world.now))
        world.run(seconds: 10)
        #expect(world.holder.isMissing(at: world.now) && world.hasCopy)
        world.isReachable = true
        world.run(seconds: 60)
        #expect(!world.holder.isMissing(at: world.now) && !world.hasCopy)
    }

    @Test mutating func `keeps what may be the last copy`() {
        world.run(seconds: 10)
        (world.isPosted, world.isStranded) = (false, true)
        world.run(seconds: 3600)
        #expect(world.hasCopy)
    }

    @Test mutating func `is offered a file ever more rarely if the copy fails`() {
        world.canFetch = false
        world.run(seconds: 3600)
        #expect(world.counts.offers == 6)
    }

    @Test func `gets no file that vouches for others`() throws {
        let vouching = [
            "SHA256SUMS", "a.tar.gz.sha256", "a.iso.sha512.txt", "key.ASC", "install.sh", "install",
            "app_1.0_checksums.txt", "Packages.xz", "core.db.tar.gz", "Fedora-41-CHECKSUM",
        ]
        let others = ["app.tar.gz", "release.zip", "sources.tar.gz", "keys.mp3", "notes.txt", "a.deb"]
        #expect(try (vouching + others).filter { try Self.posting($0, .kibibytes(9)).vouchesForOthers } == vouching)
        #expect(
            try ["installer.sh", "program", "Packages"].filter { try Self.posting($0, .megabytes(90)).vouchesForOthers }
                == ["Packages"])
    }
}
