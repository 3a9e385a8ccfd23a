import NIOCore
import Primitives
import Routing
import Serving
import Transport

/// The response that sends a reader to a holder. deploy/manual/http.md has its parameters.
struct Redirect {
    static let body: StaticString = "The file is at the address in the Location field; curl follows it with -L.\n"

    let resource: Resource
    let holder: ShortID
    /// Empty for this node.
    let url: String
    let tried: [ShortID]
    let isForPart: Bool
    /// The path that the reader has asked for, here or before a redirect. See `HTTPRequestHead.neighbour`.
    let path: [UInt8]?
    /// A request may have waited long for a bucket since its resource was found, and a token holds only for a minute.
    let time: WallTime

    /// The head up to the notes.
    fileprivate func writeBeginning(into buffer: inout ByteBuffer, _ tokens: RedirectHistoryTokens, date: [UInt8]) {
        let (link, file) = (resource.link, resource.file)
        buffer.beginHead(.found, date: date)
        buffer.writeStaticString("Location: ")
        buffer.write(url: url.utf8)
        // The other node sends the file under the name in the link.
        buffer.writePath(of: link, name: link.name.isEmpty ? Array(file.name.utf8) : link.name)
        buffer.writeStaticString("?via=")
        buffer.writeString(tokens.token(for: file.id, tried: tried, then: holder, at: time))
        if let account = resource.account { buffer.write(url: "&by=\(account)".utf8) }
        if isForPart { buffer.writeStaticString("&part") }
        if let since = resource.since { buffer.write(url: "&since=\(since)".utf8) }
    }

    /// The rest of the head, without the field `Connection` and the empty line.
    fileprivate func writeEnd(into buffer: inout ByteBuffer) {
        if let version = resource.version { buffer.writeString("&is=\(version.tag).\(version.modified)") }
        if let mark = resource.pathMark {
            buffer.writeStaticString("&for=")
            buffer.write(hexadecimal: mark)
        }
        for field in PathFile.travellingFields {
            guard let value = resource.fields[field.name] else { continue }
            buffer.writeString("&\(field.parameter)=")
            buffer.write(encodingSegment: value.utf8)
        }
        let site = resource.path?.siteFields
        if let lines = site?.values(of: "cache-control"), !lines.isEmpty {
            buffer.writeStaticString("&cache=")
            buffer.write(encodingSegment: lines.joined(separator: ", ").utf8)
        }
        if let path {
            buffer.writeStaticString("&at=")
            buffer.write(encodingPath: path)
        }
        buffer.writeStaticString("\r\nCache-Control: no-store\r\n")
        if let site {
            for field in site where !["cache-control", "expires"].contains(field.name.lowercased()) {
                buffer.write(field: (field.name, field.value))
            }
        } else {
            buffer.writeStaticString("Access-Control-Allow-Origin: *\r\n")
        }
        buffer.writeEntityTag(resource.tag)
        buffer.writeStaticString("Content-Type: text/plain; charset=utf-8\r\nX-Content-Type-Options: nosniff\r\n")
        buffer.write(field: "Content-Length: ", decimal: Int64(Self.body.utf8CodeUnitCount))
    }
}

/// The redirects that one event loop has written in this second. A crowd asks for the same few links.
struct RedirectTexts {
    /// A redirect without a path, for a reader who has had none before.
    private final class Text {
        /// For a private file, this depends on both parts of the link.
        let file: FileID
        let name: [UInt8]
        let (account, since): (String?, Int64?)
        let (holder, url): (ShortID, String)
        let second: Int64
        /// The notes belong at `gap`.
        let (bytes, gap): ([UInt8], Int)

        init(of redirect: Redirect, in second: Int64, _ bytes: [UInt8], gap: Int) {
            let resource = redirect.resource
            (file, name, account, since) = (resource.link.file, resource.link.name, resource.account, resource.since)
            (holder, url, self.second, self.bytes, self.gap) = (redirect.holder, redirect.url, second, bytes, gap)
        }

        func fits(_ redirect: Redirect, in second: Int64) -> Bool {
            let resource = redirect.resource
            return second == self.second && file == resource.link.file && holder == redirect.holder
                && url == redirect.url
                && name == resource.link.name && account == resource.account && since == resource.since
        }
    }

    /// Longer heads are not kept. With usual links, a full table takes 0.4 MB.
    private static let lengthLimit = 1024
    private var texts = FixedSizeTable<Text>(size: 512)
    private var date = HTTPDate()

    /// Writes the head, without the field `Connection` and the empty line.
    mutating func write(
        _ redirect: Redirect, _ notes: RedirectNotes, into buffer: inout ByteBuffer,
        tokens: () -> RedirectHistoryTokens
    ) {
        let resource = redirect.resource
        let (key, second) = (
            SeededGenerator.mix(resource.link.file.bytes.words.0 ^ redirect.holder.word),
            redirect.time.milliseconds / 1000
        )
        let isUsual =
            redirect.tried.isEmpty && !redirect.isForPart && redirect.path == nil && resource.version == nil
            && resource.pathMark == nil
        if isUsual, let text = texts[key], text.fits(redirect, in: second) {
            return text.bytes.withUnsafeBytes { bytes in
                buffer.writeBytes(UnsafeRawBufferPointer(rebasing: bytes[..<text.gap]))
                notes.write(into: &buffer)
                buffer.writeBytes(UnsafeRawBufferPointer(rebasing: bytes[text.gap...]))
            }
        }
        let start = buffer.writerIndex
        redirect.writeBeginning(into: &buffer, tokens(), date: date.text(at: redirect.time))
        let gap = buffer.writerIndex
        notes.write(into: &buffer)
        let rest = buffer.writerIndex
        redirect.writeEnd(into: &buffer)
        // Among many files, the texts of this second would replace each other before any is used again.
        guard isUsual, buffer.writerIndex - start <= Self.lengthLimit, texts.hasRoom(for: key, below: second),
            var bytes = buffer.getBytes(at: start, length: buffer.writerIndex - start)
        else { return }
        bytes.removeSubrange(gap - start..<rest - start)
        texts.set(Text(of: redirect, in: second, bytes, gap: gap - start), for: key, rank: second)
    }
}

extension RedirectNotes {
    fileprivate func write(into buffer: inout ByteBuffer) {
        if let sender {
            buffer.writeStaticString("&from=")
            buffer.write(hexadecimal: sender.word)
        }
        if isFull { buffer.writeStaticString("&full") }
        guard let back else { return }
        buffer.writeStaticString("&back=")
        buffer.write(decimal: Int64(back.milliseconds))
        buffer.writeStaticString(".")
        buffer.write(hexadecimal: back.node.word)
    }
}

extension WayBack {
    /// Reads the parameter `back`: the milliseconds, a full stop, and the node.
    init?(_ text: String) {
        let parts = text.split(separator: ".")
        guard parts.count == 2, let milliseconds = UInt32(parts[0]), let node = UInt64(parts[1], radix: 16) else {
            return nil
        }
        self.init(node: ShortID(node), milliseconds: milliseconds)
    }
}
