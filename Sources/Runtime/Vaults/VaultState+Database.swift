import Indexes
import Primitives
import Storage

extension VaultState {
    static func newWriter() -> UInt64 { .random(in: 0 ... .max) }

    init(in database: Database) throws {
        let saved: VaultState? = try database.setting(decoding: .vault)
        self = saved ?? VaultState(writer: Self.newWriter())
        if saved == nil, try database.setting(.vault) != nil { noteRestore(writer: Self.newWriter()) }
    }

    func save(in database: Database) throws {
        if try self != database.setting(decoding: .vault) { try database.set(encoding: self, for: .vault) }
    }

    static func change(in database: Database, _ change: (inout VaultState) -> Void) throws {
        var state = try VaultState(in: database)
        change(&state)
        try state.save(in: database)
    }

    static func digest(ofSettings bytes: some Sequence<UInt8>) -> String {
        "\(FileID(IndexBlock.id(of: Array(bytes))))"
    }
}

extension Database {
    /// Sets damaged rows aside, and keeps the rest from being saved over the vault.
    func repair() throws -> DamageReport {
        if try lacksCountedRecords() { try VaultState.change(in: self) { $0.noteDamage() } }
        return try setDamagedAside { if $0.hasLostOwnRecords { try VaultState.change(in: self) { $0.noteDamage() } } }
    }
}
