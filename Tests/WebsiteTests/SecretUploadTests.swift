import Edge
import Library
import Testing

@Suite("A secret among several uploads")
struct SecretUploadTests {
    private static let key = "-----BEGIN OPENSSH PRIVATE KEY-----\n"

    private let site: Site
    private let olga: Visitor

    init() async throws {
        site = try await Site()
        olga = try await site.person("olga")
    }

    @Test func `stops the whole form, unless that is private`() async throws {
        let files = [("app", "program"), ("deploy", Self.key)]
        let refusal = try await olga.submitParts("/-/files", others: files)
        #expect(refusal.status == .conflict && refusal.text.contains("“deploy” (private key)") && names == [])
        try await olga.submitParts("/-/files", ["audience": "private"], others: files)
        #expect(names == ["app", "deploy"])
    }

    @Test func `is published if it comes alone`() async throws {
        try await olga.submitParts("/-/files", others: [("deploy", Self.key)])
        #expect(names == ["deploy"])
    }

    @Test func `waits at the node until it is confirmed`() async throws {
        var (uploads, answers) = ([String](), [String]())
        for (name, text) in [("app", "program"), ("deploy", Self.key)] {
            let upload = try #require(try await olga.createUpload(name, length: text.utf8.count).fields["Location"])
            answers.append(try await olga.append(text, to: upload + "?several=1", at: 0, isLast: true).text)
            uploads.append(upload)
        }
        #expect(answers[1] == #"{"heldBack":"private key"}"# && names == ["app"])
        _ = try await olga.append("", to: uploads[1], at: Self.key.utf8.count, isLast: true)
        #expect(names == ["app", "deploy"])
    }

    private var names: [String] { site.library.records.publications.all.map(\.name).sorted() }
}
