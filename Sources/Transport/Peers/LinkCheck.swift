public import Membership
public import Overlay
public import Primitives

/// Asks a member to try the signer's URLs. It names none: the member takes those that the signer announces.
public struct LinkCheck: WireCodable, Equatable, Sendable {
    /// The result at one URL, over one address family.
    public struct Trial: WireCodable, Equatable, Sendable {
        public let url: String
        public let isIPv6: Bool
        /// Of the proof that the node itself answers there.
        public let outcome: DialBackResult.Outcome
        /// Whether a download has failed although it does.
        public let breaksOff: Bool

        public init(at url: String, isIPv6: Bool, _ outcome: DialBackResult.Outcome, breaksOff: Bool = false) {
            (self.url, self.isIPv6, self.outcome, self.breaksOff) = (url, isIPv6, outcome, breaksOff)
        }

        public func encode(into writer: inout WireWriter) {
            writer.write(url)
            writer.write(isIPv6)
            writer.write(outcome.rawValue)
            writer.write(breaksOff)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            (url, isIPv6) = try (reader.text(limit: ContactCard.urlLimit, what: "the URL of a node"), reader.bool())
            guard let outcome = DialBackResult.Outcome(rawValue: try reader.uint8()) else {
                throw .malformed("an unknown outcome")
            }
            (self.outcome, breaksOff) = (outcome, try reader.bool())
        }
    }

    public struct Answer: WireCodable, Equatable, Sendable {
        public let trials: [Trial]

        public init(_ trials: [Trial]) { self.trials = trials }

        public func encode(into writer: inout WireWriter) { writer.write(shortList: trials) }

        public init(from reader: inout WireReader) throws(WireError) {
            trials = try reader.shortList(limit: 2 * (PeerProtocol.furtherURLLimit + 2), what: "trials")
        }
    }

    /// So much of the file is downloaded at each URL.
    public static let size = ByteCount.kibibytes(128)
    /// The name in the link, by which a node tells this download from a reader's.
    public static let fileName = "check"

    /// A public file that the signer has; nil to download nothing.
    public let file: FileID?

    public init(of file: FileID?) { self.file = file }

    public func encode(into writer: inout WireWriter) {
        writer.write(file != nil)
        if let file { writer.write(file) }
    }

    public init(from reader: inout WireReader) throws(WireError) { file = try reader.bool() ? reader.fileID() : nil }
}

extension PeerClient {
    /// The download follows only when the member has proven that this address is its own.
    public func perform(_ check: LinkCheck, of card: ContactCard, at url: String, address: IPAddress) async
        -> LinkCheck.Trial
    {
        let isIPv6 = if case .v6 = address { true } else { false }
        let outcome = await prove(card.nodeID, claiming: card.url, at: url, address: address).outcome
        guard outcome == .answered, let file = check.file else {
            return LinkCheck.Trial(at: url, isIPv6: isIPv6, outcome)
        }
        var request = HTTPClientRequest(
            "GET", url + PeerProtocol.path(of: file, name: LinkCheck.fileName) + "?direct&part")
        (request.address, request.opensConnection, request.refusesPrivate) = (address, true, refusesPrivate)
        (request.range, request.answerLimit, request.timeLimit) = (
            0..<LinkCheck.size.bytes, LinkCheck.size, .seconds(8)
        )
        do {
            // A node's own refusals have this field too, and those of a web server do not.
            let answer = try await send(request, isEssential: true)
            let isOfNode = answer.status == 206 || answer.head.fields.value(of: "access-control-allow-origin") != nil
            return LinkCheck.Trial(at: url, isIPv6: isIPv6, outcome, breaksOff: !isOfNode)
        } catch {
            return LinkCheck.Trial(
                at: url, isIPv6: isIPv6, outcome, breaksOff: ![.unaffordable, .busy].contains(error))
        }
    }
}
