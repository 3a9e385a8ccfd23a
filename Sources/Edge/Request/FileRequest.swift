import Allowance
import Primitives
import Routing
import Serving
import Transport

/// A request for a file that this node knows.
struct FileRequest {
    let resource: Resource
    var range = RangeRequest.whole
    let client: IPAddress
    /// Whether this request has already waited for a look-up of the file or a check of its holders.
    let isResolved: Bool
    /// Whether a member wants the bytes only to measure this node's line.
    private(set) var isSample = false
    /// Set if the reader wants several ranges. `range` is then as long as they are together.
    var ranges: [Range<Int64>]?
    /// What is sent in place of the whole file.
    var compressed: CompressedFile?
    /// Set for a mirror's own download; see `MirrorBackend.beginCopy`.
    var endCopy: (@Sendable (Int64) -> Void)?

    /// Asks for the whole file.
    init(for resource: Resource, from client: IPAddress, isResolved: Bool = true) {
        (self.resource, self.client, self.isResolved) = (resource, client, isResolved)
    }

    /// Asks for the bytes that the head names.
    init(_ head: HTTPRequestHead, for resource: Resource, from client: IPAddress, isResolved: Bool) {
        self.init(for: resource, from: client, isResolved: isResolved)
        if signer != nil { isSample = head.queryValue("sample") != nil }
        guard head.has("range") else { return }
        let (tag, length, modified) = (resource.tag, file.length.bytes, resource.modified)
        range = head.rangeRequest(for: tag, length: length, modified: modified)
        guard range == .whole, signer == nil, file.own == .complete || file.own == .none,
            let several = head.severalRanges(for: tag, length: length, modified: modified)
        else { return }
        let start = several.map(\.lowerBound).min() ?? 0
        range =
            several.isEmpty
            ? .unsatisfiable : .part(start..<several.reduce(start) { $0 + Int64($1.count) }, isOpenEnded: false)
        ranges = several.count > 1 ? several : nil
    }

    var file: RoutingFile { @inline(__always) _read { yield resource.file } }
    var link: RequestedLink { @inline(__always) _read { yield resource.link } }
    var signer: NodeID? { resource.signer }
    var isForWebSeed: Bool { resource.isWebSeed }

    /// The bytes to send.
    var bytes: Range<Int64> {
        switch range {
        case .part(let part, _): part
        case .whole, .unsatisfiable: 0..<(compressed?.length ?? file.length).bytes
        }
    }

    var uncompressed: FileRequest {
        var plain = self
        plain.compressed = nil
        return plain
    }

    /// Whether the range has no end. Media players request the rest of a film in this way, and rarely read the whole
    /// response.
    var isOpenEnded: Bool {
        if case .part(_, isOpenEnded: true) = range { true } else { false }
    }

    /// Whether a member tries this node's link. That says nothing about the demand for the file.
    var isLinkCheck: Bool {
        range == .part(0..<LinkCheck.size.bytes, isOpenEnded: false) && link.name.elementsEqual(LinkCheck.fileName.utf8)
    }

    /// A player that seeks asks for all the rest, and takes little of it.
    var likelySize: Int64 { min(Int64(bytes.count), isOpenEnded && bytes.lowerBound > 0 ? ResponseBudget.slice : .max) }

    var bytesToReserve: Int64 { ResponseBudget.bytesToReserve(of: bytes, isOpenEnded: isOpenEnded) }

    var isCopy: Bool { signer != nil || endCopy != nil }
    var traffic: TrafficClass { isCopy ? .replication : .serving }
}

/// The resource that a URL asks for. It depends on the `<name>` that follows the FileID.
enum FileResourceKind: Equatable {
    case bytes, mirrorList, manifest, webSeed
    case format(FileFormat)

    /// Not a parameter, since libtorrent refuses those for web seeds at private addresses.
    static let webSeedEnding = ".webseed"

    /// A suffix such as `.manifest` counts only if `name` is not the file's own name.
    init(name: [UInt8], of file: RoutingFile) {
        guard !file.isCalled(name), let dot = name.lastIndex(of: UInt8(ascii: ".")) else {
            self = .bytes
            return
        }
        self =
            switch String(decoding: name[dot...], as: UTF8.self) {
            case ".mirrorlist": .mirrorList
            case ".manifest": .manifest
            case Self.webSeedEnding: .webSeed
            // A posted torrent or checksum can be linked under another name, like any file.
            case let ending where file.name.hasSuffix(ending) && !name.starts(with: file.name.utf8): .bytes
            case let ending: FileFormat(rawValue: String(ending.dropFirst())).map(Self.format) ?? .bytes
            }
    }
}

extension RequestedLink {
    /// Endings of files that describe another one.
    private static let companionEndings: Set<Substring> = [
        "asc", "gpg", "magnet", "md5", "meta4", "metalink", "minisig", "sha1", "sha256", "sha256sum", "sha512", "sig",
        "sign", "torrent", "zsync",
    ]

    /// Whether the name means another file that belongs to the linked one, such as its signature: it is one of the file's
    /// names with a further ending. A name without an ending may get one, which decides the media type.
    func namesCompanion(ofFileCalled names: [String]) -> Bool {
        // A link at the end of a sentence often takes the full stop along.
        let asked = String(decoding: name.reversed().drop { $0 == UInt8(ascii: ".") }.reversed(), as: UTF8.self)
        guard !names.contains(asked), let ending = asked.lowercased().split(separator: ".").dropFirst().last else {
            return false
        }
        return names.contains { $0.contains(".") && asked.hasPrefix($0 + ".") }
            || Self.companionEndings.contains(ending) && !names.contains { $0.lowercased().hasSuffix("." + ending) }
    }
}

// Parameters of links, which redirects pass on.
extension HTTPRequestHead {
    /// `by`: whose publication is meant, if several accounts have published the same bytes. A full stop after
    /// it belongs to the sentence around the link.
    public var publishingAccount: String? {
        queryValue("by").flatMap { (1...32).contains($0.count) ? String(text($0).prefix { $0 != "." }) : nil }
    }

    /// `since`: the second from which a stable name leads to this file again.
    var namedSince: Int64? { queryValue("since").flatMap { UInt32(text($0)) }.map { Int64($0) } }
}

extension RoutingFile {
    func isCalled(_ bytes: [UInt8]) -> Bool {
        var name = name
        return name.withUTF8 { $0.count == bytes.count && $0.elementsEqual(bytes) }
    }
}

extension ReaderDownload {
    /// - Parameter isLaterPart: whether other ranges of the same response have been sent.
    init(_ request: FileRequest, _ head: HTTPRequestHead, isLaterPart: Bool) {
        self.init(
            file: request.file, bytes: request.bytes, client: request.client,
            userAgent: head.only("user-agent").map(head.text) ?? "")
        name = request.isForWebSeed ? request.link.nameOfSeededFile : request.link.name
        (account, path, traits) = (request.resource.account, request.resource.path, head.traits)
        pathMark = request.resource.pathMark.map { ($0, request.link.isAtPath) }
        isLikeCheck =
            request.isLinkCheck
            || traits.contains(.mayAudit) && PeerClient.fitsAudit(bytes) && head.queryValue("via") != nil
                && head.value(of: "range")?.last?.isNumber == true
        if request.isForWebSeed || head.queryValue("part") != nil || isLaterPart { extent = .part }
        if head.queryValue("finished") != nil { extent = .lastPart }
    }
}
