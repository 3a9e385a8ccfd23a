import Foundation

/// The tokens in the address of a private feed, such as the value of `?auth=`.
struct ListenerKeys {
    private static let names: Set = ["auth", "key", "apikey", "authkey", "sig", "pass", "pw", "access", "jwt"]
    private static let partsOfNames = ["token", "secret", "passw", "signature"]
    /// In a path, a long segment after one of these is a key.
    private static let folders: Set = ["private", "token", "auth", "premium", "members"]
    private static let leastLength = (inPath: 12, toHide: 6)

    private var keys: [String] = []

    var isEmpty: Bool { keys.isEmpty }

    mutating func add(from url: URL?) {
        guard let url else { return }
        for pair in (url.query() ?? "").split(separator: "&") {
            let (name, value) = (pair.prefix { $0 != "=" }.lowercased(), pair.drop { $0 != "=" }.dropFirst())
            let words = name.split { !$0.isLetter }.map(String.init)
            if !Self.names.isDisjoint(with: words) || Self.partsOfNames.contains(where: name.contains) {
                keys.append(String(value))
            }
        }
        let segments = url.path().split(separator: "/")
        guard let folder = segments.firstIndex(where: { Self.folders.contains($0.lowercased()) }) else { return }
        keys += segments[(folder + 1)...].map { String($0.prefix { $0 != "." }) }.filter {
            $0.count >= Self.leastLength.inPath
        }
    }

    /// A text with placeholders for the keys.
    func hidden(in text: String) -> String {
        keys.enumerated().reduce(text) { text, key in
            key.element.count < Self.leastLength.toHide
                ? text : text.replacingOccurrences(of: key.element, with: "hidden-key-\(key.offset)-")
        }
    }

    func restored(in url: URL) -> URL {
        let text = keys.enumerated().reduce(url.absoluteString) {
            $0.replacingOccurrences(of: "hidden-key-\($1.offset)-", with: $1.element)
        }
        return URL(string: text) ?? url
    }
}
