import Catalogue
import Foundation

/// Finds the media types of files by their file name extensions.
public enum MediaType {
    public static let unknown = "application/octet-stream"
    /// The longest media type in a posting, in bytes.
    public static let limit = 127

    /// The type for the extension of a name, or `unknown`.
    public static func of(name: String) -> String {
        if let type = MediaTypeTable.common.type(of: name) { return type }
        guard let type = system.type(of: name), isWellFormed(type) else { return unknown }
        return type
    }

    /// Whether the text is a type and a subtype of RFC 9110, section 8.3.1, perhaps with parameters.
    public static func isWellFormed(_ text: String) -> Bool {
        guard text.utf8.count <= limit, text.utf8.allSatisfy({ (32..<127).contains($0) }) else { return false }
        let parts = text.prefix { $0 != ";" }.split(separator: "/" as Character, omittingEmptySubsequences: false)
        return parts.count == 2
            && parts.allSatisfy {
                !$0.isEmpty && $0.allSatisfy { $0.isLetter || $0.isNumber || "_!#$%&'*+.^`|~-".contains($0) }
            }
    }

    /// The types of less common extensions, from this machine's table.
    private static let system: MediaTypeTable = {
        guard let handle = FileHandle(forReadingAtPath: "/etc/mime.types") else { return MediaTypeTable("") }
        defer { try? handle.close() }
        return MediaTypeTable(String(decoding: (try? handle.read(upToCount: systemLimit)) ?? Data(), as: UTF8.self))
    }()
    /// The most bytes that are read from `/etc/mime.types`. A table of all registered types has a hundredth of this
    /// size.
    private static let systemLimit = 8 << 20
}
