public import Primitives
import Routing

/// A text file in the format of gzip.
public struct CompressedFile: FileBody {
    /// A shorter text fits into a packet. A longer one is a download, which has to be resumable.
    fileprivate static let lengths = ByteCount(1000)...ByteCount.megabytes(64)

    let length: ByteCount
    private let open: @Sendable () throws -> Int32

    public init(length: ByteCount, open: @escaping @Sendable () throws -> Int32) {
        (self.length, self.open) = (length, open)
    }

    public var mayChange: Bool { false }
    public func isUnchanged(on descriptor: Int32) -> Bool { true }
    public func isAvailable(_ bytes: Range<Int64>) -> Bool { true }
    public func firstFetch(for bytes: Range<Int64>) -> Int64 { 0 }
    public func readyPart(at offset: Int64, of wanted: Range<Int64>) -> OpenPart? { try? part(at: offset, of: wanted) }
    public func part(at offset: Int64, of wanted: Range<Int64>) throws -> OpenPart { (try open(), 0, length.bytes) }
}

extension HTTPRequestHead {
    public var acceptsGzip: Bool { Self.acceptsGzip(value(of: "accept-encoding")) && !isUnpackedByProxy }

    func wantsCompressed(_ resource: Resource) -> Bool {
        resource.version != nil && method == .get && !has("range") && acceptsGzip && resource.mayBeCompressed
            && !isSyncing(resource.link)
            // A script that saves a file may offer gzip, and not unpack it. Browsers state a language.
            && (ContentHeaders(of: resource).isHTML || has("accept-language"))
    }

    /// Caddy and other proxies in Go ask for gzip if their client has not, and unpack the response. The machine would then send
    /// several times what this node counts. They add that field after their own.
    private var isUnpackedByProxy: Bool {
        guard version != .http10, let host = only("x-forwarded-host"), let codings = only("accept-encoding") else {
            return false
        }
        return codings.lowerBound > host.lowerBound && text(codings) == "gzip"
    }

    public static func acceptsGzip(_ field: String?) -> Bool {
        (field ?? "").lowercased().filter { $0 != " " }.split(separator: ",").contains {
            $0 == "gzip" || $0.hasPrefix("gzip;q=") && Double($0.dropFirst(7)) != 0
        }
    }
}

extension Resource {
    /// Whether some readers get it compressed.
    var mayBeCompressed: Bool {
        version != nil && CompressedFile.lengths.contains(file.length) && home == nil
            && (path == nil || path?.source != nil)
            && path?.fields["Content-Encoding"] == nil && ContentHeaders(of: self).isCompressible
    }
}
