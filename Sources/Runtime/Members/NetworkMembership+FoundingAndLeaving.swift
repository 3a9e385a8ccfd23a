import Indexes
import Library
import Membership
import NodeSettings
import Operations
import Primitives
import Storage
import Transport
import Workers

extension NetworkMembership {
    /// A new network with this node as its only member.
    init(foundedBy identity: Identity, cardVersion: UInt64 = 0) {
        self.init(founder: identity.nodeID, networkKey: .random(), certificate: nil, cardVersion: cardVersion)
    }

    /// Reads from the database which network this node belongs to. A node without a network founds its own.
    /// - Throws: a sentence for the operator if the identity and the database belong to different nodes.
    init(of identity: Identity, in database: Database) throws {
        guard let stored = try database.membership() else {
            self.init(foundedBy: identity)
            try database.write(self)
            return
        }
        guard stored.member == identity.nodeID else {
            throw SettingsError(
                sentence: "The database belongs to the node \(stored.member.short), but identity.key belongs to "
                    + "\(identity.nodeID.short); restore identity.key or potluck.sqlite, so that both belong to one "
                    + "node."
            )
        }
        self = stored
    }

    /// The node that this membership belongs to.
    var member: NodeID { certificate?.subject ?? founder }

    /// Makes a stopped node leave this network. If the node founded this or an earlier network, it gets a new identity, since members
    /// recognise a network by its founder's ID. If a founder kept its identity and founded another network, members of
    /// the old network could enter the new network too.
    ///
    /// The order of the steps matters. If the process is killed between two steps, the database shows at the next start
    /// whether the node has left. If so, the change of identity is finished; otherwise, it is undone. At worst, some
    /// files without a record remain on disk.
    func leave(_ identity: Identity, _ directory: DataDirectory, _ database: Database, _ folder: PieceFolder) throws {
        let hasFounded = try certificate == nil || EarlierNetwork.all(in: database).haveFounder(identity.nodeID)
        try LeftNetwork.note(founder, isOwn: certificate == nil, in: database)
        try EarlierNetwork.noteLeaving(in: database)
        try database.set("yes", for: .doubtfulNetworkName)
        let renewal = hasFounded ? IdentityRenewal(old: identity) : nil
        let renewed = try renewal?.fileChanges(in: database.load(), at: SystemClock.wallTime)
        if let renewal { try directory.prepare(successor: IdentityKeys(renewal.new)) }
        let members = try database.load(withHoldings: false).cards.map(\.nodeID).filter { $0 != identity.nodeID }
        let own = NetworkMembership(foundedBy: renewal?.new ?? identity, cardVersion: cardVersion)
        try EarlierCircle([own.founder] + members, leftAt: SystemClock.wallTime).save(in: database)
        let earlier = try LeftNetwork.all(in: database).filter { $0.isOwn == true }.map(\.founder)
        try database.addStep()
        let files = try database.leaveNetwork(founding: own, renewed: renewed ?? [], after: earlier + [identity.nodeID])
        if renewal != nil { try directory.succeed(keepingOldAs: identity.nodeID.short.description) }
        // Members remove the vault of a node that has left, and a new key does not open the one in the store.
        try VaultState.change(in: database) { $0.isKeptElsewhere = renewal == nil && $0.store != nil }
        for file in files { try folder.discard(file) }
    }
}

extension Identity {
    init(_ keys: IdentityKeys) {
        self.init(signingSecret: keys.signingSeed, agreementSecret: keys.agreementSecret)
    }

    /// The identity of the node in a data directory. If a change of identity was interrupted and the database already
    /// belongs to the new identity, this initialiser finishes the change. Otherwise it undoes the interrupted change.
    init(in directory: DataDirectory, _ database: Database) throws {
        let current = Identity(try directory.identity())
        guard let successor = try directory.successor() else {
            self = current
            return
        }
        let next = Identity(successor)
        let hasLeft = try database.membership()?.member == next.nodeID
        if hasLeft, next.nodeID != current.nodeID {
            try directory.succeed(keepingOldAs: current.nodeID.short.description)
        } else {
            try directory.dropSuccessor()
        }
        self = hasLeft ? next : current
    }
}

extension IdentityKeys {
    init(_ identity: Identity) {
        self.init(signingSeed: identity.signingSecret, agreementSecret: identity.agreementSecret)
    }
}

extension Bytes32 {
    static func random() -> Bytes32 {
        var random = SystemRandomNumberGenerator()
        return Bytes32(random.next(), random.next(), random.next(), random.next())
    }
}
