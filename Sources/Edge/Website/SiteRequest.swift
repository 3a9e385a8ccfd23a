import NIOCore
public import Primitives
public import Transport

/// A reader's request that an existing site's web server has let pass. See Sources/Design/Sources.md#old-links.
public struct SiteRequest: Sendable {
    /// Shows that it comes from the printed lines.
    public var secret = ""
    /// Whether it has come in the format SCGI. Only the web server itself can send that. It then also lets an application decide on the reader.
    public var isFromNginx = false
    /// Decoded; the first is the source.
    public var segments: [String] = []
    /// As it is written in the request that the node then answers.
    public var encodedPath = ""
    /// The scheme, host and port that the reader has asked.
    public var host = ""
    /// The name that the web server's configuration gives the site. Unlike `host`, it is not the reader's choice. Only nginx tells it.
    public var name = ""
    /// Where the source's files are in the site's links.
    public var folder = ""
    /// The path and query as the reader has written them.
    public var target = ""
    public var server: IPAddress?
    public var reader: IPAddress?
    public var fields: [HeaderField] = []

    /// The most bytes of one request. nginx takes heads of 32 KiB.
    private static let limit = 64 << 10

    public init() {}

    /// The reader's block of addresses. Nil if the site may know the reader by a local address or a cookie.
    public var strangersNetwork: AddressRange? {
        reader?.isPrivate == false && fields.values(of: "cookie").isEmpty ? reader?.sitePrefix : nil
    }

    /// Removes a request in the format SCGI from the bytes: a length, a colon, names and values that each end with a zero, and a comma.
    /// Nil while it is incomplete.
    init?(takingFrom bytes: inout ByteBuffer) throws(HTTPError) {
        let view = bytes.readableBytesView
        let digits = view.prefix(8).prefix { $0 != UInt8(ascii: ":") }
        guard let length = Int(String(decoding: digits, as: UTF8.self)), (0...Self.limit).contains(length),
            digits.count < 8
        else { throw HTTPError(.badRequest, "The request is neither HTTP nor SCGI.") }
        guard view.count >= digits.count + length + 2 else { return nil }
        var words = view.dropFirst(digits.count + 1).prefix(length).split(
            separator: 0, omittingEmptySubsequences: false
        )
        .map { String(decoding: $0, as: UTF8.self) }[...]
        bytes.moveReaderIndex(forwardBy: digits.count + length + 2)
        while let name = words.popFirst(), let value = words.popFirst() { set(name, to: value) }
        isFromNginx = true
        // nginx writes reserved characters as they are when it hands the request over.
        encodedPath = segments.flatMap {
            ["/"]
                + $0.unicodeScalars.map {
                    "%?#".unicodeScalars.contains($0) ? PercentEncoding.encode("\($0)") : "\($0)"
                }
        }.joined()
    }

    /// Apache and Caddy send the reader's own request, for the source's path and with further fields.
    init(_ head: HTTPRequestHead, from client: IPAddress) {
        let segments = (try? head.segments()) ?? []
        (self.segments, encodedPath, reader, target) = (segments, head.pathText, client, head.siteTarget ?? "")
        (secret, host) = (head.value(of: "potluck-site") ?? "", head.value(of: "potluck-host") ?? "")
        server = head.value(of: "potluck-server").flatMap { IPAddress($0) }
        folder = target.prefix { $0 != "?" }.split(separator: "/").dropLast(max(0, segments.count - 1)).map { "/" + $0 }
            .joined()
        fields = head.fields.map { HeaderField(name: head.text($0.name).lowercased(), value: head.text($0.value)) }
    }

    private mutating func set(_ variable: String, to value: String) {
        switch variable {
        case "POTLUCK_SECRET": secret = value
        case "POTLUCK_FILE": segments = value.utf8.split(separator: UInt8(ascii: "/")).compactMap { String($0) }
        case "POTLUCK_HOST": host = value
        case "POTLUCK_FOLDER": folder = value
        case "SERVER_NAME": name = value
        case "REQUEST_URI": target = value
        case "SERVER_ADDR": server = IPAddress(value)
        case "REMOTE_ADDR": reader = IPAddress(value)
        case _ where variable.hasPrefix("HTTP_"):
            fields.append(HeaderField(name: variable.dropFirst(5).lowercased().replacing("_", with: "-"), value: value))
        default: break
        }
    }
}

/// What a node does with a `SiteRequest`.
public enum SiteChoice: Sendable {
    case takes, leaves
    /// It lacks the secret, so anybody may have sent it.
    case distrusts
}

extension HTTPRequestHead {
    /// The path and query that the reader has asked of the site. Apache gives the whole first line.
    var siteTarget: String? {
        value(of: "potluck-target")?.split(separator: " ").first { $0.hasPrefix("/") }.map(String.init)
    }

    /// Versions of Caddy differ in how they encode a rewritten path, so it comes in a field.
    mutating func takePathFromCaddy() {
        guard let path = value(of: "potluck-path") else { return }
        var head = self
        let rewritten = Array("\(methodText) \(path) HTTP/1.1".utf8) + bytes[firstLine.endIndex...]
        guard rewritten.withUnsafeBytes({ (try? head.parse($0)) != nil }) else { return }
        head.traits = traits
        self = head
    }

    /// The name in that path, which a rule of the site may have rewritten since.
    var nameAtSite: String? {
        siteTarget?.prefix { $0 != "?" }.split(separator: "/").last.flatMap { PercentEncoding.decode($0) }
    }
}

extension Connection {
    func answer(_ request: SiteRequest) {
        ask(isOftenAtHand: true) { [paths = services.paths] in
            await paths?.choose(for: request) ?? .distrusts
        } then: { connection, choice in
            if request.isFromNginx {
                connection.waivePageCost()
                // nginx goes on at this location. All else would reach the reader.
                return connection.respond(bare: .noContent) {
                    $0.write(field: "X-Accel-Redirect: ", choice == .takes ? "@potluck" : "@without_potluck")
                }
            }
            guard choice != .takes else {
                connection.current.isTakenFromSite = true
                return connection.answer()
            }
            if choice == .leaves { connection.waivePageCost() }
            connection.respond(bare: .forbidden, contentLength: 0) { _ in }
        }
    }
}
