import Catalogue
import Primitives
import Routing
import Serving
import Transport

/// What a request alone does not show of how its reader has come.
struct Arrival {
    var place: Place?
    var isSecure: Bool
    var port: RoutingQuery.LinkPort
    /// See `RoutingQuery.carried`.
    var carried = ByteCount.zero
    var mirrors: [MirrorLink] = []
    var waitedForCopy = Duration.zero
}

extension RoutingQuery {
    init(
        _ request: FileRequest, _ head: HTTPRequestHead, _ arrival: Arrival, _ shared: SharedServerState
    ) {
        var tried = head.tried(for: request.file.id, shared)
        if tried.isEmpty, head.queryValue("direct") != nil { tried = [shared.services.own.short] }
        self.init(
            file: request.file.id, bytes: request.bytes, client: arrival.place, family: AddressFamilies(request.client),
            isSecure: arrival.isSecure, tried: tried, ownRemaining: shared.services.allowance.remaining,
            network: request.client.network)
        (port, carried, mirrors) = (arrival.port, arrival.carried, arrival.mirrors.map(\.forRouter))
        (isCrawler, keepsScheme) = (head.traits.contains(.crawls), head.traits.contains(.keepsScheme))
        isPlayer = head.only("sec-fetch-dest").map { head.matches($0, "video") || head.matches($0, "audio") } ?? false
        losesConnection = head.losesConnection(forFileCalled: request.link.name)
        // Safari and Apple's players begin with these two bytes.
        wantsAllParts = request.bytes == 0..<2
        isInCrowd = request.resource.path?.isInCrowd == true
        guard !tried.isEmpty else { return }
        let back = head.queryValue("back").flatMap { WayBack(head.text($0)) }
        // A player uses the address again when it seeks, and fails if it is then sent elsewhere.
        if request.bytes.lowerBound == 0 { wayBack = back }
        guard tried.count == 1, head.queryValue("via") != nil else { return }
        sender = Sender(head.node(in: "from") ?? back?.node, canServe: head.queryValue("full") == nil)
    }
}

extension ReaderRequest {
    init(
        _ request: FileRequest, _ head: HTTPRequestHead, by reader: Reader, _ arrival: Arrival,
        _ shared: SharedServerState
    ) {
        let resource = request.resource
        self.init(
            RoutingQuery(request, head, arrival, shared), for: resource.file, by: reader.identity, head.traits)
        (binding, isAtPath, waitedForCopy) = (resource.binding, resource.link.isAtPath, arrival.waitedForCopy)
        (isPrivate, query.hasWaited) = (resource.file.id.isPrivate, request.isResolved)
        isDownload = head.method == .get && !request.isLinkCheck
        isDescription = head.method == .head && head.isSyncing(resource.link)
        (isRange, mayLoseRange) = (request.range != .whole, head.mayLoseRange)
        untilBudget = resource.budgetRenewal(shared).map { max(.seconds(1), $0 - shared.services.wallTime()) }
        let copy = FirstCopy(request, head, hasMirror: !arrival.mirrors.isEmpty, waited: waitedForCopy, shared)
        firstCopy = copy?.prospect(with: query.ownRemaining) ?? .none
    }
}

extension FirstCopy {
    init?(
        _ request: FileRequest, _ head: HTTPRequestHead, hasMirror: Bool, waited: Duration, _ shared: SharedServerState
    ) {
        let resource = request.resource
        guard resource.file.publisher == shared.services.own, head.method == .get, resource.signer == nil, !hasMirror,
            !resource.file.id.isPrivate, !head.traits.contains(.crawls), let support = shared.services.support,
            case let allowance = shared.services.allowance
        else { return nil }
        self.init(
            of: resource.file, size: ByteCount(request.bytes.count), waited: waited, usage: { allowance.usage },
            prospect: { support.prospect(ofCopying: resource.file) })
    }
}

extension IPAddress {
    /// The prefix that routing uses to tell networks apart.
    var network: UInt64 {
        switch sitePrefix.first {
        case .v4(let word): UInt64(word)
        case .v6(let high, _): high
        }
    }
}
