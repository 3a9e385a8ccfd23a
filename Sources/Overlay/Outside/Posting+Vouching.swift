public import Catalogue
import Primitives

extension Posting {
    private static let vouchingEndings: Set<Substring> = [
        "asc", "b2", "b3", "cer", "cert", "crt", "digest", "digests", "gpg", "key", "keyring", "md5", "meta4",
        "metalink", "minisig", "p7s", "pem", "pgp", "pub",
        "sfv", "sha", "sha1", "sha224", "sha256", "sha384", "sha512", "sig", "sign", "sigstore", "torrent", "zsync",
        "bash", "bat", "cmd", "fish", "pl", "ps1", "py", "rb", "repo", "sh", "zsh",
    ]
    /// These may be anywhere in a name.
    private static let checksumWords: Set<Substring> = [
        "b2sums", "b3sums", "checksum", "checksums", "hashes", "keyring", "md5sum", "md5sums", "sha1sum", "sha1sums",
        "sha256sum", "sha256sums",
        "sha512sum", "sha512sums", "shasums", "shasums256",
    ]
    /// Those of apt, dnf, apk, conda, Helm, Maven and of updaters. They may be compressed, and large.
    private static let indexNames: Set<String> = [
        "inrelease", "release", "releases", "packages", "sources", "repomd.xml", "apkindex.tar", "repodata.json",
        "index.yaml", "index.json",
        "maven-metadata.xml", "appcast.xml", "latest.yml", "latest.json", "keys",
    ]
    private static let compressions: Set<Substring> = ["bz2", "gz", "lz4", "xz", "zst"]

    /// Whether readers check other files by this one, or run it unchecked: checksums, signatures, keys, the index of a repository, or a
    /// small script. Whoever sends both could forge both.
    public var vouchesForOthers: Bool {
        let name = name.lowercased()
        var parts = name.split(separator: ".")
        if parts.count > 1, let last = parts.last, Self.compressions.contains(last) || last == "txt" {
            parts.removeLast()
        }
        if Self.indexNames.contains(parts.joined(separator: ".")) || parts.suffix(2) == ["db", "tar"]
            || parts.last == "db"
        {
            return true
        }
        // A larger script is an installer with its program, and a larger `.gpg` an encrypted archive.
        guard length <= .mebibytes(4) else { return false }
        return parts.last.map(Self.vouchingEndings.contains) == true || !name.contains(".") && length < .kibibytes(64)
            || name.split { "._- ".contains($0) }.contains(where: Self.checksumWords.contains)
    }
}
