import NIOCore
import Primitives
import Routing

// Response heads are written directly into the output buffer, without dictionaries or strings.
extension ByteBuffer {
    /// Writes the status line and the fields that every response has.
    mutating func beginHead(_ status: HTTPStatus, phrase: StaticString? = nil, date: [UInt8]) {
        writeStaticString("HTTP/1.1 ")
        write(decimal: Int64(status.rawValue))
        writeStaticString(" ")
        writeStaticString(phrase ?? status.phrase)
        writeStaticString("\r\nDate: ")
        writeBytes(date)
        writeStaticString("\r\n")
    }

    /// `field` is a name, a colon and a space.
    mutating func write(field: StaticString, _ value: StaticString) {
        writeStaticString(field)
        writeStaticString(value)
        writeStaticString("\r\n")
    }

    mutating func write(field: StaticString, _ value: some Sequence<UInt8>) {
        writeStaticString(field)
        writeBytes(value)
        writeStaticString("\r\n")
    }

    mutating func write(field: StaticString, decimal: Int64) {
        writeStaticString(field)
        write(decimal: decimal)
        writeStaticString("\r\n")
    }

    /// Leaves out control characters, so that a value cannot add fields to the head.
    mutating func write(field: (name: String, value: String)) {
        writeBytes("\(field.name): \(field.value)".utf8.filter { $0 >= 0x20 && $0 != 0x7F })
        writeStaticString("\r\n")
    }

    mutating func writeEntityTag(_ file: FileID, isWeak: Bool = false) {
        writeStaticString(isWeak ? "ETag: W/\"" : "ETag: \"")
        write(base32: file)
        writeStaticString("\"\r\n")
    }

    /// Writes the fields that describe a file.
    /// - Parameters:
    ///   - isNamed: whether they have the file's name.
    ///   - parts: set if the body has several ranges.
    mutating func writeFields(of request: FileRequest, isNamed: Bool, parts: RangeParts? = nil) {
        let (file, path) = (request.file, request.resource.path)
        if let path, path.siteFields != nil, let type = parts?.mediaType ?? path.mediaType {
            // At its own host, the site decides what browsers do with the file.
            write(field: ("Content-Type", type))
            write(field: ("Content-Disposition", path.fields["Content-Disposition"] ?? "inline"))
        } else {
            writeContent(
                ContentHeaders(of: request.resource), type: parts?.mediaType,
                disposition: isNamed ? path?.fields["Content-Disposition"] : "attachment")
        }
        let isCompressed = request.compressed != nil
        writeStaticString(isCompressed ? "Content-Encoding: gzip\r\n" : "Accept-Ranges: bytes\r\n")
        if parts == nil, case .part(let part, _) = request.range {
            writeStaticString("Content-Range: bytes ")
            write(decimal: part.lowerBound)
            writeStaticString("-")
            write(decimal: part.upperBound - 1)
            writeStaticString("/")
            write(decimal: file.length.bytes)
            writeStaticString("\r\n")
        }
        request.resource.writeValidity(into: &self, isWeak: isCompressed)
        if !isCompressed, let digest = file.sha256 {
            writeStaticString("Repr-Digest: sha-256=:")
            write(base64: digest)
            writeStaticString(":\r\n")
        }
        for field in request.resource.fields.sorted(by: <) where !["Content-Disposition", "Age"].contains(field.key) {
            write(field: (field.key, field.value))
        }
        if let path, path.source != nil, path.body == nil { write(field: "Potluck-File: ", file.id.description.utf8) }
        // Without this field, nginx would buffer the whole file before the reader downloads it, and this node would pay
        // for bytes that may never be read.
        write(field: "X-Accel-Buffering: ", "no")
    }

    /// - Parameters:
    ///   - type: replaces that of `content`.
    ///   - disposition: replaces it too, and must make the file a download.
    mutating func writeContent(_ content: ContentHeaders, type: String? = nil, disposition: String? = nil) {
        write(field: "Content-Type: ", (type ?? content.mediaType).utf8)
        write(field: "Content-Disposition: ", (disposition ?? content.disposition).utf8)
        write(field: "X-Content-Type-Options: ", "nosniff")
        // Should a browser show such a file despite its disposition, the file still cannot run scripts in this origin.
        if content.mayHaveScripts { write(field: "Content-Security-Policy: ", "sandbox") }
    }

    /// A path can lead to another file at any moment, unless its origin or its owner says otherwise.
    mutating func writeCaching(of path: PathFile) {
        writeCaching(for: path.lifetime.components.seconds)
        if let age = path.fields["Age"] { write(field: "Age: ", age.utf8) }
    }

    /// The content of a link never changes, but the file may be withdrawn. So caches keep the file for a day at most.
    /// - Parameter lifetime: the time until the link expires; nil if it never does.
    mutating func writeCaching(of link: RequestedLink, lifetime: Duration?) {
        if link.key != nil {
            write(field: "Cache-Control: ", "private, no-store, no-transform")
        } else if let seconds = lifetime?.components.seconds {
            writeCaching(for: min(seconds, 86_400))
        } else {
            write(field: "Cache-Control: ", "public, max-age=86400, immutable, no-transform")
        }
        // Without a name, the link leads browsers to the file's page.
        if link.name.isEmpty { write(field: "Vary: ", "Accept") }
    }

    private mutating func writeCaching(for seconds: Int64) {
        writeStaticString("Cache-Control: public, max-age=")
        write(decimal: max(0, seconds))
        writeStaticString(", must-revalidate, no-transform\r\n")
    }

    /// Allows pages of any site to read files from here.
    mutating func writeSharing() {
        write(field: "Access-Control-Allow-Origin: ", "*")
        write(
            field: "Access-Control-Expose-Headers: ",
            "Accept-Ranges, Content-Disposition, Content-Range, ETag, Repr-Digest")
        write(field: "Cross-Origin-Resource-Policy: ", "cross-origin")
    }

    /// Writes the last fields and the empty line.
    mutating func endHead(contentLength: Int64?, keepsAlive: Bool) {
        if let contentLength { write(field: "Content-Length: ", decimal: contentLength) }
        if !keepsAlive { writeStaticString("Connection: close\r\n") }
        writeStaticString("\r\n")
    }

    mutating func write(decimal number: Int64) {
        precondition(number >= 0, "lengths and statuses are not negative")
        writeWithUnsafeMutableBytes(minimumWritableBytes: 19) { target in
            var count = 1
            var power: Int64 = 10
            while count < 19, number >= power {
                count += 1
                power = power.multipliedReportingOverflow(by: 10).partialValue
            }
            var rest = number
            for index in stride(from: count - 1, through: 0, by: -1) {
                target[index] = UInt8(truncatingIfNeeded: rest % 10) + UInt8(ascii: "0")
                rest /= 10
            }
            return count
        }
    }

    mutating func write(hexadecimal word: UInt64) {
        let digits: StaticString = "0123456789abcdef"
        writeWithUnsafeMutableBytes(minimumWritableBytes: 16) { target in
            for index in 0..<16 { target[index] = digits.utf8Start[Int(word &>> UInt64(60 - 4 * index) & 15)] }
            return 16
        }
    }

    /// Writes a URL from a client or another node. Characters that are not allowed in a URL are percent-encoded.
    /// Otherwise, a line break in the URL could add fields to the head.
    mutating func write(url: some Collection<UInt8>) {
        write(url, encodingAllBut: URLCharacters.isAllowed)
    }

    /// Writes `/f/<FileID>/<name>`, the path of links.
    mutating func writePath(of file: FileID, name: some Collection<UInt8>) {
        writeStaticString("/f/")
        write(base32: file)
        writeStaticString("/")
        write(encodingSegment: name)
    }

    /// Writes text as one path segment, with everything but unreserved characters percent-encoded.
    mutating func write(encodingSegment text: some Collection<UInt8>) {
        write(text, encodingAllBut: URLCharacters.isUnreserved)
    }

    /// Writes a slash before each segment of a decoded path.
    mutating func write(encodingPath path: [UInt8]) {
        for segment in path.split(separator: UInt8(ascii: "/")) {
            writeStaticString("/")
            write(encodingSegment: segment)
        }
    }

    /// Writes all bytes in one call. If they were written one by one, the buffer would check its capacity and storage
    /// for each byte.
    private mutating func write(_ bytes: some Collection<UInt8>, encodingAllBut isPlain: ASCIISet) {
        let hexadecimal = URLCharacters.hexadecimal
        writeWithUnsafeMutableBytes(minimumWritableBytes: 3 * bytes.count) { target in
            var count = 0
            for byte in bytes {
                if isPlain[byte] {
                    target[count] = byte
                    count += 1
                } else {
                    target[count] = UInt8(ascii: "%")
                    target[count + 1] = hexadecimal[Int(byte >> 4)]
                    target[count + 2] = hexadecimal[Int(byte & 15)]
                    count += 3
                }
            }
            return count
        }
    }

    /// Base64 of RFC 4648, section 4, with padding.
    mutating func write(base64 digest: Bytes32) {
        let (alphabet, bytes) = (URLCharacters.base64, digest.array + [0])
        writeWithUnsafeMutableBytes(minimumWritableBytes: 44) { target in
            for index in 0..<43 {
                let (byte, bit) = (6 * index / 8, 6 * index % 8)
                target[index] = alphabet[(Int(bytes[byte]) << 8 | Int(bytes[byte + 1])) >> (10 - bit) & 63]
            }
            target[43] = UInt8(ascii: "=")
            return 44
        }
    }
}

private enum URLCharacters {
    static let hexadecimal = Array("0123456789ABCDEF".utf8)
    static let base64 = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
    static let isUnreserved = ASCIISet(lettersDigitsAnd: "-._~")
    static let isAllowed = ASCIISet(lettersDigitsAnd: "-._~:/?#[]@!$&'()*+,;=%")
}
