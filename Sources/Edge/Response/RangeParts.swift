import NIOCore
import Primitives
import Routing

/// The body of a response with several ranges (RFC 9110, section 14.6). Each part is sent like a response of its own,
/// with its delimiter in place of a head.
struct RangeParts {
    private typealias Part = (delimiter: String, bytes: Range<Int64>)

    /// electron-updater asks for up to 1,000 at once.
    static let limit = 1024

    let mediaType: String
    /// Of the whole body.
    let length: Int64
    /// The last one is empty, and has the closing delimiter.
    private var rest: ArraySlice<Part>
    private let request: FileRequest

    init(_ ranges: [Range<Int64>], of request: FileRequest, type: String) {
        let boundary = String(UInt64.random(in: 1 << 63 ... .max), radix: 36)
        var parts: [Part] = ranges.map {
            let range = "bytes \($0.lowerBound)-\($0.upperBound - 1)/\(request.file.length.bytes)"
            return ("\r\n--\(boundary)\r\nContent-Type: \(type)\r\nContent-Range: \(range)\r\n\r\n", $0)
        }
        parts.append(("\r\n--\(boundary)--\r\n", 0..<0))
        (rest, self.request, mediaType) = (parts[...], request, "multipart/byteranges; boundary=\(boundary)")
        length = Int64(parts.map { $0.delimiter.utf8.count + $0.bytes.count }.reduce(0, +))
    }

    /// Whether a part before the current one has been sent.
    var isUnderWay: Bool { rest.startIndex > 1 }

    var isAtEnd: Bool { rest.isEmpty }

    /// Adds the next part's delimiter to `head`. Nil at the end.
    mutating func next(after head: inout ByteBuffer) -> FileRequest? {
        guard let part = rest.popFirst() else { return nil }
        head.writeString(part.delimiter)
        var request = request
        (request.range, request.ranges) = (.part(part.bytes, isOpenEnded: false), nil)
        return request
    }
}
