public import Catalogue
import GRDB
public import Membership
@_spi(Verification) public import Primitives

/// This node's membership of its network.
public struct NetworkMembership: Equatable, Sendable {
    /// The node that founded the network.
    public var founder: NodeID
    /// The secret key that all members share.
    public var networkKey: Bytes32
    /// The certificate that admitted this node; nil for the founder.
    public var certificate: MembershipCertificate?
    /// The version of this node's newest contact card.
    public var cardVersion: UInt64

    public init(founder: NodeID, networkKey: Bytes32, certificate: MembershipCertificate?, cardVersion: UInt64) {
        self.founder = founder
        self.networkKey = networkKey
        self.certificate = certificate
        self.cardVersion = cardVersion
    }
}

extension Database {
    /// The network that this node belongs to; nil before the node was initialised.
    public func membership() throws(StorageError) -> NetworkMembership? {
        try read { database in
            guard let row = try database.onlyRow(of: .network, "the record of this node's network") else { return nil }
            return NetworkMembership(
                founder: NodeID(try row.bytes32(at: 1)), networkKey: try row.bytes32(at: 2),
                certificate: row[3] == nil ? nil : try row.value(at: 3), cardVersion: UInt64(row[4] as Int64))
        }
    }

    /// Stores this node's membership, in place of the earlier one.
    public func write(_ membership: NetworkMembership) throws(StorageError) {
        try transaction { database in try database.write(membership) }
    }

    /// Makes the node a member of a network. This is one transaction: if the node is killed before the end, it still
    /// belongs to the old network. If the node belonged to another network before, that network's members and invites
    /// are deleted.
    /// - Parameters:
    ///   - table: the members of the new network.
    ///   - settings: further settings to store. A setting whose value is nil is deleted.
    public func enter(
        _ membership: NetworkMembership, certificates: [Verified<MembershipCertificate>], table: [Verified<MemberNews>],
        statements: [Verified<NetworkStatement>] = [], settings: [StoredValue: String?]
    ) throws(StorageError) {
        try transaction { database in
            let founder = try Row.fetchOne(database, sql: "SELECT founder FROM network")
            if try founder?.bytes32(at: 0) != membership.founder.bytes {
                for table in ["news", "network_statements", "invites", "holder_lists"] {
                    try database.run("DELETE FROM \(table)")
                }
            }
            for certificate in certificates { try database.keep(certificate.value) }
            for news in table { try database.write(.news(news)) }
            for statement in statements { try database.write(.statement(statement)) }
            for (key, value) in settings.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
                try database.set(value, for: key)
            }
            try database.write(membership)
        }
    }

    /// Removes the node from its network and makes it the founder of a new network, in one transaction. Deletes the old
    /// network's members, statements, invites and copies. The allowance record and the files posted here stay.
    /// - Parameters:
    ///   - renewed: if the node gets a new identity, its postings signed anew, and the withdrawals of the old ones.
    ///   - earlier: the node's earlier identities, whose withdrawals stay like its own.
    /// - Returns: the files that are not kept. The caller should remove their bytes. Otherwise the next start removes
    ///   them, since the files are noted as leftovers.
    public func leaveNetwork(
        founding own: NetworkMembership, renewed: [StoredCatalogueChange] = [], after earlier: [NodeID] = []
    ) throws(StorageError) -> [FileID] {
        let publishers = ([own.founder] + earlier).map(\.bytes.data)
        return try transaction { database in
            let files = try database.fileIDs("SELECT file FROM holdings WHERE is_own = 0 ORDER BY file")
            try database.run("DELETE FROM holdings WHERE is_own = 0")
            for file in files { try database.noteLeftover(file) }
            for table in ["withdrawals", "archived_withdrawals", "owed_withdrawals"] {
                try database.run(
                    "DELETE FROM \(table) WHERE publisher NOT IN (\(databaseQuestionMarks(count: publishers.count)))",
                    StatementArguments(publishers))
            }
            for change in renewed { try database.write(change) }
            for table in ["news", "network_statements", "certificates", "invites", "holder_lists"] {
                try database.run("DELETE FROM \(table)")
            }
            try database.run("DELETE FROM settings WHERE key IN \(StoredValue.keys(of: .network))")
            try database.write(own)
            return files
        }
    }

    public func keep(_ certificates: [Verified<MembershipCertificate>]) throws(StorageError) {
        try transaction { database in
            for certificate in certificates { try database.keep(certificate.value) }
        }
    }

    /// All stored certificates, including those of forgotten members: they can be part of another member's chain of
    /// certificates to the founder.
    public func certificates() throws(StorageError) -> [Verified<MembershipCertificate>] {
        try read { database in
            try database.values("SELECT statement FROM certificates ORDER BY subject, issuer").map {
                Verified(checked: $0)
            }
        }
    }
}

extension GRDB.Database {
    func write(_ membership: NetworkMembership) throws {
        try upsert(
            .network,
            [
                1, membership.founder.bytes.data, membership.networkKey.data, membership.certificate?.wireData,
                Int64(clamping: membership.cardVersion),
            ])
    }

    /// Stores a certificate. It replaces an earlier one from the same issuer for the same subject.
    func keep(_ certificate: MembershipCertificate) throws {
        try upsert(
            .certificates, [certificate.subject.bytes.data, certificate.issuer.bytes.data, certificate.wireData])
    }
}
