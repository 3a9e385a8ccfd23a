import Overlay
import Primitives
import Routing
import Serving
import Transport

/// The mirrors that suit one request.
final class RequestMirrors {
    let wish: MirrorWish
    private(set) var links: [MirrorLink]
    /// Whether the file has any, even if none can serve now.
    let exist: Bool
    /// The one at which the reader has begun the download that it resumes.
    let earlier: MirrorLink?

    init(_ found: [MirrorLink]?, for wish: MirrorWish, _ resource: Resource, _ head: HTTPRequestHead) {
        (self.wish, exist) = (wish, found != nil)
        links = found?.filter { wish.suits($0, resource, head) } ?? []
        earlier = wish.isForList ? nil : links.first { $0.offer.version.map(head.continues) == true }
    }

    /// Call this if the mirror has not confirmed that it has the file.
    func doubt(_ link: MirrorLink) {
        if let index = links.firstIndex(where: { $0.offer.id == link.offer.id }) {
            links[index].forRouter.isChecked = false
        }
    }

    /// The date that the request's conditions are compared with. A mirror's date shows that the reader has the whole file from there.
    func date(forConditionsOf head: HTTPRequestHead, on resource: Resource) -> Int64? {
        guard head.mayHaveCutFile(modified: resource.modified), let known = head.date(in: "if-modified-since"),
            links.contains(where: { $0.offer.version?.modified == known })
        else { return resource.modified }
        return known
    }
}

extension [MirrorLink] {
    subscript(id: NodeID) -> MirrorLink? { first { $0.offer.id == id } }
}

extension MirrorWish {
    /// Nil if no mirror may answer.
    init?(for resource: Resource, at path: [UInt8], _ head: HTTPRequestHead, isSecure: Bool, _ gate: ReaderGate) {
        guard resource.signer == nil, resource.refusal == nil, !gate.reader.isCrawler else { return nil }
        self.init(for: resource.file)
        name = String(decoding: resource.link.name, as: UTF8.self)
        let kind =
            head.asksForHolders ? .mirrorList : resource.path?.format.map(FileResourceKind.format) ?? resource.kind
        switch kind {
        case .manifest, .webSeed, .format(.sha256): return nil
        case .mirrorList, .format:
            guard resource.path == nil || resource.path?.format != nil || head.asksForHolders else { return nil }
            (isForList, size) = (true, resource.file.length)
        case .bytes:
            let request = FileRequest(head, for: resource, from: gate.reader.client, isResolved: true)
            guard !resource.isBoundToPath, !request.isLinkCheck, request.range != .unsatisfiable,
                head.precondition(for: resource.tag, modified: resource.modified) != .notModified
            else { return nil }
            // A mirror has other validators, and so answers a conditional range with the whole file.
            let isExact = !head.has("if-range") && request.ranges == nil
            if head.queryValue("why") == nil {
                size = isExact ? ByteCount(request.bytes.count) : resource.file.length
            }
        }
        if head.method != .get { size = .zero }
        if let file = resource.path {
            let bytes = path.dropLast(file.format.map { $0.rawValue.utf8.count + 1 } ?? 0)
            self.path = (String(decoding: bytes, as: UTF8.self), file.modified)
        }
        let services = gate.shared.services
        remaining = services.allowance.remaining - services.routing.withheld(from: resource.file, isCopy: false)
        self.isSecure = isSecure && !isForList
        // Browsers obey the redirect's `Referrer-Policy`.
        hasReferrer = head.has("referer") && !head.has("accept-language")
        (client, key) = (gate.reader.client, head.value(of: "potluck-mirror"))
        isBrowser = head.value(of: "user-agent")?.hasPrefix("Mozilla") == true
        if gate.isLimited { reader = gate.reader.address }
    }

    fileprivate func suits(_ link: MirrorLink, _ resource: Resource, _ head: HTTPRequestHead) -> Bool {
        if link.offer.version.map(head.continues) == true { return true }
        // Any other mirror would refuse these readers, or let them begin again.
        let isAffordable = size * 2 < remaining
        guard !head.has("if-match"), !head.has("if-unmodified-since"), !head.has("if-range") || !isAffordable else {
            return false
        }
        guard let version = link.offer.version else { return !head.mayHaveCutFile(modified: resource.modified) }
        if isForList { return version.hasRanges }
        // Such a program would keep the mirror's date, and so copy the file again each time.
        if head.isSyncing(resource.link), version.modified != resource.modified, isAffordable {
            return false
        }
        // A file that keeps a future date would hide the next version.
        let isAhead = version.modified ?? .min > resource.foundAt.milliseconds / 1000
        if isAhead, head.traits.contains(.keepsDates) || head.traits.contains(.mayKeepDates) && isAffordable {
            return false
        }
        // If the mirror's date were earlier, it would tell the reader to keep an outdated file.
        if let known = head.value(of: "if-modified-since").flatMap(HTTPDate.second), version.modified ?? .max < known {
            return false
        }
        let isScript = head.has("origin") || head.value(of: "sec-fetch-mode") == "cors" && head.has("sec-fetch-site")
        return (version.hasRanges || !head.has("range")) && (version.isShared || !isScript)
    }
}

extension HTTPRequestHead {
    /// Whether the reader wants a page from which to pick a holder.
    public var asksForHolders: Bool { queryValue("mirrorlist") != nil && !isSignedByNode }

    /// Whether the reader resumes a download that it has begun from this version at a mirror.
    fileprivate func continues(_ version: MirrorVersion) -> Bool {
        guard version.hasRanges,
            let validator = value(of: "if-match") ?? value(of: "if-unmodified-since") ?? value(of: "if-range")
        else {
            return false
        }
        return validator == version.tag || version.modified != nil && HTTPDate.second(in: validator) == version.modified
    }
}
