import Allowance
public import Primitives
public import Routing
public import Serving
import Transport

extension PublicServer {
    /// What a reader at this address would get for the file's link. Nothing is booked.
    ///
    /// The result may be wrong for a reader whose proxy is missing from `trustedProxies`, because the server counts such downloads
    /// under the proxy's address.
    /// - Parameter path: the reader's path below its account, if it does not come with the file's link.
    public func explain(
        _ id: FileID, at path: String? = nil, to client: IPAddress, isSecure: Bool = false,
        port: RoutingQuery.LinkPort = .ofOwnURL,
        mirrors: [MirrorLink] = []
    ) -> Explanation {
        let (services, head) = (shared.services, HTTPRequestHead())
        guard let file = services.routing.file(id) else { return Explanation(services.routing.absence(of: id)) }
        var link = RequestedLink(id, name: Array(file.name.utf8))
        if let path, let name = path.split(separator: "/").last, name != path || PathFile.isBound(path) {
            link = RequestedLink(id, name: Array(name.utf8), from: .path(PathFile(.posted(id), modified: 0)))
        }
        let resource = Resource(file, at: link, head, shared)
        if let reason = resource.refusal { return Explanation(reason) }
        let reader = services.readers.reader(of: head, client, from: client, shared.settings.trustedProxies)
        let arrival = Arrival(place: services.place(client), isSecure: isSecure, port: port, mirrors: mirrors)
        return ReaderGate(reader: reader, shared: shared).explain(resource, head, arrival)
    }
}

extension ReaderGate {
    /// The verdict on a download of the whole file, without its effects.
    func explain(_ resource: Resource, _ head: HTTPRequestHead, _ arrival: Arrival) -> Explanation {
        let (services, download) = (shared.services, FileRequest(for: resource, from: reader.client))
        var (gate, request) = (self, ReaderRequest(download, head, by: reader, arrival, shared))
        (request.isDownload, request.query.hasWaited) = (false, false)
        request.obstacle = services.downloads?.obstacle(to: ReaderDownload(download, head, isLaterPart: false))
        var verdict =
            isBlocked(head, by: resource.file.publisher)
            ? .refuse(.blocked) : gate.verdict(on: &request, reserving: download.bytesToReserve)
        // The server meets these obstacles only when it reserves the bytes.
        let shortage = canPay(for: download) ? nil : services.allowance.shortage
        if verdict == .serve, let obstacle = limit(on: download.bytesToReserve, of: resource.file) ?? shortage {
            (request.obstacle, request.hasFailed) = (obstacle, true)
            verdict = gate.verdict(on: &request, reserving: nil)
        }
        let decision = services.routing.explain(request.query, at: services.now())
        return Explanation(verdict, decision, request) { obstacle in
            gate.refusal(for: obstacle, to: request) { $0.hasMirrors = !arrival.mirrors.isEmpty }
        }
    }

    /// Whether the allowance covers the response with its packets, for a usual head and a usual connection.
    private func canPay(for download: FileRequest) -> Bool {
        let (services, cost) = (shared.services, shared.settings.countsPacketOverhead ? PacketOverhead.usual : .payload)
        return services.allowance.canReserve(
            ByteCount(cost.ahead(700) + ResponseBudget.holding(Int64(download.bytes.count), cost)), for: .serving,
            leaving: services.routing.withheld(from: download.file, isCopy: false))
    }
}
