/// Splits the bytes of one log into lines, and adds them to a site's traffic.
public struct LogReader {
    /// A longer line counts as unreadable.
    private static let lineLimit = 1 << 16

    private let name: String
    private var line: [UInt8] = []
    private var number = 0
    private var followsReturn = false
    private var hadAgent = false

    public init(called name: String) { self.name = name }

    public mutating func read(_ bytes: UnsafeRawBufferPointer, into traffic: inout SiteTraffic) {
        var rest = bytes[...]
        while !rest.isEmpty {
            // Zeros come from UTF-16, and from logs that were truncated while the server wrote to them.
            let end = rest.firstIndex { $0 <= 0x0D && ($0 == 0x0A || $0 == 0x0D || $0 == 0) } ?? rest.endIndex
            line += UnsafeRawBufferPointer(rebasing: rest[..<end].prefix(Self.lineLimit + 1 - line.count))
            rest = rest[end...]
            guard let sign = rest.popFirst(), sign != 0 else { continue }
            if !(sign == 0x0A && followsReturn && line.isEmpty) { endLine(mayBeCut: false, into: &traffic) }
            followsReturn = sign == 0x0D
        }
    }

    public mutating func finish(into traffic: inout SiteTraffic) { endLine(mayBeCut: true, into: &traffic) }

    private mutating func endLine(mayBeCut: Bool, into traffic: inout SiteTraffic) {
        defer { line.removeAll(keepingCapacity: true) }
        number += 1
        // Files that were joined have byte order marks in their middle too.
        guard let start = line.firstIndex(where: { (0x21..<0x80).contains($0) }) else { return }
        guard line.count <= Self.lineLimit, let entry = LogEntry(line[start...]),
            !(mayBeCut && hadAgent && entry.agent == nil)
        else { return traffic.noteUnreadable(line: number, of: name) }
        hadAgent = entry.agent != nil
        traffic.add(entry)
    }
}
