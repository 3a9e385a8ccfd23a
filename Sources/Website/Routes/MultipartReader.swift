import Edge
import Glibc

/// Reads a form with files (`multipart/form-data`, RFC 7578) while it arrives, so that files of any size need little
/// memory.
struct MultipartReader {
    struct Part: Equatable {
        var name: String
        /// Nil unless the part is a file.
        var fileName: String?
    }

    private static let headLimit = 4096
    private static let malformed = HTTPError(.badRequest, "The form cannot be read.")

    private let body: WebRequestBody
    /// A line break, two hyphens and the boundary.
    private let delimiter: [UInt8]
    /// The first delimiter has no line break before it, so one is added.
    private var buffer = Array("\r\n".utf8)
    private var isInContent = true
    private var isAtEnd = false
    private var unread: Int

    init(_ body: WebRequestBody, length: Int, contentType: String?) throws(HTTPError) {
        guard let contentType, contentType.lowercased().hasPrefix("multipart/form-data"),
            let boundary = Self.parameter("boundary", in: contentType), (1...70).contains(boundary.utf8.count)
        else { throw HTTPError(.unsupportedMediaType, "The form has to be sent as multipart/form-data.") }
        self.body = body
        delimiter = Array("\r\n--\(boundary)".utf8)
        unread = length
    }

    /// The current part has at most this many more bytes.
    var remaining: Int { unread + buffer.count }

    /// Skips the rest of the current part, and reads the head of the next one. Nil after the last part.
    mutating func nextPart() async throws(HTTPError) -> Part? {
        guard !isAtEnd else { return nil }
        var skipped = 0
        while let bytes = try await nextBytes() {
            skipped += bytes.count
            guard skipped <= Form.byteLimit else { throw Self.malformed }
        }
        while buffer.count < 2 { try await readMore() }
        guard !buffer.starts(with: "--".utf8) else {
            isAtEnd = true
            // A line break follows. The connection can be used again only if it is read.
            if unread <= 2 { _ = try await body.next() }
            return nil
        }
        let emptyLine = Array("\r\n\r\n".utf8)
        while position(of: emptyLine) == nil, buffer.count <= Self.headLimit { try await readMore() }
        guard let end = position(of: emptyLine), end <= Self.headLimit else { throw Self.malformed }
        guard let head = String(validating: buffer[..<end], as: UTF8.self) else { throw Form.notUTF8 }
        buffer.removeFirst(end + emptyLine.count)
        isInContent = true
        let lines = head.split(separator: "\r\n")
        guard let line = lines.first(where: { $0.lowercased().hasPrefix("content-disposition:") }).map(String.init),
            let name = Self.parameter("name", in: line)
        else { throw Self.malformed }
        // Browsers write a quotation mark in a name as %22.
        return Part(name: name, fileName: Self.parameter("filename", in: line)?.replacing("%22", with: "\""))
    }

    /// The next bytes of the current part; nil at its end.
    mutating func nextBytes() async throws(HTTPError) -> [UInt8]? {
        while isInContent {
            let end = position(of: delimiter)
            // The last bytes may be the beginning of a delimiter.
            let bytes = Array(buffer.prefix(end ?? max(0, buffer.count - delimiter.count)))
            buffer.removeFirst(bytes.count + (end == nil ? 0 : delimiter.count))
            isInContent = end == nil
            if !bytes.isEmpty { return bytes }
            if isInContent { try await readMore() }
        }
        return nil
    }

    /// The rest of the current part as text.
    mutating func text(limit: Int = Form.byteLimit) async throws(HTTPError) -> String {
        var all: [UInt8] = []
        while let bytes = try await nextBytes() {
            all += bytes
            guard all.count <= limit else {
                throw HTTPError(.contentTooLarge, "A field of the form is too long.")
            }
        }
        guard let text = String(validating: all, as: UTF8.self) else { throw Form.notUTF8 }
        return text
    }

    private mutating func readMore() async throws(HTTPError) {
        guard let bytes = try await body.next() else { throw Self.malformed }
        buffer += bytes
        unread -= bytes.count
    }

    private func position(of pattern: [UInt8]) -> Int? {
        buffer.withUnsafeBytes { bytes in
            guard let start = bytes.baseAddress else { return nil }
            var offset = 0
            while bytes.count - offset >= pattern.count,
                let found = memchr(start + offset, Int32(pattern[0]), bytes.count - offset - pattern.count + 1)
            {
                offset = start.distance(to: found)
                if memcmp(found, pattern, pattern.count) == 0 { return offset }
                offset += 1
            }
            return nil
        }
    }

    /// The value of a parameter in a header field, without its quotation marks.
    private static func parameter(_ name: String, in field: String) -> String? {
        var isQuoted = false
        let items = field.utf8.split { byte in
            if byte == UInt8(ascii: "\"") { isQuoted.toggle() }
            return byte == UInt8(ascii: ";") && !isQuoted
        }
        for item in items {
            let pair = item.drop { $0 == UInt8(ascii: " ") }.split(separator: UInt8(ascii: "="), maxSplits: 1)
            guard pair.count == 2, String(decoding: pair[0], as: UTF8.self).lowercased() == name else { continue }
            return String(decoding: pair[1].filter { $0 != UInt8(ascii: "\"") }, as: UTF8.self)
        }
        return nil
    }
}
