internal import Allowance
internal import Catalogue
internal import Primitives
internal import Routing
internal import Serving

struct ClientID: Hashable {
    let number: Int
}

/// A plain browser that requests a file from one node and follows redirects.
struct VirtualClient {
    enum Outcome: Equatable {
        case served(by: NodeID)
        case notFound
        /// 503: the node does not know yet whether the file exists.
        case postponed(Duration)
        /// 410: the file is gone, for this reason.
        case gone(GoneReason)
        /// 503: no node can serve the file now, for this reason. The client can retry later.
        case unavailable(Unavailability)
        /// The node sent bytes that do not belong to the file.
        case spoilt(by: NodeID)
        /// The connection failed or ended early.
        case cutOff(by: NodeID)
        /// The download took longer than the reader would wait.
        case gaveUp
    }

    typealias Waster = (kind: Topology.Waster.Kind, block: UInt64)

    let file: FileID
    let location: NetworkLocation
    let asked: Instant
    /// The client is part of the simulated demand, and is removed when its request has ended.
    var isPassing = false
    /// The node in the client's original link. The client asks this node first.
    var entry = 0
    /// The client's line in bytes a second; nil if it limits nothing.
    var downlink: ByteCount?
    /// Nil for a person. The measures count only people.
    var waster: Waster?
    var mirrorSearch: MirrorSearch?
    /// The latest transfer to the client.
    var transfer: TransferID?
    /// How many pieces the client has received, counted from the first piece of the file.
    var received = 0
    /// A node has begun to send bytes to the client.
    var hasBegun = false
    /// How often the client resumed its download after a broken connection.
    var resumptions = 0
    /// The total time that the client waited because nodes told it to retry later.
    var stayedAway = Duration.zero
    /// The nodes that the client was redirected to. The parameter `via` of the client's URL lists them.
    var tried: [ShortID] = []
    /// The further parameters of that URL. Those of the first redirect say who counts the client.
    var notes = RedirectNotes()
    var sender: ShortID?
    /// The holder at which it has arrived.
    var countedAt: Run?
    /// Whether a firewall lets the client reach only the ports 80 and 443.
    var isFirewalled = false
    /// It has not reached a holder, and has opened the link again.
    var hasComeBack = false
    /// See `RoutingQuery.needsSureHolder`.
    var needsSureHolder = false
    var waitedForCopy = Duration.zero
    /// The client has waited for a look-up of the file.
    var hasWaited = false
    /// The result of the look-up that the client waited for.
    var lookUp = LookUpOutcome.settled
    /// Some of the received bytes do not belong to the file.
    var isSpoilt = false
    var outcome: Outcome?
    /// The nearest holder of the file with enough allowance to serve the client, and the bytes that this holder would
    /// have spent. Nil if no holder had enough allowance.
    var nearestHolderBaseline: NearestHolderBaseline.Payment?

    /// The period of the file's publisher when the client came; nil if the publisher could not be reached.
    var publishersPeriod: Period?
    /// The publisher alone would have begun to serve the client.
    var isServedAlone = false

    /// What each connection of the client costs a node before the response. The readers of a topology use HTTPS.
    var handshake: ByteCount { isPassing ? ByteCount(MessageOverhead.tlsHandshake) : .zero }
    var place: Place? { location.place }
    var isCrawler: Bool { waster?.kind == .crawler }
    var traits: ClientTraits { isCrawler ? .crawls : [] }

    /// Each person has a block of its own.
    func groups(atPublisher: Bool) -> ReaderGroups {
        let block = isCrawler ? location.word : waster?.block ?? location.word
        var groups = ReaderGroups(
            address: block &+ (waster?.kind == .block ? location.word % 256 : 0),
            block: needsSureHolder ? ~block : block,
            isAtPublisher: atPublisher)
        (groups[.crawlers], groups[.file]) = (isCrawler ? 0 : nil, atPublisher ? file.bytes.words.0 : nil)
        return groups
    }
}
