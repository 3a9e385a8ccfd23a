internal import Membership
public import Primitives

/// A stranger's request to be admitted without an invite, which the member's operator decides on. The stranger repeats it
/// to learn the decision. The HTTP request that carries it is signed with the stranger's key; its texts are only claims.
public struct Application: Hashable, Sendable {
    /// In bytes of UTF-8.
    public static let messageLimit = 500
    fileprivate static let version: UInt8 = 1

    /// What the stranger will send once it is accepted.
    public let request: JoinRequest
    public let name: String
    public let url: String
    public let place: Place?
    /// What it offers to send for the network.
    public let monthlyShare: ByteCount
    public let message: String
    /// Whether the stranger stops asking.
    public var isWithdrawn = false

    public init(
        _ request: JoinRequest, name: String, url: String, place: Place?, monthlyShare: ByteCount, message: String
    ) {
        (self.request, self.name, self.url) = (request, name, url)
        (self.place, self.monthlyShare, self.message) = (place, monthlyShare, message)
    }
}

/// What has become of an `Application`.
public struct ApplicationAnswer: Hashable, Sendable {
    public enum Decision: UInt8, Codable, Sendable { case waiting = 1, accepted, declined }

    public let decision: Decision
    /// The member that has the application. A name that several nodes share may lead to another one next time.
    public let member: NodeID
    public let name: String
    public let url: String

    public init(_ decision: Decision, by member: NodeID, name: String, url: String) {
        (self.decision, self.member, self.name, self.url) = (decision, member, name, url)
    }
}

extension Application: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(Self.version)
        writer.write(request)
        for text in [name, url, message] { writer.write(text) }
        writer.write(optional: place)
        writer.write(monthlyShare)
        writer.write(isWithdrawn)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try reader.checkVersion()
        request = try reader.value()
        (name, url) = try reader.nameAndURL()
        message = try reader.text(limit: Self.messageLimit, what: "a message")
        (place, monthlyShare, isWithdrawn) = try (reader.optional(), reader.byteCount(), reader.bool())
    }
}

extension ApplicationAnswer: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(Application.version)
        writer.write(decision.rawValue)
        writer.write(member)
        for text in [name, url] { writer.write(text) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try reader.checkVersion()
        guard let decision = Decision(rawValue: try reader.uint8()) else { throw .malformed("an unknown decision") }
        (self.decision, member) = (decision, try reader.nodeID())
        (name, url) = try reader.nameAndURL()
    }
}

extension WireReader {
    fileprivate mutating func checkVersion() throws(WireError) {
        let version = try uint8()
        guard version == Application.version else { throw .unknownVersion(version) }
    }

    fileprivate mutating func nameAndURL() throws(WireError) -> (String, String) {
        let name = try text(limit: ContactCard.nameLimit, what: "the name of a node")
        let url = try text(limit: ContactCard.urlLimit, what: "the URL of a node")
        guard ContactCard.isPlain(url) else { throw .malformed("a URL that is not http://host:port") }
        return (name, url)
    }
}
