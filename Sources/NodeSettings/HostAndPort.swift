public import Primitives

/// A host, by name or address, and a port, as people write them.
public struct HostAndPort: Hashable, Sendable {
    /// A DNS name in lower case, or an IP address without brackets.
    public let host: String
    public let port: UInt16

    /// The host's IP address; nil if the host is a name.
    public var address: IPAddress? { IPAddress(host) }

    public init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

    public init(_ endpoint: Endpoint) {
        self.init(host: endpoint.address.description, port: endpoint.port)
    }
}

extension HostAndPort: LosslessStringConvertible {
    /// `"example.org:8080"`, `"192.0.2.1:8080"` or `"[2001:db8::1]:8080"`.
    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    public init?(_ description: String) {
        self.init(description, defaultPort: nil)
    }

    /// - Parameter defaultPort: used if the text has no port.
    public init?(_ description: some StringProtocol, defaultPort: UInt16?) {
        guard let split = Self.split(String(description)) else { return nil }
        let port = split.port.map { Self.port($0) } ?? defaultPort
        guard let port, let host = Self.host(split.host) else { return nil }
        self.init(host: host, port: port)
    }

    /// Splits the text at the colon before the port. Brackets keep the colons of an IPv6 address together.
    private static func split(_ text: String) -> (host: String, port: String?)? {
        if text.hasPrefix("[") {
            guard let end = text.firstIndex(of: "]") else { return nil }
            let rest = text[text.index(after: end)...]
            guard rest.isEmpty || rest.hasPrefix(":") else { return nil }
            let host = String(text[text.index(after: text.startIndex)..<end])
            return host.contains(":") ? (host, rest.isEmpty ? nil : String(rest.dropFirst())) : nil
        }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2 else { return nil }
        return (String(parts[0]), parts.count == 2 ? String(parts[1]) : nil)
    }

    private static func port(_ text: String) -> UInt16? {
        guard text.utf8.allSatisfy({ (48...57).contains($0) }), let port = UInt16(text), port > 0 else { return nil }
        return port
    }

    /// Returns the canonical form of an IP address or a host name; nil if the text is neither. A name consists of
    /// letters, digits, hyphens and dots (RFC 1123, section 2.1).
    private static func host(_ text: String) -> String? {
        if let address = IPAddress(text) { return address.description }
        // If the last part is a number, this is a mistyped address, not a name.
        return labels(of: text.lowercased())?.last?.allSatisfy(\.isNumber) == false ? text.lowercased() : nil
    }

    /// The parts of a host name in lower case; nil if it is none.
    static func labels(of name: String) -> [Substring]? {
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        let isName = labels.allSatisfy { label in
            (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
                && label.utf8.allSatisfy { (97...122).contains($0) || (48...57).contains($0) || $0 == 45 }
        }
        return isName && name.utf8.count <= 253 ? labels : nil
    }
}
