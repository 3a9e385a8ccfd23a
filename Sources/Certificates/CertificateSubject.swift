public import Primitives

/// A host that a certificate is for.
public enum CertificateSubject: Hashable, Sendable {
    /// A host name in lower case. `*.example.org` stands for all names that have one more label before `example.org`.
    case name(String)
    case address(IPAddress)

    /// Whether a certificate authority can check this host over HTTP or TLS. The host must be an address, or a name
    /// with at least one dot that consists only of lower-case letters, digits, dots and hyphens.
    var isCheckable: Bool {
        guard case .name(let name) = self else { return true }
        return name.contains(".") && name.utf8.count <= Self.nameLimit
            && name.utf8.allSatisfy { byte in
                (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
                    || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                    || byte == UInt8(ascii: ".") || byte == UInt8(ascii: "-")
            }
    }

    /// The longest host name that the DNS allows (RFC 1035, section 2.3.4).
    private static let nameLimit = 253
}

extension CertificateSubject: CustomStringConvertible {
    public var description: String {
        switch self {
        case .name(let name): name
        case .address(let address): "\(address)"
        }
    }
}
