import NIOCore
import Overlay
import Primitives
import Routing

// Keeps a resumed download from ending with a spoilt file. See Sources/Decisions/0076-Resumed-downloads.md.
extension Connection {
    /// Whether a redirect to another holder could spoil the reader's file.
    func keepsWgetHere(_ request: FileRequest) -> Bool {
        head.mayForgetRange || head.mayHaveCutFile(modified: request.resource.modified)
    }

    /// The date that the request's conditions are compared with. A mirror's date shows that wget has the whole file from there.
    func dateForConditions(on resource: Resource) -> Int64? {
        guard head.mayHaveCutFile(modified: resource.modified), let known = head.date(in: "if-modified-since"),
            current.mirrors?.links.contains(where: { $0.offer.version?.modified == known }) == true
        else { return resource.modified }
        return known
    }

    /// An older node would answer 304, and wget would take its cut file for complete.
    /// - Returns: whether the request has been answered.
    func refuseToSendCutFileOn(_ request: FileRequest) -> Bool {
        guard head.mayHaveCutFile(modified: request.resource.modified) else { return false }
        refuseMove()
        return true
    }

    /// Call this before any redirect. It sends a resuming wget back to this node, which then sees whether the range survives.
    /// - Returns: whether the request has been answered.
    func tryRedirectOnWget() -> Bool {
        guard head.mayForgetRange else { return false }
        let target = (mayBeOldLink ? services.url() + head.pathText : "") + "?"
        respond(bare: .found, contentLength: 0) {
            $0.writeStaticString("Location: ")
            $0.write(url: (target + (head.queryText.map { $0 + "&" } ?? "") + "rest").utf8)
            $0.writeStaticString("\r\nCache-Control: no-store\r\n")
        }
        return true
    }

    /// - Returns: whether the request has been answered.
    func refuseForgottenRange() -> Bool {
        guard head.hasForgottenRange else { return false }
        refuseMove()
        return true
    }

    private func refuseMove() {
        refuseResuming("The download has to move to another server; use wget --continue, without --timestamping")
    }

    /// wget shows only the status line of an error.
    private func refuseResuming(_ reason: StaticString) {
        // An unread body must not be taken for the next request.
        head.keepsAlive = head.keepsAlive && head.contentLength == 0
        respond(.conflict, phrase: reason, text: "\(reason).") { $0.write(field: "Access-Control-Allow-Origin: ", "*") }
    }

    /// An existing site drops the query of a request that it hands over.
    private var mayBeOldLink: Bool {
        guard mayBeProxy, let first = try? head.segments().first else { return false }
        return services.paths?.hasPaths(below: first) == true && !isOfMember(first)
    }

    /// Refuses the rest of a file to a reader who has the beginning of an earlier one at the same path.
    /// - Returns: whether the request has been answered.
    func refuseOtherVersion(of request: FileRequest) -> Bool {
        guard let download = pathDownload(of: request) else { return false }
        return refuseOtherVersion(than: request.version, in: download, isWhole: request.isForWholeFile)
    }

    /// The same for the file that a stable name leads to. Each such request is redirected.
    func refuseOtherVersion(atStableNameOf file: RoutingFile) -> Bool {
        guard head.isRememberedUnseen else {
            shared.begunDownloads.forget(currentDownload)
            return false
        }
        let isWhole = head.value(of: "range").map { $0 == "bytes=0-" } ?? true
        return refuseOtherVersion(than: .init(tag: file.id, length: file.length), in: currentDownload, isWhole: isWhole)
    }

    private func refuseOtherVersion(
        than version: BegunDownloads.Version, in download: BegunDownloads.Download, isWhole: Bool
    ) -> Bool {
        let now = services.now()
        // A reader who has all of the earlier version may be following a file that grows.
        if let start = head.startInAnyVersion, let begun = shared.begunDownloads.version(of: download, at: now),
            start < begun.length.bytes, !begun.hasSameBytes(as: version)
        {
            refuseResuming("The file has changed since your download began; download it from the start")
            return true
        }
        if isWhole, head.isRememberedUnseen { shared.begunDownloads.begin(download, of: version, at: now) }
        return false
    }

    /// Call this when a response with bytes of a file begins.
    func noteBeginning(of request: FileRequest) {
        guard request.isForWholeFile, let download = pathDownload(of: request) else { return }
        shared.begunDownloads.begin(download, of: request.version, at: services.now())
    }

    /// Call this before a redirect. The download may end elsewhere, and the reader's next range then belongs to none.
    func loseSight(of request: FileRequest) {
        if request.link.isAtPath, !head.isRememberedUnseen { shared.begunDownloads.forget(currentDownload) }
    }

    /// Call this when a response with bytes of a file has ended.
    func noteVersion(of request: FileRequest, isComplete: Bool) {
        guard let download = pathDownload(of: request) else { return }
        if !isComplete {
            shared.begunDownloads.breakOff(download, of: request.version, at: services.now())
        } else if request.reachesEnd, !head.isRememberedUnseen {
            shared.begunDownloads.end(download, of: request.version)
        }
    }

    /// Nil for a link with an ID, whose bytes never change.
    private func pathDownload(of request: FileRequest) -> BegunDownloads.Download? {
        request.link.isAtPath && request.signer == nil && head.method == .get ? currentDownload : nil
    }

    private var currentDownload: BegunDownloads.Download {
        BegunDownloads.Download(of: decodedPath, query: head.queryOfLink, by: currentReader.identity)
    }
}

extension FileRequest {
    fileprivate var version: BegunDownloads.Version {
        .init(tag: resource.tag, length: file.length, lastWrite: resource.path?.lastWrite)
    }

    fileprivate var isForWholeFile: Bool { range == .whole || isOpenEnded && bytes.lowerBound == 0 }
    fileprivate var reachesEnd: Bool { isForWholeFile || bytes.upperBound == file.length.bytes }
}

extension HTTPRequestHead {
    /// Whether the download counts as unfinished although this node does not see it break off: that may happen at another holder,
    /// or behind a proxy. After `HEAD`, wget takes its file from wherever it was sent, without asking here again.
    fileprivate var isRememberedUnseen: Bool { method == .get && asksForRangesToResume }

    /// The first byte that is wanted, if the request is for a later part and does not say of which version.
    fileprivate var startInAnyVersion: Int64? {
        guard let range = value(of: "range"), range.hasPrefix("bytes="),
            let start = Int64(range.dropFirst("bytes=".count).prefix { $0 != "-" }), start > 0
        else { return nil }
        return has("if-range") || has("if-match") || has("if-unmodified-since") ? nil : start
    }
}
