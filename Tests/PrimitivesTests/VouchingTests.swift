import Primitives
import Testing

struct VouchingTests {
    private static let hash = String(repeating: "0f", count: 32)

    @Test(arguments: [
        "dists/stable/InRelease", "Packages.xz", "by-hash/SHA256/\(hash)", "Contents-udeb-amd64.gz",
        "Translation-pt_BR.bz2", "Components-arm64.yml.xz", "repodata/\(hash)-primary.xml.zck",
        "\(hash)-filelists.sqlite.bz2", "\(hash)-comps-BaseOS.x86_64.xml", "primary.xml.gz", "extra.db", "extra.files",
        "extra.files.tar.gz", "APKINDEX.tar.gz", "repodata.json.zst",
    ])
    func `applies to large indexes of repositories`(name: String) {
        #expect(Vouching.applies(toName: name, length: .megabytes(50)))
    }

    @Test(arguments: [
        "Release.gpg", "Packages.diff/Index", "repomd.xml.asc", "RPM-GPG-KEY-app-9.1", "core.db.sig", "app.sources",
        "1.0/install", "data.db", hash, "app.sigstore.json", "app.bundle", "app.intoto.jsonl", "pubkey.txt",
        "signing_key.txt", "installer.php",
    ])
    func `applies to other names only if the file is small`(name: String) {
        #expect(Vouching.applies(toName: name, length: .kibibytes(9)))
        #expect(!Vouching.applies(toName: name, length: .megabytes(90)))
    }

    @Test(arguments: [
        "", "/", "..", "a.rpm", "a-1-any.pkg.tar.zst", "translation-tool_1.0_all.deb", "contents-1.0.tar.gz",
        "files.tar.gz", "\(hash).jpg", "checksums/app.zip",
    ])
    func `does not apply to packages`(name: String) { #expect(!Vouching.applies(toName: name, length: .kibibytes(9))) }
}
