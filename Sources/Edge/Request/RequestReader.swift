import NIOCore

/// Buffers a client's unprocessed bytes, and extracts request heads and bodies from them.
struct RequestReader {
    /// The most bytes that a client may send while its previous request is still being answered. The server does not
    /// read during that time. But if the client closes its side, SwiftNIO delivers everything that has arrived, so a
    /// limit is needed.
    static let aheadLimit = 256 << 10

    private var received = ByteBuffer()
    private var scanner = HeadScanner()
    /// The client has closed its side.
    var inputEnded = false

    var isEmpty: Bool { received.readableBytes == 0 }
    /// No other request follows.
    var isAtEnd: Bool { inputEnded && isEmpty }

    /// - Parameter body: how many bytes of the current request's body are still to be taken.
    func isTooFarAhead(of body: Int = 0) -> Bool { received.readableBytes - body > Self.aheadLimit }

    mutating func append(_ bytes: ByteBuffer) {
        if isEmpty { received = bytes } else { received.writeImmutableBuffer(bytes) }
    }

    /// Drops the bytes, and the memory that they use.
    mutating func clear() { received = ByteBuffer() }

    /// Reuses the memory of the bytes that were taken, so that a long body needs no more than a short one.
    mutating func discardTaken() { received.discardReadBytes() }

    /// The length of the next request head; nil while it is incomplete.
    mutating func headLength() throws(HTTPError) -> Int? {
        let result = received.withUnsafeReadableBytes { bytes in
            Result { () throws(HTTPError) in try scanner.length(of: bytes) }
        }
        guard let length = try result.get() else { return nil }
        scanner.reset()
        return length
    }

    /// Whether the next request is in the format SCGI. No method of HTTP begins with a digit.
    var hasSiteRequest: Bool { received.readableBytesView.first.map { $0 &- UInt8(ascii: "0") < 10 } ?? false }

    /// Leaves a head of HTTP in its place, for which the answer is written. Nil while it is incomplete.
    mutating func takeSiteRequest() throws(HTTPError) -> SiteRequest? {
        guard let request = try SiteRequest(takingFrom: &received) else { return nil }
        received = ByteBuffer(staticString: "HEAD / HTTP/1.0\r\n\r\n")
        return request
    }

    /// Removes a head of this length, and parses it.
    mutating func takeHead(_ length: Int, into head: inout HTTPRequestHead) throws(HTTPError) {
        defer { received.moveReaderIndex(forwardBy: length) }
        let result = received.withUnsafeReadableBytes { bytes in
            Result { () throws(HTTPError) in try head.parse(UnsafeRawBufferPointer(rebasing: bytes[..<length])) }
        }
        try result.get()
    }

    /// Removes a body of this length; nil while it is incomplete.
    mutating func takeBody(_ length: Int) -> [UInt8]? { received.readBytes(length: length) }

    mutating func takeBody(_ length: Int, with chunks: inout ChunkDecoder) throws(HTTPError) -> [UInt8]? {
        try chunks.take(length, from: &received)
    }
}
