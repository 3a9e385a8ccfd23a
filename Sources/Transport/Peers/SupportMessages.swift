internal import Allowance
public import Catalogue
internal import Membership
internal import Overlay
public import Primitives

/// What a publisher tells a supporter. The signature of the request covers it. See Sources/Design/Outside.md#supporters.
public struct SupportOrder: WireCodable, Hashable, Sendable {
    /// The most files that a supporter holds for one publisher.
    public static let fileLimit = OutsideHolder.fileLimit
    /// The most files in `take`.
    public static let offerLimit = OutsideHolder.offerLimit
    fileprivate static let version: UInt8 = 1

    /// The report repeats it.
    public let nonce: Bytes32
    /// Where the supporter sends back readers whom it cannot serve.
    public let address: NodeAddress
    /// How much of the supporter's list of files the publisher has.
    public let known: ListPosition
    public var take: [Posting] = []
    public var drop: [FileID] = []
    /// Whether the publisher wants no more help from this supporter.
    public var isEnded = false
    /// Nil if `isEnded`.
    public var pass: SupportPass?

    public init(from address: NodeAddress, knowing known: ListPosition) {
        var random = SystemRandomNumberGenerator()
        (nonce, self.address, self.known) = (
            Bytes32(random.next(), random.next(), random.next(), random.next()), address, known
        )
    }

    public func encode(into writer: inout WireWriter) {
        writer.write(Self.version)
        writer.write(nonce)
        writer.write(address)
        writer.write(known)
        writer.write(list: take)
        writer.write(list: drop)
        writer.write(isEnded)
        writer.write(optional: pass)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try reader.expect(version: SupportOrder.version)
        (nonce, address, known) = try (reader.bytes32(), reader.value(), reader.value())
        take = try reader.list(limit: Self.offerLimit, what: "offered files")
        (drop, isEnded, pass) = try (reader.files(), reader.bool(), reader.optional())
    }
}

/// A publisher's word that it has accepted a supporter. The supporter shows it to a publisher that has lost its records.
public struct SupportPass: Statement {
    public static let context = "potluck support pass 1"

    public let publisher: NodeID
    public let supporter: NodeID
    /// Nil for all public files.
    public let account: String?
    public var signature = Signature.none

    public init(by publisher: NodeID, for supporter: NodeID, account: String?) {
        (self.publisher, self.supporter, self.account) = (publisher, supporter, account)
    }

    public var signer: SignerID { .node(publisher) }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(publisher)
        writer.write(supporter)
        writer.write(account ?? "")
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (publisher, supporter) = try (reader.nodeID(), reader.nodeID())
        let name = try reader.text(limit: Application.Support.scopeLimit, what: "the supported account")
        (account, signature) = (name.isEmpty ? nil : name, try reader.signature())
    }
}

/// A complete file at a supporter.
public struct SupportedCopy: WireCodable, Hashable, Sendable {
    public let file: FileID
    /// That of the posting under which the supporter holds the file.
    public let sequence: UInt64

    public init(of posting: Posting) { (file, sequence) = (posting.file, posting.sequence) }

    public func encode(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(sequence)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (file, sequence) = try (reader.value(), reader.uint64())
    }
}

/// A supporter's answer to a `SupportOrder`. It also proves that the supporter answers at the URL to which the order went.
public struct SupportReport: Statement {
    public static let context = "potluck support report 1"

    public let supporter: NodeID
    public let nonce: Bytes32
    public let address: NodeAddress
    public var place: Place?
    public var endpoints: [Endpoint] = []
    /// What it may send to readers in a whole period, and what it still lends of that.
    public var share = ByteCount.zero
    public var lendable = ByteCount.zero
    /// The disk space for further files.
    public var room = ByteCount.zero
    public var line = LineReport(speed: .unknown)
    /// Where `files` begins in the list of its complete files.
    public var start = ListPosition()
    public var files: [SupportedCopy] = []
    /// Whether it has yet to fetch some of the offered files.
    public var isFetching = false
    public var signature = Signature.none

    public init(by supporter: NodeID, at address: NodeAddress, answering order: SupportOrder) {
        (self.supporter, nonce, self.address) = (supporter, order.nonce, address)
    }

    public var signer: SignerID { .node(supporter) }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(SupportOrder.version)
        writer.write(supporter)
        writer.write(nonce)
        writer.write(address)
        writer.write(optional: place)
        writer.write(shortList: endpoints)
        for size in [share, lendable, room] { writer.write(min(size, AllowanceLimits.largestShare)) }
        writer.write(line)
        writer.write(start)
        writer.write(list: files)
        writer.write(isFetching)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try reader.expect(version: SupportOrder.version)
        (supporter, nonce, address, place) = try (reader.nodeID(), reader.bytes32(), reader.value(), reader.optional())
        endpoints = try reader.shortList(limit: ContactCard.endpointLimit, what: "the endpoints of a node")
        (share, lendable, room) = try (reader.byteCount(), reader.byteCount(), reader.byteCount())
        // Sums of these must not overflow.
        guard max(share, lendable, room) <= AllowanceLimits.largestShare else {
            throw .malformed("more than any share")
        }
        (line, start) = try (reader.value(), reader.value())
        files = try reader.files()
        (isFetching, signature) = try (reader.bool(), reader.signature())
    }
}

/// Where readers reach a node.
public struct NodeAddress: WireCodable, Codable, Hashable, Sendable {
    public let url: String
    /// Nil if it has no certificate of its own.
    public let secureURL: String?

    public init(_ url: String, secureURL: String? = nil) { (self.url, self.secureURL) = (url, secureURL) }

    public func encode(into writer: inout WireWriter) {
        writer.write(url)
        writer.write(secureURL ?? "")
    }

    public init(from reader: inout WireReader) throws(WireError) {
        url = try reader.text(limit: ContactCard.urlLimit, what: "the URL of a node")
        let secure = try reader.text(limit: ContactCard.urlLimit, what: "the URL of a node")
        guard ContactCard.isPlain(url), secure.isEmpty || ContactCard.isPlain(secure) && secure.hasPrefix("https://")
        else {
            throw .malformed("a URL that is not http://host:port")
        }
        secureURL = secure.isEmpty ? nil : secure
    }
}

/// A place in a list that only grows until it gets another edition.
public struct ListPosition: WireCodable, Hashable, Sendable {
    public var edition: UInt64
    public var count: Int

    public init(edition: UInt64 = 0, count: Int = 0) { (self.edition, self.count) = (edition, count) }

    public func encode(into writer: inout WireWriter) {
        writer.write(edition)
        writer.write(UInt16(clamping: count))
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (edition, count) = try (reader.uint64(), Int(reader.uint16()))
    }
}

extension PeerClient {
    /// Returns the report only if the supporter has signed it for this order.
    /// - Parameters:
    ///   - url: the supporter's URL, or the one that it has named for HTTPS.
    ///   - ownURL: the URL that the supporter has to call its own.
    public func send(_ order: SupportOrder, to supporter: NodeID, at url: String, claiming ownURL: String) async
        -> Result<SupportReport, CallFailure>
    {
        await ask(order, of: supporter, at: url, isEssential: true).flatMap { report in
            guard report.supporter == supporter, report.nonce == order.nonce, report.address.url == ownURL,
                report.isAuthentic
            else { return .failure(.malformed) }
            return .success(report)
        }
    }
}

extension WireReader {
    fileprivate mutating func files<File: WireCodable>() throws(WireError) -> [File] {
        try list(limit: SupportOrder.fileLimit, what: "the files of a supporter")
    }

}
