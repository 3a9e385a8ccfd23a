public import Catalogue
import GRDB
public import Membership
public import Primitives

extension Database {
    /// Hands the database over to the node's new identity in the same network, in one transaction. The allowance record,
    /// the members and the private links stay. The invites are deleted, since they name the old identity.
    /// - Parameters:
    ///   - membership: the membership of the new identity.
    ///   - statements: the revocation of the old key, and what the new key says about the network in its place.
    ///   - files: the postings of the new key, and the withdrawals of the old one.
    public func renewIdentity(
        _ membership: NetworkMembership, statements: [Verified<NetworkStatement>], files: [StoredCatalogueChange]
    ) throws(StorageError) {
        let previous = try self.membership()?.certificate
        try transaction { database in
            // The chain from the new certificate to the founder leads through the old one.
            if let previous { try database.keep(previous) }
            for statement in statements { try database.write(StoredMemberChange.statement(statement)) }
            for change in files { try database.write(change) }
            try database.run("DELETE FROM invites")
            try database.write(membership)
        }
    }
}
