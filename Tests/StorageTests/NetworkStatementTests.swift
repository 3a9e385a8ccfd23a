import GRDB
import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Storage

/// The stored bans and charters.
@Suite struct NetworkStatementTests {
    let scratch: Scratch
    let path: String

    init() throws {
        scratch = try Scratch()
        path = scratch.path + "/potluck.sqlite"
    }

    private func ban(_ subject: UInt64, by issuer: UInt64, sequence: UInt64 = 1) throws -> Verified<NetworkStatement> {
        let ban = try #require(
            Ban(
                subject: node(subject), issuer: node(issuer), network: node(1), sequence: sequence,
                at: WallTime(milliseconds: 5), reason: "Reklame – 広告"))
        return Verified(checked: .ban(ban))
    }

    private func charter() throws -> Verified<NetworkStatement> {
        let charter = try #require(
            Charter(issuer: node(1), network: node(1), version: 3, isOpen: true, deputies: [node(2)]))
        return Verified(checked: .charter(charter))
    }

    @Test func `the newest of each issuer about each node is kept until it is forgotten`() throws {
        let newer = try ban(5, by: 1, sequence: 2)
        do {
            try Storage.Database(at: path).write([
                .member(.statement(try ban(5, by: 2))), .member(.statement(try ban(5, by: 1))),
                .member(.statement(newer)), .member(.statement(try charter())),
            ])
        }
        let database = try Storage.Database(at: path)
        #expect(try database.load().statements == [charter(), newer, ban(5, by: 2)])
        try database.write([.member(.statementForgotten(newer.value.key))])
        #expect(try database.load().statements == [charter(), ban(5, by: 2)])
    }

    @Test func `a database from before there were any takes them`() throws {
        do {
            var configuration = Configuration()
            configuration.prepareDatabase { $0.add(function: RowChecksum.function) }
            let queue = try DatabaseQueue(path: path, configuration: configuration)
            try Schema.migrator.migrate(queue, upTo: "9 who may learn of withdrawals")
            try queue.write { database in
                try database.execute(
                    sql: "INSERT INTO own_version VALUES (1, 41, row_sum('own_version', 1, 41))")
            }
        }
        let database = try Storage.Database(at: path)
        #expect(try database.load().statements == [])
        try database.write([.member(.statement(try charter()))])
        #expect(try database.load().statements == [charter()])
        #expect(try database.load().lastVersion == 41)
        #expect(try database.setDamagedAside().isNone)
    }

    @Test func `a damaged one is set aside, and the others stay`() throws {
        do {
            let database = try Storage.Database(at: path)
            try database.write([.member(.statement(try ban(5, by: 1))), .member(.statement(try charter()))])
            let sql = "UPDATE network_statements SET statement = x'00' WHERE subject = ?"
            try database.transaction { try $0.run(sql, [node(5).bytes.data]) }
        }
        let database = try Storage.Database(at: path)
        var damage = DamageReport()
        damage.others = 1
        #expect(try database.setDamagedAside() == damage)
        #expect(try database.load().statements == [charter()])
        #expect(try database.setDamagedAside().isNone)
    }

    @Test func `they belong to the network, and are deleted with it`() throws {
        let database = try Storage.Database(at: path)
        func network(_ founder: UInt64) -> NetworkMembership {
            NetworkMembership(founder: node(founder), networkKey: .zero, certificate: nil, cardVersion: 3)
        }
        try database.write(network(1))
        try database.write([.member(.statement(try charter()))])
        try database.enter(network(1), certificates: [], table: [], settings: [:])
        #expect(try database.load().statements == [charter()])
        try database.enter(network(2), certificates: [], table: [], settings: [:])
        #expect(try database.load().statements == [])
        try database.write([.member(.statement(try charter()))])
        _ = try database.leaveNetwork(founding: network(3))
        #expect(try database.load().statements == [])
    }
}
