import Allowance
import GRDB
import Primitives

extension GRDB.Database {
    func write(_ debts: Debts) throws { try set(Base32.encode(debts.wireBytes), for: .debts) }

    /// Without a readable record, nobody owes anything.
    func debts() throws -> Debts {
        try setting(.debts).flatMap { Base32.decode($0) }.flatMap { try? Debts(wireBytes: $0) }
            ?? Debts()
    }
}
