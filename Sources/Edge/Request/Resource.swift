import NIOCore
import Primitives
import Routing
import Serving
import Transport

/// A file as one request has reached it: by which link, at whose cost, within which budget, and with which validators. It is found
/// once, and all further steps read it.
final class Resource: Sendable {
    /// The `ETag` and the date of a path.
    struct Version: Equatable {
        let tag: FileID
        let modified: Int64
    }

    let file: RoutingFile
    let link: RequestedLink
    let kind: FileResourceKind
    /// The member that signed the request in order to copy the file; nil if the client is a reader.
    let signer: NodeID?
    /// The parameters `by`, `since` and `is` of the link, or of the link that a path or a stable name stands for.
    let account: String?
    let since: Int64?
    let version: Version?
    /// See `PathFile.mark`.
    let pathMark: UInt64?
    /// See `PathFile.fields`. At a link, they are those that a redirect has brought along.
    let fields: [String: String]
    /// The `Cache-Control` of the site whose link has led here.
    private let siteCaching: String?
    /// Why the link's claim permits no readers now.
    let refusal: GoneReason?
    /// Nil if no file has a budget.
    let budget: FileID?
    let foundAt: WallTime
    private let expires: WallTime?

    init(
        _ file: RoutingFile, at link: RequestedLink, for signer: NodeID? = nil, _ head: HTTPRequestHead,
        _ shared: SharedServerState
    ) {
        (self.file, self.link, self.signer, foundAt) = (file, link, signer, shared.services.wallTime())
        // The name in a member's link can differ from the name known here, so a suffix such as `.manifest` means nothing there.
        kind = signer == nil ? FileResourceKind(name: link.name, of: file) : .bytes
        var isPermitted = false
        switch link.origin {
        case .link, .supported:
            (account, since, version) = (head.publishingAccount, head.namedSince, head.version(in: "is"))
            fields = version == nil ? [:] : head.fieldsOfOrigin
            pathMark = head.node(in: "for")?.word
        case .stableName(let named):
            (account, since, version, isPermitted) = (named.account, named.since(ifPostedAt: file.postedAt), nil, true)
            (fields, pathMark) = ([:], nil)
        case .path(let path):
            (account, since, isPermitted) = (path.ownerInLinks, path.modified, !path.isOfMember)
            version = path.tag.map { Version(tag: $0, modified: path.modified) }
            (fields, pathMark) = (path.fields, path.mark)
        }
        siteCaching = version == nil || link.isAtPath || link.key != nil ? nil : head.travellingValue("cache")
        let hasBudget = signer == nil && shared.services.budgets?.isEmpty == false
        let name = kind == .webSeed && !link.isAtPath ? link.nameOfSeededFile : link.name
        let access =
            signer == nil && !isPermitted || hasBudget
            ? shared.services.downloads?.access(to: file, name: name, account: account) : nil
        (refusal, expires) = (isPermitted ? nil : access?.refusal, access?.expires ?? file.expires)
        budget = hasBudget ? access?.budgetID ?? file.id : nil
    }

    // MARK: Validators

    var tag: FileID { version?.tag ?? link.id }

    /// The date in seconds. Nil if it is in the future by this node's clock, since such a date must not be sent (RFC 9110, section
    /// 8.8.2.1).
    var modified: Int64? {
        // If a stable name goes back to an earlier file, that has to look newer than the one in between.
        let time =
            version.map { $0.modified * 1000 } ?? file.postedAt.map { max(0, $0.milliseconds, (since ?? 0) * 1000) }
        return time.flatMap { $0 <= foundAt.milliseconds ? $0 / 1000 : nil }
    }

    /// Writes the fields that a response with the file has in common with a 304.
    func writeValidity(into buffer: inout ByteBuffer, isWeak: Bool = false) {
        buffer.writeEntityTag(tag, isWeak: isWeak)
        if let modified { buffer.write(field: "Last-Modified: ", HTTPDate.format(modified)) }
        if let fields = path?.siteFields {
            for field in fields { buffer.write(field: (field.name, field.value)) }
            return
        }
        if let path {
            buffer.writeCaching(of: path)
        } else if let siteCaching {
            buffer.write(field: ("Cache-Control", siteCaching))
        } else {
            buffer.writeCaching(of: link, lifetime: expires.map { $0 - foundAt })
        }
        if mayBeCompressed { buffer.write(field: "Vary: ", "Accept-Encoding") }
        buffer.writeSharing()
    }

    // MARK: Who may send it

    /// Set if the reader has asked for a path of a tree or a source.
    var path: PathFile? { if case .path(let path) = link.origin { path } else { nil } }
    /// The publisher's URL, if this node sends the file as a supporter.
    var home: String? { if case .supported(let home) = link.origin { home } else { nil } }
    var isUnposted: Bool { path?.body != nil }
    var isWebSeed: Bool { kind == .webSeed && !link.isAtPath }

    /// Whether only this node can answer the request. Another one would take some names for a document about the file.
    var isBoundToPath: Bool {
        guard let path else { return false }
        return path.body != nil || path.isBound || kind != .bytes || ContentHeaders.differAtHolders(self)
            || PathFile.isBound(String(decoding: link.name, as: UTF8.self))
    }

    var binding: ReaderRequest.Binding {
        switch link.origin {
        case .link: isWebSeed ? .webSeed : .none
        case .stableName: .stableName
        case .supported: .supported
        case .path(let path) where isBoundToPath: path.mayLeavePath && !isUnposted ? .hereFirst : .hereOnly
        case .path: file.length <= PathFile.smallLimit && file.own == .complete ? .hereFirst : .none
        }
    }

    /// When a link whose budget is spent works again; nil if it works now.
    func budgetRenewal(_ shared: SharedServerState) -> WallTime? {
        guard let budget else { return nil }
        return shared.services.budgets?.renewal(of: budget, by: file.publisher)
    }

    /// Counts a reader's download for its account and its budget. See `DownloadObserver.begin`.
    func beginCounting(_ download: ReaderDownload, _ shared: SharedServerState) throws(Obstacle) -> (Int64, BitRate?) ->
        Void
    {
        guard let downloads = shared.services.downloads else { return { _, _ in } }
        let count = try downloads.begin(download)
        guard let budget, let settle = shared.services.budgets?.begin(Int64(download.bytes.count), of: budget) else {
            return count
        }
        return { sent, speed in
            count(sent, speed)
            settle(sent)
        }
    }
}

extension HTTPRequestHead {
    fileprivate var fieldsOfOrigin: [String: String] {
        PathFile.travellingFields.reduce(into: [:]) { $0[$1.name] = travellingValue($1.parameter) }
    }

    fileprivate func travellingValue(_ parameter: StaticString) -> String? {
        decodedQueryValue(parameter).flatMap {
            $0.count <= PathFile.fieldLimit ? String(validating: $0, as: UTF8.self) : nil
        }
    }

    fileprivate func version(in parameter: StaticString) -> Resource.Version? {
        guard let parts = queryValue(parameter).map({ text($0).split(separator: ".") }), parts.count == 2,
            let tag = FileID(String(parts[0])), let modified = UInt32(parts[1])
        else { return nil }
        return Resource.Version(tag: tag, modified: Int64(modified))
    }
}
