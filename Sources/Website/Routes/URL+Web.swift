import Foundation
import Primitives

extension URL {
    /// Nil unless the result has `http` or `https`, and a host.
    init?(web text: String, relativeTo base: URL? = nil) {
        // `URL` would encode the percent signs too, if the text has other characters that need it.
        let encoded = text.addingPercentEncoding(
            withAllowedCharacters: .urlQueryAllowed.union(CharacterSet(charactersIn: "%#[]")))
        guard !text.isEmpty,
            let url = URL(string: text.contains("%") ? encoded ?? text : text, relativeTo: base)?.absoluteURL,
            ["http", "https"].contains(url.scheme?.lowercased()), url.host()?.isEmpty == false
        else { return nil }
        self = url
    }

    var isLoopback: Bool { host()?.lowercased() == "localhost" || host().flatMap { IPAddress($0) }?.isLoopback == true }
    /// Names other than `localhost` are not resolved.
    var isPrivate: Bool { isLoopback || host().flatMap { IPAddress($0) }?.isPrivate == true }
}
