import CDispatch
import CoreFoundation
import Foundation
import Glibc
import Primitives

/// An access log or a pipe, which may be compressed.
struct LogFile {
    /// The program that has compressed a rotated log is on the same machine, and unpacks it on another core.
    private static let programs: [(name: String, magic: [UInt8])] = [
        ("gzip", [0x1F, 0x8B]), ("xz", [0xFD, 0x37, 0x7A, 0x58]), ("bzip2", [0x42, 0x5A, 0x68]),
        ("zstd", [0x28, 0xB5, 0x2F, 0xFD]),
    ]
    private static let blockSize = 1 << 16

    private let path: String
    let name: String
    /// Nil for a pipe.
    let length: Int?
    /// The same for all names of one file.
    let identity: [UInt64]

    /// - Parameter path: `-` for standard input.
    init(_ path: String) throws(CommandError) {
        var state = stat()
        (self.path, name) = (path, path == "-" ? "standard input" : path.printable)
        guard path == "-" ? fstat(STDIN_FILENO, &state) == 0 : stat(path, &state) == 0 && access(path, R_OK) == 0 else {
            throw CommandError(
                errno == EACCES ? "You may not read \(name); run this command with sudo." : "There is no file \(name).")
        }
        guard state.st_mode & S_IFMT != S_IFDIR else {
            throw CommandError("\(name) is a folder; name the logs in it, as in /var/log/nginx/access.log*.")
        }
        (length, identity) = (
            state.st_mode & S_IFMT == S_IFREG ? state.st_size : nil, [UInt64(state.st_dev), UInt64(state.st_ino)]
        )
    }

    /// - Parameter advance: called with numbers of the file's own bytes, perhaps on another thread.
    /// - Returns: false if compressed data are damaged, or end early.
    func read(advance: @escaping @Sendable (Int) -> Void, into take: (UnsafeRawBufferPointer) -> Void) throws -> Bool {
        let input = try path == "-" ? FileHandle.standardInput : FileHandle(forReadingFrom: URL(fileURLWithPath: path))
        let first = try input.read(upToCount: Self.blockSize) ?? Data()
        let forEachBlock: @Sendable ((Data) throws -> Void) throws -> Void = { body in
            var block = first
            while !block.isEmpty {
                try body(block)
                advance(block.count)
                block = try input.read(upToCount: Self.blockSize) ?? Data()
            }
        }
        guard let tool = Self.programs.first(where: { first.starts(with: $0.magic) })?.name else {
            try forEachBlock { $0.withUnsafeBytes(take) }
            return true
        }
        let (process, packed, unpacked) = (Process(), Pipe(), Pipe())
        (process.executableURL, process.arguments) = (URL(filePath: "/usr/bin/env"), [tool, "-dcf"])
        (process.standardInput, process.standardOutput, process.standardError) = (
            packed, unpacked, FileHandle.nullDevice
        )
        try process.run()
        Thread.detachNewThread {
            // The program ends early if the data are damaged.
            var signals = sigset_t()
            sigaddset(&signals, SIGPIPE)
            pthread_sigmask(SIG_BLOCK, &signals, nil)
            try? forEachBlock { try packed.fileHandleForWriting.write(contentsOf: $0) }
            try? packed.fileHandleForWriting.close()
        }
        defer { try? unpacked.fileHandleForReading.close() }
        while let block = try unpacked.fileHandleForReading.read(upToCount: Self.blockSize), !block.isEmpty {
            block.withUnsafeBytes(take)
        }
        process.waitUntilExit()
        guard process.terminationStatus != 127 else {
            throw CommandError("\(name) is compressed; install \(tool) to read it.")
        }
        return process.terminationStatus == 0
    }
}
