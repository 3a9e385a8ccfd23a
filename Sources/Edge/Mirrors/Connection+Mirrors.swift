import Allowance
import Catalogue
import NIOCore
import Overlay
import Primitives
import Routing
import Transport

/// The mirrors that suit the current request.
final class RequestMirrors {
    let wish: MirrorWish
    fileprivate(set) var links: [MirrorLink]
    /// Whether the file has any, even if none can serve now.
    let exist: Bool

    fileprivate init(_ links: [MirrorLink]?, for wish: MirrorWish) {
        (self.links, exist, self.wish) = (links ?? [], links != nil, wish)
    }

    subscript(id: NodeID) -> MirrorLink? { links.first { $0.offer.id == id } }
}

// Finds the mirrors of a file before the router is asked, and sends readers there.
extension Connection {
    func mayHaveMirrors(_ resource: Resource) -> Bool {
        services.mirrors?.mayHave(resource.file) { resource.link.isAtPath ? decodedPath : nil } == true
    }

    /// Returns whether the request has to wait for that. It is then answered anew.
    func findMirrors(of resource: Resource, outcome: LookUpOutcome?) -> Bool {
        guard current.mirrors == nil, mayHaveMirrors(resource), let backend = services.mirrors,
            let wish = wish(for: resource)
        else { return false }
        ask {
            await backend.links(for: wish)
        } then: { connection, links in
            let suited = links?.filter { connection.suits($0, wish, resource) }
            connection.current.mirrors = RequestMirrors(suited, for: wish)
            guard !wish.isForList,
                let earlier = suited?.first(where: { $0.offer.version.map(connection.head.continues) == true })
            else {
                return connection.answerFile(resource.link, outcome: outcome)
            }
            connection.redirect(
                FileRequest(connection.head, for: resource, from: connection.client, isResolved: true), to: earlier,
                for: wish)
        }
        return true
    }

    /// A mirror sends no reader back, so it is asked first. If it fails, another holder is chosen.
    func redirect(_ request: FileRequest, to link: MirrorLink, for wish: MirrorWish) {
        ask { [backend = services.mirrors] in
            await backend?.admit(wish, to: link) == true
        } then: { connection, isAdmitted in
            guard !isAdmitted else { return connection.send(request, to: link) }
            if let index = connection.current.mirrors?.links.firstIndex(where: { $0.offer.id == link.offer.id }) {
                connection.current.mirrors?.links[index].forRouter.isChecked = false
            }
            connection.serveReader(request)
        }
    }

    private func send(_ request: FileRequest, to link: MirrorLink) {
        if head.method == .get, request.file.publisher == services.own {
            count(.redirected(ByteCount(request.likelySize)), length: request.file.length)
            services.downloads?.count(
                ReaderDownload(request, head, isLaterPart: false), sent: request.likelySize, byMirror: link.offer.id)
        }
        respond(.found, text: String("\(Redirect.body)".dropLast())) {
            $0.write(field: "Location: ", link.url.utf8)
            $0.write(field: "Cache-Control: ", "no-store")
            // Web space often refuses links from other sites.
            $0.write(field: "Referrer-Policy: ", "no-referrer")
            $0.write(field: "Access-Control-Allow-Origin: ", "*")
            $0.writeEntityTag(request.resource.tag)
        }
    }

    /// Nil if no mirror may answer.
    private func wish(for resource: Resource) -> MirrorWish? {
        guard resource.signer == nil, resource.refusal == nil, !currentReader.isCrawler else { return nil }
        var wish = MirrorWish(for: resource.file)
        wish.name = String(decoding: resource.link.name, as: UTF8.self)
        let kind = resource.path?.format.map(FileResourceKind.format) ?? resource.kind
        switch kind {
        case .manifest, .webSeed, .format(.sha256): return nil
        case .mirrorList, .format:
            guard resource.path == nil || resource.path?.format != nil else { return nil }
            (wish.isForList, wish.size) = (true, resource.file.length)
        case .bytes:
            let request = FileRequest(head, for: resource, from: client, isResolved: true)
            guard !resource.isBoundToPath, !request.isLinkCheck, request.range != .unsatisfiable,
                head.precondition(for: resource.tag(for: head), modified: resource.modified) != .notModified
            else { return nil }
            // A mirror has other validators, and so answers a conditional range with the whole file.
            let isExact = !head.has("if-range") && request.ranges == nil
            if head.queryValue("why") == nil {
                wish.size = isExact ? ByteCount(request.bytes.count) : resource.file.length
            }
        }
        if head.method != .get { wish.size = .zero }
        if let path = resource.path {
            let bytes = decodedPath.dropLast(path.format.map { $0.rawValue.utf8.count + 1 } ?? 0)
            wish.path = (String(decoding: bytes, as: UTF8.self), path.modified)
        }
        wish.remaining = services.allowance.remaining - services.routing.withheld(from: resource.file, isCopy: false)
        wish.isSecure = isSecure && !wish.isForList
        // Browsers obey the redirect's `Referrer-Policy`.
        wish.hasReferrer = head.has("referer") && !head.has("accept-language")
        if isLimited { wish.reader = currentReader.address }
        return wish
    }

    private func suits(_ link: MirrorLink, _ wish: MirrorWish, _ resource: Resource) -> Bool {
        if link.offer.version.map(head.continues) == true { return true }
        // Any other mirror would refuse these readers, or let them begin again.
        let isAffordable = wish.size * 2 < wish.remaining
        guard !head.has("if-match"), !head.has("if-unmodified-since"), !head.has("if-range") || !isAffordable else {
            return false
        }
        guard let version = link.offer.version else { return true }
        if wish.isForList { return version.hasRanges }
        // rclone would keep the mirror's date, and so copy the file again each time.
        if head.isSyncing(resource.link), version.modified != resource.modified, isAffordable {
            return false
        }
        // A file that keeps a future date would hide the next version.
        let isAhead = version.modified ?? .min > services.wallTime().milliseconds / 1000
        if isAhead, head.keepsDates || head.mayKeepDates && isAffordable { return false }
        // If the mirror's date were earlier, it would tell the reader to keep an outdated file.
        if let known = head.value(of: "if-modified-since").flatMap(HTTPDate.second), version.modified ?? .max < known {
            return false
        }
        let isScript = head.has("origin") || head.value(of: "sec-fetch-mode") == "cors" && head.has("sec-fetch-site")
        return (version.hasRanges || !head.has("range")) && (version.isShared || !isScript)
    }
}

extension HTTPRequestHead {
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
