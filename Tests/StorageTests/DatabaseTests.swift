import Catalogue
import GRDB
import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Storage

private typealias Database = Storage.Database

@Suite struct DatabaseTests {
    let scratch: Scratch
    let path: String

    init() throws {
        scratch = try Scratch()
        path = scratch.path + "/potluck.sqlite"
    }

    @Test func `starts empty and for its owner alone`() throws {
        let database = try Database(at: path)
        let restored = try database.load()
        #expect(restored.news == [])
        #expect(restored.lastVersion == 0)
        #expect(restored.holdings == [])
        #expect(restored.ledger == nil)
        #expect(try database.membership() == nil)
        for name in try names(in: scratch.path) { #expect(mode(of: scratch.path + "/" + name) == 0o600, "\(name)") }
    }

    @Test func `waits for the disk with every transaction`() throws {
        for _ in 1...2 {
            let database = try Database(at: path)
            #expect(try database.read { try String.fetchOne($0, sql: "PRAGMA journal_mode") } == "wal")
            // 2 means FULL.
            #expect(try database.read { try Int.fetchOne($0, sql: "PRAGMA synchronous") } == 2)
            #expect(try database.read { try Int.fetchOne($0, sql: "PRAGMA foreign_keys") } == 1)
        }
    }

    @Test func `gives back all that was written`() throws {
        let small = holding(of: bytes(1), name: "ein Häppchen 寿司", isOwn: true)
        let large = holding(of: bytes(3_000_000), pieces: 2..<5)
        let records: [StoredChange] = [
            .member(.news(card(1))), .member(.news(card(2))), .member(.news(vote(2, by: 1, version: 7))),
            .member(.news(vote(2, by: 3, version: 7))), .member(.news(departure(1, version: 9))),
            .member(.ownVersion(41)), .holding(.holding(small)), .holding(.holding(large)),
            .holding(.holding(holding(of: []))), .ledger(ledger(10)),
        ]
        do { try Database(at: path).write(records) }
        let restored = try Database(at: path).load()
        #expect(
            Set(restored.news)
                == [
                    card(1), card(2), vote(2, by: 1, version: 7), vote(2, by: 3, version: 7),
                    departure(1, version: 9),
                ])
        #expect(restored.lastVersion == 41)
        #expect(restored.holdings == [small, large, holding(of: [])].sorted { $0.file < $1.file })
        #expect(restored.ledger == ledger(10))
    }

    @Test func `keeps withdrawals and denials until they are forgotten`() throws {
        func withdrawal(_ file: UInt64, by publisher: UInt64, sequence: UInt64) -> RememberedWithdrawal {
            RememberedWithdrawal(
                Verified(
                    checked: Withdrawal(
                        file: FileID(Bytes32(file, 0, 0, 0)), publisher: node(publisher), sequence: sequence,
                        at: WallTime(milliseconds: 5), keptUntil: sequence == 2 ? WallTime(milliseconds: 9) : nil)),
                isEffective: publisher == 1, audiences: publisher == 1 ? [.network] : [.named([node(3)]), .network])
        }
        let (one, other) = (DenyRule.file(FileID(Bytes32(7, 0, 0, 0))), DenyRule.publisher(node(7)))
        let records: [StoredCatalogueChange] = [
            .withdrawal(withdrawal(2, by: 1, sequence: 1)), .withdrawal(withdrawal(1, by: 2, sequence: 1)),
            .withdrawal(withdrawal(1, by: 1, sequence: 1)), .withdrawal(withdrawal(1, by: 1, sequence: 2)),
            .denial(other), .denial(one), .denial(one, reason: .legal),
        ]
        do { try Database(at: path).write(records.map { .holding($0) }) }
        let database = try Database(at: path)
        var restored = try database.load()
        #expect(
            restored.withdrawals == [
                withdrawal(1, by: 1, sequence: 2), withdrawal(1, by: 2, sequence: 1), withdrawal(2, by: 1, sequence: 1),
            ])
        #expect(restored.denials == [one: .legal, other: .unwanted], "the later reason counts")
        let file = withdrawal(1, by: 1, sequence: 1).file
        try database.write([.holding(.withdrawalForgotten(file, node(1))), .holding(.denialLifted(one))])
        restored = try database.load()
        #expect(
            restored.withdrawals == [withdrawal(1, by: 2, sequence: 1), withdrawal(2, by: 1, sequence: 1)])
        #expect(restored.denials == [other: .unwanted])
    }

    @Test func `keeps what is owed until it is settled or the node is another`() throws {
        func draft(_ file: UInt64, by publisher: UInt64, sequence: UInt64) -> Withdrawal {
            Withdrawal(
                file: FileID(Bytes32(file, 0, 0, 0)), publisher: node(publisher), sequence: sequence,
                at: WallTime(milliseconds: 5), keptUntil: WallTime(milliseconds: 9))
        }
        let records: [StoredCatalogueChange] = [
            .withdrawalToSign(draft(2, by: 1, sequence: 1)), .withdrawalToSign(draft(1, by: 1, sequence: 1)),
            .withdrawalToSign(draft(1, by: 1, sequence: 2)), .withdrawalToSign(draft(3, by: 2, sequence: 1)),
        ]
        do { try Database(at: path).write(records.map { .holding($0) }) }
        let database = try Database(at: path)
        #expect(try database.setDamagedAside().isNone)
        #expect(
            try database.load().owed
                == [draft(1, by: 1, sequence: 2), draft(2, by: 1, sequence: 1), draft(3, by: 2, sequence: 1)])
        try database.write([.holding(.withdrawalToSignRemoved(draft(2, by: 1, sequence: 1).file))])
        #expect(try database.load().owed == [draft(1, by: 1, sequence: 2), draft(3, by: 2, sequence: 1)])
        let own = NetworkMembership(founder: node(1), networkKey: .zero, certificate: nil, cardVersion: 3)
        _ = try database.leaveNetwork(founding: own)
        #expect(try database.load().owed == [draft(1, by: 1, sequence: 2)])
    }

    @Test func `keeps the last of what has one key`() throws {
        let database = try Database(at: path)
        var file = holding(of: bytes(1_000_000))
        try database.write([
            .member(.news(card(1, version: 1))), .member(.news(vote(5, by: 1, version: 1))), .member(.ownVersion(7)),
            .holding(.holding(file)), .ledger(ledger(5)),
        ])
        file.pieces.insert(1..<3)
        try database.write([
            .member(.news(card(1, version: 2))), .member(.news(vote(5, by: 1, version: 2))), .member(.ownVersion(6)),
            .holding(.pieces(file.file, file.pieces)), .ledger(ledger(4)),
        ])
        var restored = try database.load()
        #expect(restored.news == [card(1, version: 2), vote(5, by: 1, version: 2)])
        #expect(restored.lastVersion == 7)
        #expect(restored.holdings == [file])
        #expect(restored.ledger == ledger(4))

        file.pieces = Bitfield(count: 4, full: true)
        file.sha256 = Bytes32(1, 2, 3, 4)
        try database.write([
            .holding(.pieces(file.file, file.pieces)), .holding(.complete(file.file, sha256: Bytes32(1, 2, 3, 4))),
            .member(.forget(node(1))),
        ])
        restored = try database.load()
        #expect(restored.news == [vote(5, by: 1, version: 2)])
        #expect(restored.holdings == [file])
        #expect(restored.holdings[0].isComplete)
    }

    @Test func `forgets a file with all that belongs to it`() throws {
        let database = try Database(at: path)
        let file = holding(of: bytes(1000), pieces: 0..<1)
        try database.write([.holding(.holding(file)), .holding(.removed(file.file))])
        #expect(try database.load().holdings == [])
        // Progress that arrives after the removal is ignored.
        try database.write([.holding(.pieces(file.file, file.pieces)), .holding(.complete(file.file, sha256: .zero))])
        #expect(try database.load().holdings == [])
        let fresh = holding(of: bytes(1000))
        try database.write([.holding(.holding(fresh))])
        #expect(try database.load().holdings == [fresh])
    }

    @Test func `writes all records or none`() throws {
        let database = try Database(at: path)
        try database.write([.ledger(ledger(5))])
        #expect(throws: StorageError.self) {
            try database.write([.ledger(ledger(6)), .member(.ownVersion(3)), .ledger(ledger(-10))])
        }
        #expect(try database.load().ledger == ledger(5))
        #expect(try database.load().lastVersion == 0)
    }

    @Test func `is whole after every write though the process were killed`() throws {
        let database = try Database(at: path)
        let copies = try Scratch()
        for number in 1...20 {
            let file = holding(of: bytes(number))
            try database.write([.ledger(ledger(number)), .holding(.holding(file))])
            // Copies the files as a killed process leaves them: nothing was closed, and nothing is only in memory.
            for name in try names(in: scratch.path) where !name.hasSuffix("-shm") {
                try write(try content(of: scratch.path + "/" + name), to: copies.path + "/" + name)
            }
            let found = try Database(at: copies.path + "/potluck.sqlite").load()
            #expect(found.ledger == ledger(number))
            #expect(found.holdings.count == number)
            for name in try names(in: copies.path) { try removeFile(copies.path + "/" + name) }
        }
    }

    @Test func `is at its last whole transaction when the log is torn`() throws {
        let database = try Database(at: path)
        try database.write([.ledger(ledger(1))])
        let log = path + "-wal"
        let before = try content(of: log).count
        try database.write([.ledger(ledger(2)), .holding(.holding(holding(of: bytes(5_000_000))))])
        let whole = try content(of: log)
        let copies = try Scratch()
        for length in stride(from: before, to: whole.count, by: 1009) {
            try write(try content(of: path), to: copies.path + "/potluck.sqlite")
            try write(Array(whole.prefix(length)), to: copies.path + "/potluck.sqlite-wal")
            let found = try Database(at: copies.path + "/potluck.sqlite").load()
            #expect(found.ledger == ledger(1))
            #expect(found.holdings == [])
            for name in try names(in: copies.path) { try removeFile(copies.path + "/" + name) }
        }
    }

    @Test func `adds up the speeds of all servers, and takes a repeated report once`() throws {
        let (film, holder) = (FileID(Bytes32(2, 2, 2, 2)), NodeID(Bytes32(1, 1, 1, 1)))
        func timed(_ megabits: Int64, on day: Int = 5) -> DownloadCount {
            let totals = DownloadTotals(complete: 1, partial: 0, bytes: .megabytes(9))
            var count = DownloadCount(file: film, day: day, country: "DE", totals: totals)
            count.speeds.add(.megabits(megabits))
            return count
        }
        do {
            let database = try Database(at: path)
            try database.add(downloads: [(timed(10), nil), (timed(100), nil), (timed(1, on: 4), holder)])
            for _ in 0..<3 { try database.replace(downloads: [timed(1)], servedBy: holder) }
        }
        let database = try Database(at: path)
        #expect(try database.readerSpeeds(of: [film], since: 5).median == BitRate.megabits(10))
        #expect(try database.ownReaderSpeeds(since: 0).median == BitRate.megabits(10))
        #expect(try database.unreportedDownloads(of: holder, limit: 9) == [timed(1, on: 4)])
    }

    @Test func `is refused and left alone when a newer version wrote it`() throws {
        do {
            let database = try Database(at: path)
            try database.write([.ledger(ledger(1))])
            try database.transaction { try $0.execute(sql: "INSERT INTO grdb_migrations VALUES ('2 from the future')") }
        }
        // The first attempt moves the log into the database when it closes it.
        #expect(throws: StorageError.databaseNewer(path: path)) { try Database(at: path) }
        let before = try content(of: path)
        #expect(throws: StorageError.databaseNewer(path: path)) { try Database(at: path) }
        #expect(try content(of: path) == before)
    }

    @Test func `is refused when it is no database`() throws {
        try write(bytes(10_000), to: path)
        let failure = #expect(throws: StorageError.self) { try Database(at: path) }
        guard case .databaseDamaged = failure else {
            Issue.record("\(String(describing: failure))")
            return
        }
        #expect(try content(of: path) == bytes(10_000))
    }

    @Test func `is refused when its pages are damaged`() throws {
        do {
            let database = try Database(at: path)
            for number in 1...50 { try database.write([.holding(.holding(holding(of: bytes(number))))]) }
        }
        var damaged = try content(of: path)
        // Damages the headers of all pages but the first two.
        for page in stride(from: 8192, to: damaged.count, by: 4096) { damaged[page] ^= 0xFF }
        try write(damaged, to: path)
        let failure = #expect(throws: StorageError.self) { try Database(at: path).load() }
        guard case .databaseDamaged = failure else {
            Issue.record("\(String(describing: failure))")
            return
        }
    }

    @Test func `is not made in a directory that is not there`() {
        #expect(throws: StorageError.self) { try Database(at: scratch.path + "/none/potluck.sqlite") }
    }
}
