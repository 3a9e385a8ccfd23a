internal import Catalogue
public import Overlay
public import Primitives

/// A download of a whole public file from a holder outside the network. A publisher asks a member to make it, since the holder knows
/// the publisher's address.
public struct WholeAudit: Hashable, Sendable {
    public let file: FileID
    public let length: ByteCount
    public let url: String
    /// A mirror may redirect. The audit then goes to any public host, as a reader would; otherwise a mirror could hide wrong bytes
    /// behind an unlisted one. A supporter that redirects sends the reader back.
    public let followsRedirects: Bool
    /// Whether it asks for `bytes=0-`, as a player does.
    public var isOpenRange = false

    public init(of file: FileID, _ length: ByteCount, at url: String, followsRedirects: Bool) {
        (self.file, self.length, self.url, self.followsRedirects) = (file, length, url, followsRedirects)
    }
}

extension WholeAudit: PeerMessage {
    public static let requestKind = PeerRequestKind.wholeAudit

    /// The publisher repeats its request until there is an outcome.
    public struct Answer: WireCodable, Equatable, Sendable {
        private static let codes: [AuditOutcome?] = [nil, .passed, .wrongBytes, .inconclusive]

        public let outcome: AuditOutcome?

        public init(_ outcome: AuditOutcome?) { self.outcome = outcome }

        public func encode(into writer: inout WireWriter) {
            writer.write(UInt8(Self.codes.firstIndex(of: outcome) ?? 0))
        }

        public init(from reader: inout WireReader) throws(WireError) {
            let code = Int(try reader.uint8())
            guard code < Self.codes.count else { throw .malformed("an unknown outcome") }
            outcome = Self.codes[code]
        }
    }

    public func encode(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(length)
        writer.write(url)
        writer.write(followsRedirects)
        writer.write(isOpenRange)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (file, length, url) = try (
            reader.fileID(), reader.byteCount(), reader.text(limit: 4096, what: "the URL of a file")
        )
        (followsRedirects, isOpenRange) = try (reader.bool(), reader.bool())
        // A member must not be made to submit forms.
        let query = url.utf8.drop { $0 != UInt8(ascii: "?") }
        guard (.zero...PieceGeometry.lengthLimit).contains(length),
            ["http://", "https://"].contains(where: url.hasPrefix),
            query.isEmpty || query.starts(with: "?via=".utf8) && !query.contains(UInt8(ascii: "&"))
        else { throw .malformed("an audit of something that is no file") }
    }
}
