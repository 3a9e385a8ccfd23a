import Hummingbird
import NIOCore
import Operations
import Primitives

/// Writes the list of files bit by bit, with the bytes that `JSONEncoder` would write. That encoder is far slower,
/// and needs the whole list in memory.
struct FileListJSON {
    let isIndented: Bool
    private var text: [UInt8] = []
    private var depth = 0
    private var isFirst = true
    /// Neighbours in the list often have the same time, which is slow to format.
    private var lastTime: (time: WallTime, text: String)?

    private static let filesPerChunk = 256

    init(isIndented: Bool) {
        self.isIndented = isIndented
        open("[")
    }

    /// - Parameter isPrinted: whether to send only the list, indented; otherwise it is the value of an `Answer`.
    static func response(_ list: FileList, isPrinted: Bool) throws -> Response {
        guard isPrinted || list.ids.count > filesPerChunk else {
            return try Response(status: .ok, json: Answer(list.views(of: list.ids)))
        }
        let body = ResponseBody { writer in
            let head = #"{"api":\#(AdminAPI.version),"software":"\#(PotluckVersion.version)","value":"#
            if !isPrinted { try await writer.write(ByteBuffer(string: head)) }
            var json = FileListJSON(isIndented: isPrinted)
            var views: [FileView] = []
            for start in stride(from: 0, to: list.ids.count + filesPerChunk, by: filesPerChunk) {
                async let next = list.views(of: list.ids.dropFirst(start).prefix(filesPerChunk))
                if !views.isEmpty { try await writer.write(ByteBuffer(bytes: json.bytes(of: views))) }
                views = await next
            }
            try await writer.write(ByteBuffer(bytes: json.end() + (isPrinted ? "\n" : "}").utf8))
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: Response.jsonFields, body: body)
    }

    mutating func bytes(of files: [FileView]) -> [UInt8] {
        text.reserveCapacity(700 * files.count)
        for file in files { write(file) }
        return exchange(&text, with: [])
    }

    mutating func end() -> [UInt8] {
        close("]")
        return text
    }

    private mutating func write(_ file: FileView) {
        beginItem()
        open("{")
        key("copy")
        open("{")
        write("pieceCount", file.copy.pieceCount)
        write("pieces", file.copy.pieces)
        write("state", file.copy.state.rawValue)
        close("}")
        write("expires", file.expires?.iso8601)
        write("id", file.id.description)
        write("isDeniedForLegalReasons", file.isDeniedForLegalReasons)
        write("isOwn", file.isOwn)
        write("isPrivate", file.isPrivate)
        write("length", Int(file.length.bytes))
        write("link", file.link)
        write("mediaType", file.mediaType)
        write("name", file.name)
        if let names = file.otherNames {
            key("otherNames")
            open("[")
            for name in names {
                beginItem()
                quote(name)
            }
            close("]")
        }
        if lastTime?.time != file.postedAt { lastTime = (file.postedAt, file.postedAt.iso8601) }
        write("postedAt", lastTime?.text)
        write("publisher", file.publisher.description)
        write("publisherName", file.publisherName)
        write("replicas", file.replicas)
        write("replicasPossible", file.replicasPossible)
        write("replicasWanted", file.replicasWanted)
        write("standing", file.standing.rawValue)
        write("withdrawnAt", file.withdrawnAt?.iso8601)
        close("}")
    }

    private mutating func write(_ name: StaticString, _ value: String?) {
        guard let value else { return }
        key(name)
        quote(value)
    }

    private mutating func write(_ name: StaticString, _ value: Int?) {
        guard let value else { return }
        key(name)
        text += String(value).utf8
    }

    private mutating func write(_ name: StaticString, _ value: Bool?) {
        guard let value else { return }
        key(name)
        append(value ? "true" : "false")
    }

    private mutating func quote(_ value: String) {
        var value = value
        let isPlain = value.withUTF8 {
            $0.allSatisfy { (0x20..<0x7F).contains($0) && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }
        }
        guard isPlain else {
            var json = JSONText()
            json.value(value.printable)
            return text += json.bytes
        }
        append("\"")
        value.withUTF8 { text += $0 }
        append("\"")
    }

    private mutating func key(_ name: StaticString) {
        beginItem()
        append("\"")
        append(name)
        append(isIndented ? "\" : " : "\":")
    }

    private mutating func beginItem() {
        if !isFirst { append(",") }
        isFirst = false
        breakLine()
    }

    private mutating func open(_ bracket: StaticString) {
        append(bracket)
        (depth, isFirst) = (depth + 1, true)
    }

    private mutating func close(_ bracket: StaticString) {
        (depth, isFirst) = (depth - 1, false)
        breakLine()
        append(bracket)
    }

    private mutating func breakLine() {
        guard isIndented else { return }
        let deepest: StaticString = "\n      "
        deepest.withUTF8Buffer { text += UnsafeBufferPointer(rebasing: $0[...(2 * depth)]) }
    }

    private mutating func append(_ literal: StaticString) {
        if literal.utf8CodeUnitCount == 1 {
            text.append(literal.utf8Start[0])
        } else {
            literal.withUTF8Buffer { text += $0 }
        }
    }
}
