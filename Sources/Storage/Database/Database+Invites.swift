import GRDB
public import Primitives

/// A stored invite. The secret itself is not stored; only the invited person has it.
public struct InviteRecord: Hashable, Sendable {
    public var secretHash: Bytes32
    public var expires: WallTime
    public var usesLeft: Int
    /// The nodes that have joined with the invite, in order of their IDs. Each of them has spent one use.
    public var joined: [NodeID]

    public init(secretHash: Bytes32, expires: WallTime, usesLeft: Int, joined: [NodeID] = []) {
        self.secretHash = secretHash
        self.expires = expires
        self.usesLeft = usesLeft
        self.joined = joined
    }
}

/// The result of using an invite.
public enum Redemption: Hashable, Sendable {
    /// The invite is valid. Its remaining uses go down by one, unless the joining node had redeemed the invite before.
    case redeemed
    case unknown
    case expired
    /// No use is left, or the operator has revoked the invite.
    case usedUp
}

extension Database {
    /// How long an expired invite is kept. If a node uses the invite during this time, it is told that the invite has
    /// expired.
    private static let inviteMemory = Duration.seconds(30 * 86_400)

    /// Stores a new invite, and deletes those that expired long ago.
    public func write(_ invite: InviteRecord, at now: WallTime) throws(StorageError) {
        precondition(invite.usesLeft > 0 && invite.joined.isEmpty, "a new invite has all its uses, at least one")
        try transaction { database in
            try database.run(
                "DELETE FROM invites WHERE expires < ?", [(now + (.zero - Self.inviteMemory)).milliseconds])
            try database.run(
                """
                INSERT INTO invites (secret_hash, expires, uses_left, checksum)
                VALUES (?1, ?2, ?3, row_sum('invites', ?1, ?2, ?3))
                """,
                [invite.secretHash.data, invite.expires.milliseconds, invite.usesLeft])
        }
    }

    /// The invites that can still be used, in order of expiry.
    public func invites(at now: WallTime) throws(StorageError) -> [InviteRecord] {
        try read { database in
            let sql = """
                SELECT secret_hash, expires, uses_left FROM invites WHERE uses_left > 0 AND expires > ?
                ORDER BY expires, secret_hash
                """
            return try Row.fetchAll(database, sql: sql, arguments: [now.milliseconds]).map { row in
                let secretHash = try row.bytes32(at: 0)
                return InviteRecord(
                    secretHash: secretHash, expires: WallTime(milliseconds: row[1]), usesLeft: row[2],
                    joined: try database.nodes(joinedWith: secretHash))
            }
        }
    }

    /// Revokes invites: no further node can join with them.
    ///
    /// The invites are kept, with no uses left. So a node that has already joined can repeat its request, for example
    /// if the answer was lost.
    public func revoke(_ secretHashes: [Bytes32]) throws(StorageError) {
        try transaction { database in
            for secretHash in secretHashes {
                try database.run(
                    """
                    UPDATE invites SET uses_left = 0, checksum = row_sum('invites', secret_hash, expires, 0)
                    WHERE secret_hash = ?
                    """, [secretHash.data])
            }
        }
    }

    /// The node's next request with this invite needs another use.
    public func forgetRedemption(of secretHash: Bytes32, by node: NodeID) throws(StorageError) {
        try transaction {
            try $0.run(
                "DELETE FROM redemptions WHERE secret_hash = ? AND node = ?", [secretHash.data, node.bytes.data])
        }
    }

    /// Spends one use of an invite if the invite is valid. Even simultaneous requests cannot use an invite more often
    /// than allowed.
    public func redeem(_ secretHash: Bytes32, by node: NodeID, at now: WallTime) throws(StorageError) -> Redemption {
        try transaction { database in
            let invite = try Row.fetchOne(
                database,
                sql: """
                    SELECT expires, uses_left, EXISTS (SELECT * FROM redemptions r
                        WHERE r.secret_hash = invites.secret_hash AND node = ?)
                    FROM invites WHERE secret_hash = ?
                    """, arguments: [node.bytes.data, secretHash.data])
            guard let invite else { return .unknown }
            guard WallTime(milliseconds: invite[0]) > now else { return .expired }
            guard !(invite[2] as Bool) else { return .redeemed }
            guard (invite[1] as Int) > 0 else { return .usedUp }
            try database.run(
                """
                UPDATE invites SET uses_left = uses_left - 1,
                    checksum = row_sum('invites', secret_hash, expires, uses_left - 1)
                WHERE secret_hash = ?
                """, [secretHash.data])
            try database.run(
                "INSERT INTO redemptions (secret_hash, node) VALUES (?, ?)", [secretHash.data, node.bytes.data])
            return .redeemed
        }
    }
}

extension GRDB.Database {
    fileprivate func nodes(joinedWith secretHash: Bytes32) throws -> [NodeID] {
        let sql = "SELECT node FROM redemptions WHERE secret_hash = ? ORDER BY node"
        return try Row.fetchAll(self, sql: sql, arguments: [secretHash.data]).map { NodeID(try $0.bytes32(at: 0)) }
    }
}
