import Catalogue
import GRDB
import Glibc
import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Storage

private typealias Database = Storage.Database

@Suite struct DamageTests {
    let scratch: Scratch
    let path: String

    init() throws {
        scratch = try Scratch()
        path = scratch.path + "/potluck.sqlite"
    }

    /// Closes the database afterwards, so that everything is in one file.
    private func make(_ records: [StoredChange]) throws {
        let database = try Database(at: path)
        try database.write(
            NetworkMembership(founder: node(7), networkKey: Bytes32(9, 9, 9, 9), certificate: nil, cardVersion: 3))
        try database.write(records)
    }

    /// Flips a bit of a value at its place in the file.
    private func flip(_ value: [UInt8], at offset: Int = 0) throws {
        var content = try content(of: path)
        let places = content.indices.filter { content[$0...].starts(with: value) }
        try #require(!places.isEmpty)
        for place in places { content[place + offset] ^= 0x10 }
        try write(content, to: path)
    }

    private func expectRefusal(_ comment: Comment, sourceLocation: SourceLocation = #_sourceLocation) {
        let failure = #expect(throws: StorageError.self, comment, sourceLocation: sourceLocation) {
            let database = try Database(at: path)
            _ = try database.membership()
            _ = try database.load()
        }
        guard case .databaseDamaged = failure else {
            Issue.record("\(String(describing: failure))", sourceLocation: sourceLocation)
            return
        }
    }

    @Test func `a bit of the ledger is not guessed`() throws {
        let spent = ledger(0x0123_4567_89AB)
        try make([.ledger(spent)])
        try flip([0x01, 0x23, 0x45, 0x67, 0x89, 0xAB], at: 2)
        expectRefusal("the account")
    }

    @Test func `a bit of the network is not guessed`() throws {
        try make([])
        try flip(Bytes32(9, 9, 9, 9).array, at: 11)
        expectRefusal("the network's key")
    }

    @Test func `a bit of a member's statement costs that statement`() throws {
        try make([.member(.news(card(1))), .member(.news(card(2))), .ledger(ledger(5)), .member(.ownVersion(4))])
        try flip(Array("http://192.0.2.1".utf8), at: 9)
        let database = try Database(at: path)
        var damage = DamageReport()
        damage.news = 2
        #expect(try database.setDamagedAside() == damage)
        #expect(try database.load().news == [])
        #expect(try database.load().ledger == ledger(5))
        #expect(try database.load().lastVersion == 4)
        #expect(try database.setDamagedAside().isNone)
        #expect(try database.read { try Int.fetchOne($0, sql: "SELECT count(*) FROM damaged") } == 2)
    }

    @Test func `a bit of a holding costs that file`() throws {
        let (good, bad) = (holding(of: bytes(1000), isOwn: true), holding(of: bytes(2000), name: "a damaged file"))
        try make([.holding(.holding(good)), .holding(.holding(bad))])
        try flip(Array("a damaged file".utf8), at: 3)
        let database = try Database(at: path)
        let damage = try database.setDamagedAside()
        #expect(damage.holdings == [bad.file])
        #expect(damage.progress == [])
        #expect(try database.load().holdings == [good])
    }

    @Test func `damaged piece hashes are never read, and a new posting does not hide the damage`() throws {
        let (good, bad) = (holding(of: bytes(600_000)), holding(of: bytes(700_000), name: "a damaged file"))
        try make([.holding(.holding(good)), .holding(.holding(bad))])
        try flip(Array("a damaged file".utf8), at: 3)
        let database = try Database(at: path)
        let reader = try PieceHashReader(database)
        let renamed = [600_000, 700_000, 5].map { holding(of: bytes($0), name: "renamed", isOwn: true) }
        try database.write(renamed.map { .holding(.posting($0.manifest.part(\.posting), isOwn: true)) })
        #expect(try reader.hashes(of: good.file) == good.manifest.value.pieces)
        #expect(throws: StorageError.self) { try reader.hashes(of: bad.file) }
        #expect(try reader.hashes(of: renamed[2].file) == nil)
        #expect(try database.setDamagedAside().holdings == [bad.file])
        #expect(try database.load().holdings == [renamed[0]])
    }

    @Test func `a bit of what is here of a file has it read again`() throws {
        var file = holding(of: bytes(1000), pieces: 0..<1, isOwn: true)
        file.sha256 = Bytes32(0xABCD_EF01_2345_6789, 2, 3, 4)
        try make([.holding(.holding(file))])
        try flip([0xAB, 0xCD, 0xEF, 0x01, 0x23, 0x45, 0x67, 0x89], at: 5)
        let database = try Database(at: path)
        let damage = try database.setDamagedAside()
        #expect(damage.holdings == [])
        #expect(damage.progress == [file.file])
        #expect(try database.load().holdings == [holding(of: bytes(1000), isOwn: true)])
        // Pieces that are found in the file afterwards are recorded again.
        try database.write([.holding(.pieces(file.file, file.pieces)), .holding(.complete(file.file, sha256: .zero))])
        file.sha256 = .zero
        #expect(try database.load().holdings == [file])
        #expect(try database.setDamagedAside().isNone)
    }

    @Test func `bits of certificates invites and versions cost those`() throws {
        try make([.member(.ownVersion(0x0123_4567_89AB))])
        let now = WallTime(milliseconds: 1000)
        do {
            let database = try Database(at: path)
            let certificate = MembershipCertificate(
                subject: node(3), issuer: node(2), network: node(1), issuedAt: WallTime(milliseconds: 0x1234_5678_9ABC))
            try database.write([Verified(checked: certificate)])
            try database.write(
                InviteRecord(secretHash: .zero, expires: WallTime(milliseconds: 0x2345_6789_ABCD), usesLeft: 1), at: now
            )
            try database.write(
                InviteRecord(secretHash: Bytes32(1, 2, 3, 4), expires: WallTime(milliseconds: 7000), usesLeft: 2),
                at: now)
        }
        try flip([0x01, 0x23, 0x45, 0x67, 0x89, 0xAB], at: 3)
        try flip([0x12, 0x34, 0x56, 0x78, 0x9A, 0xBC], at: 3)
        try flip([0x23, 0x45, 0x67, 0x89, 0xAB, 0xCD], at: 3)
        let database = try Database(at: path)
        var damage = DamageReport()
        (damage.certificates, damage.invites, damage.others) = (1, 1, 1)
        #expect(try database.setDamagedAside() == damage)
        #expect(try database.certificates() == [])
        #expect(try database.redeem(.zero, by: node(9), at: now) == .unknown)
        #expect(try database.redeem(Bytes32(1, 2, 3, 4), by: node(9), at: now) == .redeemed)
        #expect(try database.invites(at: now).map(\.usesLeft) == [1])
        #expect(try database.setDamagedAside().isNone)
        #expect(try database.load().lastVersion == 0)
    }

    @Test func `whatever bit flips the ledger never shrinks`() throws {
        let spent = ledger(1_000_000_007)
        try make([.ledger(ledger(9)), .ledger(spent), .member(.ownVersion(41)), .member(.news(card(1)))])
        let whole = try content(of: path)
        var generator = SeededGenerator(seed: 7)
        var (refused, right) = (0, 0)
        for _ in 0..<100 {
            var damaged = whole
            // Damages only bytes that are not zero.
            let places = whole.indices.filter { whole[$0] != 0 }
            let place = places[Int(generator.next() % UInt64(places.count))]
            damaged[place] ^= 1 << UInt8(generator.next() % 8)
            for name in try names(in: scratch.path) where name.contains("-wal") || name.contains("-shm") {
                try removeFile(scratch.path + "/" + name)
            }
            try write(damaged, to: path)
            // The database must either be refused or return the correct values.
            guard let restored = try restoredUnlessDamaged() else {
                refused += 1
                continue
            }
            right += 1
            #expect(restored.ledger == spent, "bit of byte \(place)")
            #expect([[], [card(1)]].contains(restored.news), "bit of byte \(place)")
            #expect([0, 41].contains(restored.lastVersion), "bit of byte \(place)")
        }
        // Both outcomes must occur.
        #expect(refused >= 10 && right >= 10, "\(refused) refused, \(right) right")
    }

    /// The data that a node would continue with; nil if it refuses.
    private func restoredUnlessDamaged() throws -> RestoredState? {
        do throws(StorageError) {
            let database = try Database(at: path)
            _ = try database.setDamagedAside()
            return try database.load()
        } catch {
            switch error {
            case .databaseDamaged, .databaseNewer: return nil
            default: throw error
            }
        }
    }

    @Test func `rows from before there were checksums get them`() throws {
        let file = holding(of: bytes(1000), pieces: 0..<1, isOwn: true)
        do {
            let queue = try DatabaseQueue(path: path)
            try Schema.migrator.migrate(queue, upTo: "1 members, holdings, account")
            try queue.write { database in
                try database.execute(
                    sql: """
                        INSERT INTO account VALUES (1, 1000, 2000, 5, 6, 7, 8);
                        INSERT INTO own_version VALUES (1, 41);
                        INSERT INTO network VALUES (1, zeroblob(32), zeroblob(32), NULL, 3);
                        """)
                try database.execute(
                    sql: "INSERT INTO holdings VALUES (?, ?, 1)",
                    arguments: [file.file.bytes.data, file.manifest.value.wireData])
                try database.execute(
                    sql: "INSERT INTO progress VALUES (?, ?, NULL)",
                    arguments: [file.file.bytes.data, file.pieces.wireData])
            }
        }
        let database = try Database(at: path)
        #expect(try database.setDamagedAside().isNone)
        #expect(try database.load().ledger == ledger(5))
        #expect(try database.load().holdings == [file])
        #expect(try database.membership()?.cardVersion == 3)
    }

    @Test func `withdrawals from before their effect was kept stay and damaged ones are still found`() throws {
        let kept = (1...3).map { number in
            Withdrawal(
                file: FileID(Bytes32(number, 0, 0, 0)), publisher: node(1), sequence: number,
                at: WallTime(milliseconds: 5), keptUntil: nil)
        }
        do {
            var configuration = Configuration()
            configuration.prepareDatabase { $0.add(function: RowChecksum.function) }
            let queue = try DatabaseQueue(path: path, configuration: configuration)
            try Schema.migrator.migrate(queue, upTo: "4 leftovers")
            try queue.write { database in
                for withdrawal in kept {
                    try database.execute(
                        sql: "INSERT INTO withdrawals VALUES (?1, ?2, ?3, row_sum('withdrawals', ?1, ?2, ?3))",
                        arguments: [
                            withdrawal.file.bytes.data, withdrawal.publisher.bytes.data, withdrawal.wireData,
                        ])
                }
                try database.execute(
                    sql: "UPDATE withdrawals SET checksum = checksum + 1 WHERE file = ?",
                    arguments: [kept[1].file.bytes.data])
            }
        }
        let database = try Database(at: path)
        #expect(try database.setDamagedAside().withdrawals == 1)
        #expect(
            try database.load().withdrawals
                == [kept[0], kept[2]].map { RememberedWithdrawal(Verified(checked: $0), isEffective: false) })
    }

    @Test func `denials from before their reasons were kept stay and damaged ones are still found`() throws {
        do {
            var configuration = Configuration()
            configuration.prepareDatabase { $0.add(function: RowChecksum.function) }
            let queue = try DatabaseQueue(path: path, configuration: configuration)
            try Schema.migrator.migrate(queue, upTo: "7 day of the account")
            try queue.write { database in
                for number in 1...3 as ClosedRange<UInt64> {
                    try database.execute(
                        sql: "INSERT INTO denials VALUES (2, ?1, row_sum('denials', 2, ?1))",
                        arguments: [node(number).bytes.data])
                }
                try database.execute(
                    sql: "UPDATE denials SET checksum = checksum + 1 WHERE id = ?", arguments: [node(2).bytes.data])
            }
        }
        let database = try Database(at: path)
        #expect(try database.setDamagedAside().denials == 1)
        #expect(try database.load().denials == [.publisher(node(1)): .unwanted, .publisher(node(3)): .unwanted])
        try database.write([.holding(.denial(.publisher(node(1)), reason: .legal))])
        #expect(try database.setDamagedAside().isNone)
        #expect(try database.load().denials == [.publisher(node(1)): .legal, .publisher(node(3)): .unwanted])
    }
}

@Suite struct LedgerBackupTests {
    let scratch: Scratch
    let path: String
    let file: String

    init() throws {
        scratch = try Scratch()
        path = scratch.path + "/potluck.sqlite"
        file = path + "-account"
    }

    @Test func `what the database lost is still counted`() throws {
        do {
            let database = try Database(at: path)
            try database.write([.ledger(ledger(100))])
        }
        let before = try content(of: path)
        do {
            let database = try Database(at: path)
            try database.write([.ledger(ledger(200))])
            try database.write([.ledger(ledger(300))])
        }
        // Restores a backup that contains only the database.
        for name in ["-wal", "-shm"] { try removeFile(path + name) }
        try write(before, to: path)
        #expect(try Database(at: path).load().ledger == ledger(300))
    }

    @Test func `the database counts where it is ahead of the file`() throws {
        let database = try Database(at: path)
        try database.write([.ledger(ledger(100))])
        let before = try content(of: file)
        // Less than before: unused leases are given back.
        try database.write([.ledger(ledger(50))])
        try write(before, to: file)
        #expect(try Database(at: path).load().ledger == ledger(50))
    }

    @Test func `a lease that the database could not take is there after a crash`() throws {
        let database = try Database(at: path)
        try database.write([.ledger(ledger(100))])
        try database.writeAside(ledger(200))
        try database.writeAside(ledger(300))
        let found = try Database(at: path)
        #expect(try found.load().ledger == ledger(300))
        try found.write([.ledger(ledger(350))])
        #expect(try Database(at: path).load().ledger == ledger(350))
    }

    @Test(arguments: [0, 1])
    func `one damaged slot is harmless and two are refused`(slot: Int) throws {
        try Database(at: path).writeAside(ledger(300))
        var damaged = try content(of: file)
        damaged[slot * 4096 + 50] ^= 4
        try write(damaged, to: file)
        #expect(try Database(at: path).load().ledger == ledger(300))
        damaged[(1 - slot) * 4096 + 33] ^= 4
        try write(damaged, to: file)
        #expect(throws: StorageError.ledgerBackupDamaged(path: file)) { try Database(at: path) }
    }

    @Test(arguments: [96, 4095, 4096, 4097, 4196, 8191, 8193, 100_000])
    func `another length keeps the entry that is there`(length: Int) throws {
        try Database(at: path).writeAside(ledger(300))
        var bytes = try content(of: file)
        bytes = Array(bytes.prefix(length)) + [UInt8](repeating: 7, count: max(0, length - bytes.count))
        try write(bytes, to: file)
        #expect(try Database(at: path).load().ledger == ledger(300))
        #expect(try content(of: file).count == 8192)
        // Both slots contain it again.
        for slot in 0..<2 {
            var damaged = try content(of: file)
            damaged[slot * 4096 + 50] ^= 4
            try write(damaged, to: file)
            #expect(try Database(at: path).load().ledger == ledger(300))
            damaged[slot * 4096 + 50] ^= 4
            try write(damaged, to: file)
        }
    }

    @Test func `zeros of any length are a file that was being made`() throws {
        do { try Database(at: path).write([.ledger(ledger(100))]) }
        for length in [0, 1, 4096, 8191, 8192] {
            try write([UInt8](repeating: 0, count: length), to: file)
            #expect(try Database(at: path).load().ledger == ledger(100))
            #expect(try content(of: file) == [UInt8](repeating: 0, count: 8192))
        }
    }

    @Test func `what reads as nothing is not blanked whatever its length`() throws {
        try Database(at: path).writeAside(ledger(300))
        let whole = try content(of: file)
        // The first slot is truncated, or the file is too long and contains nothing valid.
        for bytes in [Array(whole.prefix(50)), Array(whole.prefix(1)), [UInt8](repeating: 0, count: 8192) + [1]] {
            try write(bytes, to: file)
            #expect(throws: StorageError.ledgerBackupDamaged(path: file)) { try Database(at: path) }
            #expect(try content(of: file) == bytes)
        }
    }

    @Test func `is for its owner alone`() throws {
        _ = try Database(at: path)
        #expect(mode(of: file) == 0o600)
    }
}
