import Allowance
import GRDB
import Overlay
import Primitives
import Testing

@testable import Storage

private typealias Database = Storage.Database

@Suite struct LedgerDayTests {
    private let scratch: Scratch
    private let path: String
    private var state = ledger(90)

    init() throws {
        scratch = try Scratch()
        path = scratch.path + "/potluck.sqlite"
        state.day = LedgerDay(
            Period(starts: WallTime(milliseconds: 1500), ends: WallTime(milliseconds: 1700)),
            before: ClassTotals(serving: ByteCount(50 as Int64), overlay: ByteCount(-7 as Int64)))
    }

    @Test func `is kept with the ledger`() throws {
        try Database(at: path).write([.ledger(state)])
        #expect(try Database(at: path).load().ledger == state)
        try Database(at: path).write([.ledger(ledger(91))])
        #expect(try Database(at: path).load().ledger == ledger(91))
    }

    @Test func `is kept where the database takes nothing`() throws {
        let database = try Database(at: path)
        try database.write([.ledger(ledger(80))])
        try database.writeAside(state)
        #expect(try Database(at: path).load().ledger == state)
    }

    @Test(arguments: [false, true], [false, true]) func `settled bytes are kept in both places`(
        hasDay: Bool, isAside: Bool
    ) throws {
        var state = hasDay ? state : ledger(90)
        state.settled = ClassTotals(serving: ByteCount(70 as Int64))
        let database = try Database(at: path)
        try database.write([.ledger(isAside ? ledger(80) : state)])
        if isAside { try database.writeAside(state) }
        #expect(try Database(at: path).load().ledger == state)
    }

    @Test func `is refused when it is damaged`() throws {
        let database = try Database(at: path)
        try database.write([.ledger(state)])
        try database.transaction { try $0.execute(sql: "UPDATE account_day SET serving = 51") }
        #expect(throws: StorageError.self) { try database.load() }
    }

    @Test func `is not known of a ledger of the first release`() throws {
        do {
            var configuration = Configuration()
            configuration.prepareDatabase { $0.add(function: RowChecksum.function) }
            let queue = try DatabaseQueue(path: path, configuration: configuration)
            try Schema.migrator.migrate(queue, upTo: "6 owed withdrawals")
            try queue.write { database in
                try database.execute(
                    sql: """
                        INSERT INTO account
                        VALUES (1, 1000, 2000, 5, 6, 7, 8, 3, row_sum('account', 1, 1000, 2000, 5, 6, 7, 8, 3))
                        """)
            }
        }
        #expect(try Database(at: path).load().ledger == ledger(5))
        try Database(at: path).write([.ledger(state)])
        #expect(try Database(at: path).load().ledger == state)
    }
}
