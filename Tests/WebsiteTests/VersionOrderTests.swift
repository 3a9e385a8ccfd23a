import Testing

@testable import Website

struct VersionOrderTests {
    @Test(arguments: ["", ".tar.gz", "-linux.zip", "_amd64.deb"])
    func `orders versions`(ending: String) {
        let names = [
            "1.1.1", "1.2", "1.09", "1.9", "1.10", "2.0.dev1", "2.0a1", "2.0-beta.2", "2.0-beta.11", "2.0-RC1",
            "2.0~rc2",
            "2.0rc10", "2.0", "2.0.1~git5", "2.0.1", "2.0.1a", "10.0", String(repeating: "9", count: 300),
        ].map { "app-" + $0 + ending }
        #expect(names.reversed().sorted { VersionOrder($0) < VersionOrder($1) } == names)
    }

    @Test func `orders other names by their letters`() {
        let names = ["", "0", "1", "1-", "1-devel", "1.", "a.zip", "a.zip.asc", "B", "b", "é"]
        #expect(names.reversed().sorted { VersionOrder($0) < VersionOrder($1) } == names)
    }
}
