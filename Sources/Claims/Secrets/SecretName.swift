/// What a file's name says about its content.
public struct SecretName: Sendable {
    /// Formats whose files have no room for a key or a dump at their beginning, once they are this long.
    private static let longestKey: Int64 = 64 << 10
    private static let media = set(
        "aac apk avi avif deb dmg epub exe flac gif heic img iso jar jpeg jpg m4a m4s m4v mkv mov mp3 mp4 msi ogg ogv opus "
            + "pdf png qcow2 rpm tif tiff ts wav webm webp whl")
    /// The rule cannot look into these.
    private static let packed = set("7z bz2 lz4 rar tgz xz zip zst")
    /// These endings follow the one that tells the format.
    private static let wrappers = packed.union(set("backup bak gz old orig save tar"))
    /// In these formats, the secret may follow many certificates or tables.
    private static let lengthy = set("crt jks keystore pem sql")
    private static let usual = lengthy.union(set("cnf db dump env kdbx key p12 pfx ppk sqlite sqlite3"))

    /// The part before the first dot. All parts are in lower case.
    let stem: Substring
    /// The last ending that is not one of compression or of a backup; empty if there is none.
    let format: Substring
    /// Whether it is compressed otherwise than by gzip, or an archive of several files.
    let isPacked: Bool
    private let words: [Substring]

    public init(_ name: String) {
        let whole = name.lowercased()
        let parts = whole.split { ".~#".contains($0) }
        let wrapping = parts.dropFirst().reversed().prefix { Self.wrappers.contains($0) || $0.allSatisfy(\.isNumber) }
        (stem, format) = (parts.first ?? "", parts.dropFirst().dropLast(wrapping.count).last ?? "")
        isPacked = wrapping.contains(where: Self.packed.contains) || wrapping.contains("tar") && wrapping.contains("gz")
        words = whole.split { !$0.isLetter && !$0.isNumber }
    }

    /// How many of a file's first bytes `Privacy(of:head:isWhole:)` needs, at most.
    public func headLength(ofFileWith length: Int64) -> Int {
        guard length <= Self.longestKey || !isPacked && !Self.media.contains(format) else { return 0 }
        return Self.lengthy.contains(format) ? 256 << 10 : 16 << 10
    }

    /// Whether secrets often have such a name. This is for files that cost allowance to read.
    public var isUsualForSecrets: Bool {
        Self.usual.contains(format) || has("id htpasswd netrc shadow passwords credentials secrets config dump backup")
    }

    /// - Parameter list: words with spaces between them.
    func has(_ list: StaticString) -> Bool { words.contains { list.lists($0) } }

    private static func set(_ list: String) -> Set<Substring> { Set(list.split(separator: " ")) }
}

extension StaticString {
    /// Whether the word is one of those that this text has between its spaces.
    func lists(_ word: Substring) -> Bool {
        withUTF8Buffer { $0.split(separator: UInt8(ascii: " ")).contains { $0.elementsEqual(word.utf8) } }
    }
}
