import Edge
import Primitives
import Synchronization
import Testing

@testable import Website

@Suite("Forms with files")
struct MultipartReaderTests {
    private static let content = "a\r\n--bound\r\n--boundarx\r\r\n-"
    private static let form = Array(
        """
        --boundary\r
        Content-Disposition: form-data; name="token"\r
        \r
        secret\r
        --boundary\r
        content-disposition: form-data; filename="a; name=%22ü%22.txt"; name="files"\r
        Content-Type: text/plain\r
        \r
        \(content)\r
        --boundary\r
        Content-Disposition: form-data; name="empty"\r
        \r
        \r
        --boundary--\r

        """.utf8)

    /// The names, file names and contents of the parts, when the bytes arrive in pieces of this size.
    private func read(_ bytes: [UInt8], size: Int) async throws(HTTPError) -> [[String?]] {
        let rest = Mutex(bytes[...])
        let body = WebRequestBody {
            rest.withLock { rest in
                defer { rest = rest.dropFirst(size) }
                return rest.isEmpty ? nil : Array(rest.prefix(size))
            }
        }
        var reader = try MultipartReader(
            body, length: bytes.count, contentType: "multipart/form-data; boundary=boundary")
        var parts: [[String?]] = []
        while let part = try await reader.nextPart() {
            parts.append([part.name, part.fileName, try await reader.text()])
        }
        return parts
    }

    @Test
    func `are read the same wherever the packets end`() async throws {
        let parts: [[String?]] = [
            ["token", nil, "secret"], ["files", "a; name=\"ü\".txt", Self.content], ["empty", nil, ""],
        ]
        for size in 1...Self.form.count { #expect(try await read(Self.form, size: size) == parts) }
    }

    @Test
    func `are refused if they end early`() async {
        for length in 0..<Self.form.count - 2 {
            await #expect(throws: HTTPError.self) { try await read(Array(Self.form.prefix(length)), size: 7) }
        }
    }

    @Test
    func `never yield more bytes than they have, whatever is changed in them`() async {
        var generator = SeededGenerator(seed: 1)
        for _ in 0..<2000 {
            var form = Self.form
            for _ in 0..<3 {
                form[.random(in: form.indices, using: &generator)] = Self.form.randomElement(using: &generator) ?? 0
            }
            let parts = (try? await read(form, size: .random(in: 1...50, using: &generator))) ?? []
            #expect(parts.joined().reduce(0) { $0 + ($1?.utf8.count ?? 0) } < form.count)
        }
    }

    @Test
    func `have heads and fields of limited length`() async {
        let head = "--boundary\r\nContent-Disposition: form-data; name=a"
        let long = String(repeating: "a", count: 100_000)
        for form in ["\(head)\(long)\r\n\r\n\r\n--boundary--", "\(head)\r\n\r\n\(long)\r\n--boundary--"] {
            await #expect(throws: HTTPError.self) { try await read(Array(form.utf8), size: 1000) }
        }
    }
}
