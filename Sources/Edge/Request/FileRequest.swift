import Allowance
import Primitives
import Routing
import Transport

/// A request for a file that this node knows.
struct FileRequest {
    var file: RoutingFile
    var range: RangeRequest
    var client: IPAddress
    /// The member that signed the request in order to copy the file; nil if the client is a reader.
    var signer: NodeID?
    var link: RequestedLink
    /// Whether this request has already waited for a look-up of the file or a check of its holders.
    var isResolved = true
    /// The time until the link expires; nil if it never does.
    var lifetime: Duration?
    var isForWebSeed = false
    /// Whether a member wants the bytes only to measure this node's line.
    var isSample = false
    /// The `ETag`; nil for the ID in the link.
    var tag: FileID?
    /// Set if the reader wants several ranges. `range` is then as long as they are together.
    var ranges: [Range<Int64>]?

    /// The bytes to send.
    var bytes: Range<Int64> {
        switch range {
        case .part(let part, _): part
        case .whole, .unsatisfiable: 0..<file.length.bytes
        }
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

    var bytesToReserve: Int64 { ResponseBudget.bytesToReserve(of: bytes, isOpenEnded: isOpenEnded) }

    var traffic: TrafficClass { signer == nil ? .serving : .replication }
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
