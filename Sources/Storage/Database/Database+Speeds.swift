import GRDB
import Overlay
import Primitives

extension GRDB.Database {
    func write(_ speeds: StoredSpeeds) throws { try set(Base32.encode(speeds.wireBytes), for: .speeds) }

    /// Without a readable record, the node learns the speeds anew.
    func speeds() throws -> StoredSpeeds {
        try setting(.speeds).flatMap { Base32.decode($0) }.flatMap { try? StoredSpeeds(wireBytes: $0) }
            ?? StoredSpeeds()
    }
}
