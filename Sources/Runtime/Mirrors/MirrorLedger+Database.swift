import Library
import Operations
import Primitives
import Storage

extension MirrorLedger {
    init(in database: Database, periodStart: WallTime) throws {
        try self.init(
            database.setting(decoding: .mirrorAmounts), database.setting(decoding: .mirrorBounds),
            periodStart: periodStart)
    }

    func save(in database: Database) throws {
        try database.atomically {
            if try database.setting(decoding: .mirrorAmounts) != counts {
                try database.set(encoding: counts, for: .mirrorAmounts)
            }
            if try database.setting(decoding: .mirrorBounds) != bounds {
                try database.set(encoding: bounds, for: .mirrorBounds)
            }
        }
    }

    /// Lets the mirrors that have a limit rest, unless a vault knows better.
    static func noteRestoredBackup(in database: Database, periodStart: WallTime) throws {
        let mirrors: [MirrorSettings] = try database.setting(decoding: .mirrors) ?? []
        guard case let limited = mirrors.filter({ $0.amount != nil }), !limited.isEmpty else { return }
        var ledger = try MirrorLedger(in: database, periodStart: periodStart)
        for mirror in limited { ledger.set(isUnknown: true, for: mirror.url) }
        try ledger.save(in: database)
    }
}
