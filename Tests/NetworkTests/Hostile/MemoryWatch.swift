import Foundation
import Testing

/// The most memory that a node has taken for data. The pages of its program are left out: it lets go of them some
/// seconds after its start, and each comes back when its code runs again.
struct MemoryWatch {
    let before: Int
    private(set) var peak: Int
    private let node: TestNode
    private var process: Int32
    private var program: Int

    init(_ node: TestNode) throws {
        self.node = node
        process = try #require(node.identifier)
        let sizes = try Self.takeSizes(of: process)
        (before, peak, program) = (sizes.resident - sizes.program, sizes.resident - sizes.program, sizes.program)
    }

    /// The kernel records the peak only of data and program together, so this has to be called after each short stage.
    mutating func update() throws {
        let current = try #require(node.identifier)
        let sizes = try Self.takeSizes(of: current)
        peak = max(peak, sizes.resident - sizes.program)
        // After a restart, it is unknown how much of the program was in memory at the peak.
        if current == process { peak = max(peak, sizes.peak - max(program, sizes.program)) }
        (process, program) = (current, sizes.program)
    }

    /// Reads the sizes in bytes, and lets the kernel record a new peak from now on.
    private static func takeSizes(of process: Int32) throws -> (resident: Int, peak: Int, program: Int) {
        let lines = try String(contentsOfFile: "/proc/\(process)/status", encoding: .utf8).split(separator: "\n")
        try "5".write(toFile: "/proc/\(process)/clear_refs", atomically: false, encoding: .utf8)
        func value(_ name: String) throws -> Int {
            let words = lines.first { $0.hasPrefix(name) }?.split(whereSeparator: \.isWhitespace)
            return try #require(words?.dropFirst().first.flatMap { Int($0) }) << 10
        }
        return (try value("VmRSS:"), try value("VmHWM:"), try value("RssFile:"))
    }
}
