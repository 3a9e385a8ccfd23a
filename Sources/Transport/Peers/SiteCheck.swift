public import Primitives

/// Asks a member to request one byte of a link at the signer's existing site, as a stranger.
public struct SiteCheck: WireCodable, Equatable, Sendable {
    public struct Answer: WireCodable, Equatable, Sendable {
        /// Zero if the site has not answered.
        public let status: UInt16

        public init(status: UInt16) { self.status = status }
        public func encode(into writer: inout WireWriter) { writer.write(status) }
        public init(from reader: inout WireReader) throws(WireError) { status = try reader.uint16() }
    }

    /// By this field, the signer knows the request when its site hands it over.
    public static let field = "Potluck-Check"

    public let link: String
    public let mark: UInt64

    public init(of link: String, mark: UInt64) { (self.link, self.mark) = (link, mark) }

    public func encode(into writer: inout WireWriter) {
        writer.write(link)
        writer.write(mark)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (link, mark) = try (reader.text(limit: 2000, what: "a link"), reader.uint64())
        guard link.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) else {
            throw .malformed("a link that is not encoded")
        }
    }
}

extension PeerClient {
    /// - Parameter address: the caller has made sure that it is the signer's.
    public func perform(_ check: SiteCheck, at address: IPAddress) async -> SiteCheck.Answer {
        let fields = [("User-Agent", "Potluck check"), (SiteCheck.field, "\(check.mark)")]
        var request = HTTPClientRequest("GET", check.link, fields: fields.map(HeaderField.init))
        (request.address, request.opensConnection, request.refusesPrivate) = (address, true, refusesPrivate)
        (request.range, request.answerLimit, request.timeLimit) = (0..<1, .kibibytes(256), .seconds(8))
        return SiteCheck.Answer(status: UInt16(clamping: (try? await send(request, isEssential: true))?.status ?? 0))
    }
}
