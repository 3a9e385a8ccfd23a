public import Catalogue
public import Overlay
public import Primitives
public import Transport

/// The functions of the running node that the public server needs to answer requests.
public protocol EdgeBackend: Sendable {
    /// Answers a member's request. Nil when the node cannot answer now, because it is stopping or its queue is full;
    /// the member then gets a `503`.
    func handle(_ request: Verified<PeerRequest>, from: NodeID) async -> PeerAnswer?

    /// Admits a new node, or says why not. `signedBy` is the new node's own key, which has signed the request. `from`
    /// is the address at which others see the new node, or nil if that is unknown.
    func join(_ body: [UInt8], signedBy: NodeID, from: IPAddress?) async -> (status: Int, body: [UInt8])

    /// If the routing table does not have the file, asks the nodes that know its holders (its trackers). Waits until a
    /// holder can serve the file, or until none can be expected, but at most 3 s. Clients are told that a file does not
    /// exist only if the look-up is complete (`settled`).
    func resolve(_ file: FileID) async -> LookUpOutcome

    /// Makes the node check whether these holders answer over HTTP. Called when a client that wants `size` bytes is
    /// about to be redirected to one of the holders, or has come back from one. Returns at once.
    func redirecting(to holders: [NodeID], _ size: ByteCount)

    /// Has the piece with this byte of a filling copy fetched first. Returns at once.
    func readerWaits(at offset: Int64, of file: FileID)

    /// The piece hashes of a file, if this node has them.
    func manifest(of file: FileID) async -> Manifest?

    /// Saves a member's report about a file, so that the operator can read it. Returns false if the member has sent too
    /// many reports today.
    func keep(_ report: FileReport, by member: NodeID) async -> Bool
}

extension EdgeBackend {
    public func redirecting(to holders: [NodeID], _ size: ByteCount) {}
}

/// Answers the requests about indexes.
public protocol IndexBackend: Sendable {
    /// - Parameter kind: `index` or `vault`.
    func answer(_ kind: PeerRequestKind, _ body: [UInt8], from member: NodeID) async throws(HTTPError) -> [UInt8]
    /// Whether this node holds the vault, or knows who should. Its owner is answered even if the network has moved without it.
    func knowsOfVault(of node: NodeID) -> Bool
}

/// Takes the requests of strangers to be admitted.
public protocol ApplicationBackend: Sendable {
    /// - Parameter origin: the sender's address, and the block that one organisation usually has around it.
    /// - Returns: also whether the operator has accepted the sender, which then gets an answer even if strangers get none.
    func answer(_ body: [UInt8], signedBy: NodeID, from origin: (address: IPAddress, site: AddressRange)?)
        async throws(HTTPError) -> (answer: ApplicationAnswer, isAccepted: Bool)
}

/// Answers the requests about networks that move.
public protocol MoveBackend: Sendable {
    /// Whether members are changing networks just now, so that a file without a holder will probably have one in a moment.
    var isSettling: Bool { get }

    func answer(_ question: MoveQuestion, from signer: NodeID) throws(HTTPError) -> MoveAnswer
    func take(_ arrivals: Arrivals, from sender: NodeID) async throws(HTTPError)
}

/// Tries the URLs of members that ask for it.
public protocol LinkCheckBackend: Sendable {
    func perform(_ check: LinkCheck, for member: NodeID) async throws(HTTPError) -> LinkCheck.Answer
    func perform(_ check: SiteCheck, for member: NodeID) async throws(HTTPError) -> SiteCheck.Answer
}

/// Audits the supporters and mirrors of members that ask for it.
public protocol WholeAuditBackend: Sendable {
    /// Begins the audit unless it has been asked for already.
    func progress(of audit: WholeAudit, for member: NodeID) -> WholeAudit.Answer
}
