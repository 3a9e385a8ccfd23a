import Foundation
import Storage

/// The process that listens on a port of this machine. Unless the node runs as an administrator, only processes of its
/// own user are found.
struct PortOccupant: Equatable {
    let process: Int32
    /// The program's name, cut after fifteen bytes.
    let program: String
    /// The data directory, if the process runs a node.
    var data: String?

    static func find(_ port: UInt16) -> PortOccupant? {
        for tables in [["tcp", "tcp6"], ["udp", "udp6"]] {
            let sockets = Set(tables.flatMap { Self.sockets(in: lines(of: "/proc/net/" + $0), port) })
            guard !sockets.isEmpty else { continue }
            for process in processes() {
                let files = openFiles(of: process)
                guard files.contains(where: sockets.contains) else { continue }
                return PortOccupant(
                    process: process, program: lines(of: "/proc/\(process)/comm").first ?? "?",
                    data: files.lazy.compactMap(DataDirectory.path(ofLock:)).first)
            }
        }
        return nil
    }

    /// The number under which a process has the TCP socket that listens on a port.
    static func descriptor(listeningOn port: UInt16, in process: Int32) -> Int32? {
        let sockets = ["tcp", "tcp6"].flatMap { Self.sockets(in: lines(of: "/proc/\(process)/net/" + $0), port) }
        return links(of: process).first { sockets.contains($0.target) }.flatMap { Int32($0.name) }
    }

    /// The sockets that listen on a port, from one of the system's tables (proc_net(5)). Each socket has the form that
    /// the links in `/proc/…/fd` use, such as `socket:[16261694]`.
    static func sockets(in table: [String], _ port: UInt16) -> [String] {
        table.dropFirst().compactMap { line in
            // Example: "0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 16261694 …"
            let words = line.split(separator: " ")
            guard words.count > 9, waiting.contains(words[3]), let own = words[1].split(separator: ":").last,
                UInt16(own, radix: 16) == port
            else { return nil }
            return "socket:[\(words[9])]"
        }
    }

    /// The TCP sockets in such a table that other machines can connect to.
    static func publicSockets(in table: [String]) -> [String] {
        table.dropFirst().compactMap { line in
            let words = line.split(separator: " ")
            guard words.count > 9, words[3] == "0A" else { return nil }
            // The bytes of each group of four are reversed.
            let address = words[1].prefix { $0 != ":" }
            let isIPv4 = address.count == 8 || address.hasPrefix("0000000000000000FFFF0000")
            let isLoopback = isIPv4 ? address.hasSuffix("7F") : address == "00000000000000000000000001000000"
            return isLoopback ? nil : "socket:[\(words[9])]"
        }
    }

    /// The states of a listening TCP socket and of an unconnected UDP socket.
    private static let waiting: Set<Substring> = ["0A", "07"]

    static func processes() -> [Int32] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        return names.compactMap { Int32($0) }.filter { $0 != getpid() }
    }

    static func openFiles(of process: Int32) -> [String] { links(of: process).map(\.target) }

    private static func links(of process: Int32) -> [(name: String, target: String)] {
        let folder = "/proc/\(process)/fd"
        return ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).compactMap { name in
            (try? FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/\(name)")).map { (name, $0) }
        }
    }

    static func lines(of path: String) -> [String] {
        // The system gives these files out in parts, and `FileManager` reads only the first.
        guard let file = fopen(path, "re") else { return [] }
        defer { fclose(file) }
        var (lines, buffer) = ([String](), [CChar](repeating: 0, count: 512))
        while fgets(&buffer, Int32(buffer.count), file) != nil {
            let length = Int(strcspn(buffer, "\n"))
            lines.append(buffer.withUnsafeBytes { String(decoding: $0[..<length], as: UTF8.self) })
        }
        return lines
    }
}
