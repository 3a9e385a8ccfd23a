public import Primitives

/// The choice for one client, with all that a node needs to act on it. A `Decision` has the reasons too.
public struct ClientRoute: Equatable, Sendable {
    /// The chosen holder, which may be this node.
    public struct Holder: Equatable, Sendable {
        public let id: NodeID
        public let reach: Reach
        /// In the `NodeTable`.
        let position: Int
    }

    public let choice: Choice
    public internal(set) var holder: Holder?
    /// The holders that the caller should now check over HTTP, even if the client need not wait for the result.
    public internal(set) var holdersToCheck: [NodeID] = []
    /// Nil unless this node could serve a large response itself.
    public internal(set) var wayBack: WayBack?
    /// Whether the client counts as turned away here, even if it is redirected. See `Router.isShortageHidden`.
    public internal(set) var isShortageHidden = false
    /// Whether a holder to which the reader is redirected is to report what becomes of it.
    public internal(set) var isCounted = false
    /// Whether this node is among the candidates.
    public internal(set) var canServeHere = false
    /// Whether no holder's status shows enough allowance, so that the chosen one may refuse the client.
    var isLastResort = false
    /// Whether the reader is first redirected to this node itself, which shows that it follows redirects.
    public internal(set) var callsWitness = false
    /// Whether running downloads make this one much slower than it could be, wherever it goes.
    var areLinesFull = false
    /// Whether the chosen holder has not answered lately, the client would be refused for lack of a suspected one, or the
    /// file may have holders that a posting for a list hides.
    public internal(set) var needsCheck = false
    /// The other candidates, if another node has sent a reader of this node's file here.
    var rivals: [NodeID] = []
}
