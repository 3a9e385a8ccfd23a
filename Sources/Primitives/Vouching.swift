/// Readers check other files by some files, or run them unchecked: checksums, signatures, keys, the indexes of a repository, and small
/// scripts. Whoever sends both could forge both, so these never come from outside the network.
public enum Vouching {
    /// Only indexes are longer. A larger script is an installer with its program, and a larger `.gpg` an encrypted archive.
    private static let smallLimit = ByteCount.mebibytes(4)
    /// For names that other files have too, such as databases and layers of containers.
    private static let likelyIndexLimit = ByteCount.mebibytes(64)

    private static let endings = words(
        """
        asc b2 b3 cer cert crt digest digests gpg key keyring md5 meta4 metalink minisig p7s pem pgp pub sfv sha sha1 sha224 sha256 \
        sha384 sha512 sig sign torrent zsync att bundle php bash bat cmd fish flatpakref flatpakrepo list pl ps1 py rb repo sh sources zsh
        """)
    /// These may be anywhere in a name.
    private static let tellingWords = words(
        """
        b2sums b3sums checksum checksums hashes keyring md5sum md5sums sha1sum sha1sums sha256sum sha256sums sha512sum sha512sums \
        shasums shasums256 attestation intoto provenance pubkey sigstore
        """)
    /// Titles have these too, so they count only for very short texts.
    private static let keyWords = words("gpg key keys pgp signature signatures")
    /// Those of apt, dnf, apk, conda, Helm, Maven and of updaters.
    private static let indexNames = words(
        """
        inrelease release releases packages sources repomd.xml apkindex.tar repodata.json current_repodata.json index.yaml index.json \
        maven-metadata.xml appcast.xml latest.yml latest-linux.yml latest-mac.yml latest.json keys
        """)
    /// In dnf's `repodata`, usually after a hash and a hyphen.
    private static let repodataNames = words(
        """
        primary.xml filelists.xml other.xml primary.sqlite filelists.sqlite other.sqlite updateinfo.xml prestodelta.xml comps.xml \
        modules.yaml
        """)
    /// The endings of compressed files, and `txt`.
    private static let outerEndings = words("bz2 gz lz4 lzma xz zck zst txt")

    /// Whether a file is of this kind. Of a path, only the last segment counts.
    public static func applies(toName name: String, length: ByteCount) -> Bool {
        lengthLimit(forName: name).map { length <= $0 } ?? false
    }

    /// Up to which length a file with this name is of this kind; nil if it never is.
    public static func lengthLimit(forName name: String) -> ByteCount? {
        let name = (name.utf8.split(separator: UInt8(ascii: "/")).last.map(Substring.init) ?? "").lowercased()
        var parts = name.utf8.split(separator: UInt8(ascii: ".")).map(Substring.init)
        let hasEnding = parts.count > 1
        if hasEnding, let last = parts.last, outerEndings.contains(last) { parts.removeLast() }
        guard let ending = parts.last else { return nil }
        if isIndex(parts) { return .max }
        if isLikelyIndex(parts) { return likelyIndexLimit }
        let words = name.utf8.split(whereSeparator: "._- ".utf8.contains).lazy.map(Substring.init)
        if endings.contains(ending) || name.hasPrefix("rpm-gpg-key") || words.contains(where: tellingWords.contains) {
            return smallLimit
        }
        return hasEnding && !(name.hasSuffix(".txt") && words.contains(where: keyWords.contains)) ? nil : .kibibytes(64)
    }

    private static func isIndex(_ parts: [Substring]) -> Bool {
        let name = parts.joined(separator: ".")[...]
        let first = name.utf8.prefix { $0 != UInt8(ascii: "-") }
        let plain = isHash(first) ? name.dropFirst(first.count + 1) : name
        return indexNames.contains(name) || repodataNames.contains(plain)
            || plain.hasPrefix("comps-") && parts.last == "xml"
            || parts.count == 1 && ["contents-", "translation-", "commands-"].contains(where: name.hasPrefix)
            || name.hasPrefix("components-") && parts.last == "yml"
    }

    /// apt's `by-hash`, and pacman's `core.db` and `core.files.tar.gz`.
    private static func isLikelyIndex(_ parts: [Substring]) -> Bool {
        guard parts.count > 1 else { return isHash(parts[0].utf8) }
        let ending = parts[parts.count - (parts.count > 2 && parts.last == "tar" ? 2 : 1)]
        return ending == "db" || ending == "files"
    }

    private static func isHash(_ text: Substring.UTF8View) -> Bool {
        [32, 40, 64, 128].contains(text.count) && text.allSatisfy("0123456789abcdef".utf8.contains)
    }

    private static func words(_ text: String) -> Set<Substring> { Set(text.split(separator: " ")) }
}
