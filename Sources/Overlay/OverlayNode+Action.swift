public import Allowance
public import Catalogue
public import Membership
public import Primitives
public import Routing

extension OverlayNode {
    /// Something for the runtime to do. The runtime performs the actions in order; only those in `persist(_:then:)`
    /// wait for the disk.
    public enum Action: Equatable, Sendable {
        /// Store the records in one transaction. Once the transaction is durable, perform the actions.
        indirect case persist([StoredChange], then: [Action])

        /// Encrypt the envelope and send it as a datagram, which may be lost.
        case send(Envelope, to: NodeID)
        /// Send the request over HTTP. The event `.answered` or `.failed` follows.
        case call(CallID, PeerRequest, to: NodeID)
        /// Send the answer `withPieceHashes` from the disk.
        case answer(IncomingRequestID, PeerAnswer)
        /// Ask the member to prove that the URL on its card is its own. The event `.proved` or
        /// `.provedWithoutVersion` always follows.
        case prove(NodeID)
        /// Send the member a request that only outdated versions do not know. The event `.askedVersion` always follows.
        case askVersion(NodeID)
        /// Sign the statement with this node's key. The event `.signed` follows.
        case sign(UnsignedStatement)
        /// From now on, use the keys and addresses of this card for datagrams and requests to and from this member.
        case learn(Verified<ContactCard>)
        /// From now on, refuse the requests and datagrams of these nodes, and of no others.
        case ban([BannedNode])

        /// Reserve disk space for the file. The event `.prepared` or `.noRoom` follows.
        case prepare(Manifest)
        /// Like `prepare`, with the manifest that is stored already.
        case reopen(FileID)
        /// Read the next page of lists. The event `.holderLists` always follows.
        case readHolderLists(after: FileID?)
        /// Get pieces from a holder, verify and store them. The event `.fetchEnded` follows.
        case fetch(PieceFetchID, FileID, pieces: Range<Int>, from: NodeID)
        /// Compute the SHA-256 of the whole file. The event `.completed` or `.damaged` follows.
        case complete(FileID)
        /// Remove the file's bytes.
        case discard(FileID)
        /// Make the Merkle proof of a block from this node's copy. The event `.blockProved` follows.
        case proveBlock(Int, of: FileID)
        /// Download the block from the holder, and verify it. The event `.audited` follows.
        case audit(AuditRequest)
        /// Download these bytes, note when they arrive, and discard them. The event `.line(.sampled)` always follows.
        case sample(SampleRequest)

        /// These totals are recorded on disk as spent, so the public server may now send that many bytes.
        case extend(ClassTotals)
        /// The period of the allowance is over. Nothing more is sent before the next period begins.
        case endPeriod
        /// A new period of the allowance begins, with nothing spent.
        case beginPeriod(AllowanceLimits, ClassTotals)
        /// The operator has changed this node's share within a period.
        case changeLimits(AllowanceLimits)

        /// A change to the public server's routing table.
        case route(RoutingChange)
        /// The result of the look-up that began with the event `.file(.wanted)`: a client had asked for a file that
        /// this node did not know.
        case resolved(FileID, LookUpOutcome)
        /// This node has left the network. Usually, the other members know this, and the node's files have other
        /// holders. If telling the members or copying the files takes too long, the node leaves anyway.
        case left
        /// What the event `.command` has changed is durable.
        case commandEnded(IncomingRequestID, isCarriedOut: Bool)
        /// A message for the log.
        case notice(Notice)
    }
}

/// A message for the operator.
public enum Notice: Equatable, Sendable {
    case memberJoined(NodeID, name: String)
    case memberReturned(NodeID, name: String)
    case memberDied(NodeID, name: String)
    case memberLeft(NodeID, name: String)
    case memberBanned(NodeID, name: String)
    /// A member made a false statement about a file. Reported the first time, and whenever the number of its false
    /// statements has doubled.
    case memberLied(NodeID, name: String, Misbehaviour, FileID, times: Int)
    /// Several nodes that this member has invited sent wrong bytes, so it and all its invitees are excluded.
    case memberInvitedLiars(NodeID, name: String)
    /// A publisher has reached its quota on this disk (the given number of bytes), so its further files were declined.
    /// Reported again only after another of its files was accepted.
    case shareTaken(NodeID, name: String, ByteCount)
    /// A file of a restored backup is deleted, because this node has withdrawn that posting since.
    case endedSinceBackup(FileID, name: String, isSetAside: Bool)
}
