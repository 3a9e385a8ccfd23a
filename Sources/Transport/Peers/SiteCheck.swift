public import Primitives

/// Asks a member to request one byte of a link at the signer's existing site, as a stranger.
public struct SiteCheck: WireCodable, Equatable, Sendable {
    public struct Answer: WireCodable, Equatable, Sendable {
        /// What the site itself has answered, without the node; zero for nothing, and 403 for something of another length.
        public let status: UInt16

        public init(status: UInt16) { self.status = status }
        public func encode(into writer: inout WireWriter) { writer.write(status) }
        public init(from reader: inout WireReader) throws(WireError) { status = try reader.uint16() }
    }

    /// By this field, the signer knows the request when its site hands it over.
    public static let field = "Potluck-Check"

    public let link: String
    /// That of the file. A site may answer strangers with the status 200, and a page for signing in.
    public let length: UInt64
    /// Unless it is zero, a second request has it, which the site may hand over.
    public let mark: UInt64

    public init(of link: String, length: ByteCount, mark: UInt64) {
        (self.link, self.length, self.mark) = (link, UInt64(clamping: length.bytes), mark)
    }

    public func encode(into writer: inout WireWriter) {
        writer.write(link)
        writer.write(length)
        writer.write(mark)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (link, length, mark) = try (reader.text(limit: 2000, what: "a link"), reader.uint64(), reader.uint64())
        guard link.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) else {
            throw .malformed("a link that is not encoded")
        }
    }
}

extension PeerClient {
    /// - Parameter address: the caller has made sure that it is the signer's.
    public func perform(_ check: SiteCheck, at address: IPAddress) async -> SiteCheck.Answer {
        func status(with field: HeaderField) async -> Int? {
            var request = HTTPClientRequest(
                "GET", check.link, fields: [HeaderField(name: "User-Agent", value: "Potluck"), field])
            (request.address, request.opensConnection, request.refusesPrivate) = (address, true, refusesPrivate)
            (request.range, request.answerLimit, request.timeLimit) = (0..<1, .kibibytes(256), .seconds(8))
            guard let head = try? await send(request, isEssential: true).head else { return nil }
            let length = head.fields.value(of: head.status == 206 ? "content-range" : "content-length")
            return head.status >= 300 || length?.split(separator: "/").last == "\(check.length)" ? head.status : 403
        }
        if check.mark != 0 { _ = await status(with: HeaderField(name: SiteCheck.field, value: "\(check.mark)")) }
        return await SiteCheck.Answer(
            status: UInt16(clamping: status(with: HeaderField(name: "CDN-Loop", value: "potluck")) ?? 0))
    }
}
