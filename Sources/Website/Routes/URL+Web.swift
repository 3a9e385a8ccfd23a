import Foundation
import Primitives

extension URL {
    static let lengthLimit = 8000

    /// Nil unless the result has `http` or `https`, and a host.
    init?(web text: String, relativeTo base: URL? = nil) {
        guard !text.isEmpty, text.utf8.count <= Self.lengthLimit,
            let url = URL(string: Self.encoded(text), relativeTo: base)?.absoluteURL,
            ["http", "https"].contains(url.scheme?.lowercased()), url.host()?.isEmpty == false
        else { return nil }
        self = url
    }

    /// Encodes what follows the host, as far as it is not encoded yet. `URL` would encode the percent signs too.
    private static func encoded(_ text: String) -> String {
        let start = text.prefixMatch(of: #/(?:[A-Za-z]+:)?//[^/?#]*/#)?.output ?? ""
        let (rest, digits) = (Array(text.utf8.dropFirst(start.utf8.count)), "0123456789abcdefABCDEF".utf8)
        var (result, hasFragment) = (String(start), false)
        for (index, byte) in rest.enumerated() {
            let isKept =
                switch Unicode.Scalar(byte) {
                case "%": rest.dropFirst(index + 1).prefix(2).count(where: digits.contains) == 2
                case "#": !exchange(&hasFragment, with: true)
                case let scalar: byte < 0x80 && CharacterSet.urlQueryAllowed.contains(scalar)
                }
            result += isKept ? String(Unicode.Scalar(byte)) : String(format: "%%%02X", byte)
        }
        return result
    }

    var withoutCredentials: URL { URL(string: Credentials.removed(from: absoluteString)) ?? self }
    /// Its host and port, which tell servers apart.
    var server: String { (host()?.lowercased() ?? "") + (port.map { ":\($0)" } ?? "") }

    var isLoopback: Bool { host()?.lowercased() == "localhost" || host().flatMap { IPAddress($0) }?.isLoopback == true }
    /// Names other than `localhost` are not resolved.
    var isPrivate: Bool { isLoopback || host().flatMap { IPAddress($0) }?.isPrivate == true }
}
