/// Names and passwords in URLs, as in `https://anna:sesame@example.org/`.
enum Credentials {
    struct Login: Hashable {
        /// What stands before the `@`.
        let text: String
        let host: String
    }

    /// The logins in all URLs of a text.
    static func logins(in text: String) -> [Login] { places(in: Array(text.utf8)).map(\.login) }

    static func removed(from text: String, where isSecret: (Login) -> Bool = { _ in true }) -> String {
        guard text.utf8.contains(UInt8(ascii: "@")) else { return text }
        let bytes = Array(text.utf8)
        var (result, next) = ([UInt8](), 0)
        for (login, range) in places(in: bytes) where isSecret(login) {
            result += bytes[next..<range.lowerBound]
            next = range.upperBound
        }
        return String(decoding: result + bytes[next...], as: UTF8.self)
    }

    private static func places(in bytes: [UInt8]) -> [(login: Login, range: Range<Int>)] {
        var places: [(Login, Range<Int>)] = []
        for colon in bytes.indices where bytes[colon] == UInt8(ascii: ":") && bytes[colon...].starts(with: "://".utf8) {
            let authority = bytes[(colon + 3)...].prefix { $0 > 0x20 && !"/?#\"<>".utf8.contains($0) }
            guard let at = authority.lastIndex(of: UInt8(ascii: "@")) else { continue }
            let login = Login(
                text: String(decoding: authority[..<at], as: UTF8.self),
                host: String(decoding: authority[(at + 1)...], as: UTF8.self))
            places.append((login, authority.startIndex..<at + 1))
        }
        return places
    }
}

extension Credentials.Login {
    /// A name alone can be harmless, as in a GUID.
    var hasPassword: Bool { text.contains(":") }
}
