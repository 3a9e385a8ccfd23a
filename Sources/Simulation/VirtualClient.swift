internal import Allowance
internal import Catalogue
internal import Primitives
internal import Routing
internal import Serving

struct ClientID: Hashable {
    let number: Int
}

/// A reader who opens a link to a file at one node, and follows redirects as far as its program can.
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
        /// The node sent a redirect that the client's program cannot follow.
        case misled(by: NodeID)
        /// The download took longer than the reader would wait.
        case gaveUp
    }

    struct Redirect {
        let node: Int
        let isSecure: Bool
        /// See `Verdict.Target.trial`.
        let isTrial: Bool
        let at: Instant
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
    var traits: ClientTraits = []
    /// Whether its link has `https`.
    var hasSecureLink = false
    /// The last one that it has got; nil while it is at its link.
    var redirect: Redirect?
    /// Whether it asks for the file in `rangeCount` ranges, and opens the link for each.
    var asksInRanges = false
    /// Whether more ranges follow the one that is being sent.
    var wantsMore = false
    var mirrorSearch: MirrorSearch?
    /// The latest transfer since the client has opened its link.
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
    /// Whether it opens its link again if a node is down or its port is closed.
    var retries = false
    /// The node that it has not reached, before it has opened the link again.
    var missed: Int?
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

    private static let rangeCount = 4

    var isSecure: Bool { redirect?.isSecure ?? hasSecureLink }
    /// What each connection of the client costs a node before the response.
    var handshake: ByteCount { isSecure ? handshakeIfSecure : .zero }
    var handshakeIfSecure = ByteCount(MessageOverhead.tlsHandshake)
    var place: Place? { location.place }
    var isCrawler: Bool { traits.contains(.crawls) }
    var isRange: Bool { asksInRanges || received > 0 }
    /// Of the programs that may lose their range in a redirect, every other one does.
    var forgetsRange: Bool { traits.contains(.losesRange) && isRange && location.word.isMultiple(of: 2) }

    /// Those that it asks for now.
    func pieces(of length: ByteCount) -> Range<Int> {
        let count = PieceGeometry(length: length).count
        return (min(received, count)..<count).prefix(asksInRanges ? (count - 1) / Self.rangeCount + 1 : count)
    }

    func bytes(of length: ByteCount) -> Range<Int64> { PieceGeometry(length: length).bytes(of: pieces(of: length)) }

    /// No program follows a redirect from `https` to `http`.
    func follows(toHTTPS: Bool) -> Bool {
        !traits.contains(.followsNoRedirect) && (toHTTPS == isSecure || toHTTPS && !traits.contains(.keepsScheme))
    }

    /// Begins again at its link.
    mutating func reopen() {
        (tried, redirect, transfer, hasWaited, waitedForCopy) = ([], nil, nil, false, .zero)
    }

    /// Makes it one of a topology's readers. What it can do follows from its location alone, and so has no influence on the requests.
    /// - Parameter node: where its link leads.
    mutating func join(_ demand: Topology.Demand, at node: Topology.Node) {
        var chance = SeededGenerator(seed: ~location.word)
        (isPassing, downlink, retries) = (true, demand.downlink(at: location), demand.retries)
        isFirewalled = chance.unit() < demand.firewalled && node.hasStandardPort
        hasSecureLink = node.schemes.isSecure(preferring: chance.unit() < demand.secure)
        guard waster == nil else { return traits = waster?.kind == .crawler ? .crawls : [] }
        asksInRanges = chance.unit() < demand.ranged
        var left = chance.unit()
        for program in demand.programs where left >= 0 {
            left -= program.part
            if left < 0 { traits = program.traits }
        }
    }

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
