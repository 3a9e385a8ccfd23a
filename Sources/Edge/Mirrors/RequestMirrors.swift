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
        let needs = ReaderNeeds(wish, resource, head)
        links = found?.filter { needs.isMet(by: $0.offer.version) } ?? []
        earlier = wish.isForList || needs.validator == nil ? nil : links.first { needs.continues($0.offer.version) }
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
        client = gate.reader.client
        isBrowser = head.value(of: "user-agent")?.hasPrefix("Mozilla") == true
        takesAny = !isForList && size > .zero && ReaderNeeds(self, resource, head).areNone
        if gate.isLimited { reader = gate.reader.address }
    }
}

/// What a request demands of a mirror.
private struct ReaderNeeds {
    /// Names the version of which the reader has a part.
    let validator: String?
    /// The date of the file that the reader has.
    private let known: Int64?
    /// Set if a mirror's date has to be this one, or must not be later than this one.
    private let (sameDate, latestDate): (Int64??, Int64?)
    private let (isResuming, mayHaveCutFile, isForList, wantsRange, isScript): (Bool, Bool, Bool, Bool, Bool)

    init(_ wish: MirrorWish, _ resource: Resource, _ head: HTTPRequestHead) {
        let (isAffordable, condition) = (
            wish.size * 2 < wish.remaining, head.value(of: "if-match") ?? head.value(of: "if-unmodified-since")
        )
        validator = condition ?? head.value(of: "if-range")
        isResuming = condition != nil || validator != nil && isAffordable
        (mayHaveCutFile, isForList) = (head.mayHaveCutFile(modified: resource.modified), wish.isForList)
        // Such a program would keep the mirror's date, and so copy the file again each time.
        sameDate = head.isSyncing(resource.link) && isAffordable ? .some(resource.modified) : nil
        // A file that keeps a future date would hide the next version.
        let keepsDates = head.traits.contains(.keepsDates) || head.traits.contains(.mayKeepDates) && isAffordable
        latestDate = keepsDates ? resource.foundAt.milliseconds / 1000 : nil
        known = head.value(of: "if-modified-since").flatMap(HTTPDate.second)
        wantsRange = head.has("range")
        isScript = head.has("origin") || head.value(of: "sec-fetch-mode") == "cors" && head.has("sec-fetch-site")
    }

    var areNone: Bool {
        validator == nil && known == nil && sameDate == nil && !mayHaveCutFile && !wantsRange && !isScript
    }

    /// - Parameter version: nil while the mirror is being checked.
    func isMet(by version: MirrorVersion?) -> Bool {
        if continues(version) { return true }
        // Any other mirror would refuse these readers, or let them begin again.
        guard !isResuming else { return false }
        guard let version else { return !mayHaveCutFile }
        if isForList { return version.hasRanges }
        // If the mirror's date were earlier, it would tell the reader to keep an outdated file.
        return sameDate.map { $0 == version.modified } != false && version.modified ?? .min <= latestDate ?? .max
            && version.modified ?? .max >= known ?? .min && (version.hasRanges || !wantsRange)
            && (version.isShared || !isScript)
    }

    /// Whether the reader resumes a download that it has begun from this version at a mirror.
    func continues(_ version: MirrorVersion?) -> Bool {
        guard let validator, let version, version.hasRanges else { return false }
        return validator == version.tag || version.modified != nil && HTTPDate.second(in: validator) == version.modified
    }
}

extension HTTPRequestHead {
    /// Whether the reader wants a page from which to pick a holder.
    public var asksForHolders: Bool { queryValue("mirrorlist") != nil && !isSignedByNode }
}
