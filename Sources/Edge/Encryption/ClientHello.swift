/// The parts of a TLS client's first message that determine the choice of a certificate (RFC 8446, section 4.1.2).
struct ClientHello: Equatable, Sendable {
    /// The host name that the client wants to reach, in lower case; nil if the URL has an IP address.
    var serverName: String?
    /// The protocols that the client offers to speak over TLS (ALPN).
    var protocols: [String] = []

    /// The first byte of every TLS connection. No HTTP request begins with it.
    static let firstByte: UInt8 = 22
    /// The message must be complete within this many bytes. The largest real messages, which contain a key for
    /// post-quantum cryptography, have about 2 kB.
    static let byteLimit = 16 << 10

    /// The result of reading the first bytes of a connection.
    enum Reading: Equatable {
        case complete(ClientHello)
        case incomplete
        /// The bytes are not the first message of a TLS client.
        case invalid
    }

    static func read(_ bytes: some Collection<UInt8>) -> Reading {
        // The message may be divided into several records.
        var message: [UInt8] = []
        var rest = Fields(bytes)
        while true {
            guard let type = rest.number(of: 1), let version = rest.number(of: 2) else { break }
            guard type == Int(firstByte), version >> 8 == 3 else { return .invalid }
            guard let part = rest.vector(lengthSize: 2) else { break }
            guard part.count > 0 else { return .invalid }
            message += part.bytes
            if message[0] != 1 { return .invalid }
            var body = Fields(message.dropFirst())
            if let hello = body.vector(lengthSize: 3) {
                return Self.read(body: hello).map { .complete($0) } ?? .invalid
            }
        }
        return bytes.count < byteLimit ? .incomplete : .invalid
    }

    private static func read(body: Fields) -> ClientHello? {
        var body = body
        // Skip the version, the random number, the session, the cipher suites and the compression methods.
        guard body.skip(2 + 32), body.vector(lengthSize: 1) != nil, body.vector(lengthSize: 2) != nil,
            body.vector(lengthSize: 1) != nil
        else { return nil }
        var hello = ClientHello()
        guard body.count > 0 else { return hello }
        guard var extensions = body.vector(lengthSize: 2) else { return nil }
        while extensions.count > 0 {
            guard let kind = extensions.number(of: 2), let content = extensions.vector(lengthSize: 2) else {
                return nil
            }
            switch kind {
            case 0: hello.serverName = serverName(in: content)
            case 16: hello.protocols = protocols(in: content)
            default: break
            }
        }
        return hello
    }

    private static func serverName(in content: Fields) -> String? {
        var content = content
        guard var list = content.vector(lengthSize: 2), list.number(of: 1) == 0, let name = list.vector(lengthSize: 2)
        else { return nil }
        let text = String(validating: name.bytes, as: UTF8.self)?.lowercased()
        return text?.hasSuffix(".") == true ? text.map { String($0.dropLast()) } : text
    }

    private static func protocols(in content: Fields) -> [String] {
        var content = content
        guard var list = content.vector(lengthSize: 2) else { return [] }
        var protocols: [String] = []
        while let name = list.vector(lengthSize: 1) {
            if let text = String(validating: name.bytes, as: UTF8.self) { protocols.append(text) }
        }
        return protocols
    }
}

/// Reads numbers, and vectors that begin with their length.
private struct Fields {
    private(set) var bytes: ArraySlice<UInt8>

    init(_ bytes: some Collection<UInt8>) { self.bytes = Array(bytes)[...] }

    var count: Int { bytes.count }

    mutating func skip(_ count: Int) -> Bool {
        guard bytes.count >= count else { return false }
        bytes = bytes.dropFirst(count)
        return true
    }

    mutating func number(of size: Int) -> Int? {
        guard bytes.count >= size else { return nil }
        let number = bytes.prefix(size).reduce(0) { $0 << 8 | Int($1) }
        bytes = bytes.dropFirst(size)
        return number
    }

    mutating func vector(lengthSize: Int) -> Fields? {
        let start = bytes
        guard let length = number(of: lengthSize), bytes.count >= length else {
            bytes = start
            return nil
        }
        defer { bytes = bytes.dropFirst(length) }
        return Fields(bytes.prefix(length))
    }
}
