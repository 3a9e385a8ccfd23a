public import Operations
import Storage
import Transport
import Workers

extension LocalNode {
    /// Renews the identity of a node that is not running. The members learn of the renewal when the node starts.
    /// - Throws: a sentence for the operator, for example if the node founded its network.
    public static func renewIdentity(in data: String) throws -> IdentityRenewalView {
        let directory = try DataDirectory(existing: data)
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        let database = try Database(at: directory.databasePath)
        // The renewal signs all postings again, and must not sign a damaged one.
        if let sentence = try database.setDamagedAside().sentence(path: directory.databasePath) {
            throw AdminError(.failed, "The identity was not renewed; run this command again after this: \(sentence)")
        }
        let renewal = IdentityRenewal(old: try Identity(in: directory, database))
        let view = try renewal.preview(in: database)
        try renewal.perform(in: directory, database, at: SystemClock.wallTime)
        return view
    }
}
