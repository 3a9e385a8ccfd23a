import NIOCore
public import Primitives
public import Transport

/// A reader's request that an existing site's web server has let pass. See Sources/Decisions/0073-Old-links.md.
public struct SiteRequest: Sendable {
    /// Shows that it comes from the printed lines.
    public var secret = ""
    /// Decoded; the first is the source.
    public var segments: [String] = []
    /// The scheme, host and port that the reader has asked.
    public var host = ""
    /// The name that the web server's configuration gives the site. Unlike `host`, it is not the reader's choice.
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

extension Connection {
    /// Names the location in the printed lines at which nginx goes on. All else would reach the reader.
    func answer(_ request: SiteRequest) {
        ask(isOftenAtHand: true) { [paths = services.paths] in
            await paths?.takes(request) == true
        } then: { connection, isTaken in
            connection.waivePageCost()
            connection.respond(bare: .noContent) {
                $0.write(field: "X-Accel-Redirect: ", isTaken ? "@potluck" : "@without_potluck")
            }
        }
    }
}
