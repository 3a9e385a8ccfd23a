import Allowance
import Primitives
import Routing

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

    var traffic: TrafficClass { signer == nil ? .serving : .replication }
}

/// The resource that a URL asks for. It depends on the `<name>` that follows the FileID.
enum FileResourceKind: Equatable {
    case bytes, mirrorList, manifest

    /// A suffix such as `.manifest` counts only if `name` is not the file's own name.
    init(name: [UInt8], of file: RoutingFile) {
        func hasSuffix(_ suffix: String) -> Bool {
            name.suffix(suffix.utf8.count).elementsEqual(suffix.utf8) && !name.elementsEqual(file.name.utf8)
        }
        self = hasSuffix(".mirrorlist") ? .mirrorList : hasSuffix(".manifest") ? .manifest : .bytes
    }
}
