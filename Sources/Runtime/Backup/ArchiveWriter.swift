import Catalogue
import Foundation
import Glibc
import Operations
import Primitives
import Workers

/// Writes a tar archive in GNU's format. The program `tar` would read the files itself, so that the bytes in the archive
/// need not be those that were verified.
struct ArchiveWriter {
    private static let blockSize = 512
    private static let nameSize = 100

    let descriptor: Int32
    private var written = 0

    init(descriptor: Int32) { self.descriptor = descriptor }

    mutating func add(_ content: Data, as name: String) throws {
        try begin(name, length: Int64(content.count))
        try content.withUnsafeBytes { try write($0) }
    }

    /// Begins a file. The caller then writes exactly `length` bytes.
    mutating func begin(_ name: String, length: Int64, type: Unicode.Scalar = "0") throws {
        if name.utf8.count >= Self.nameSize {
            try begin("././@LongLink", length: Int64(name.utf8.count), type: "L")
            try Array(name.utf8).withUnsafeBytes { try write($0) }
        }
        var header = [UInt8](repeating: 0, count: Self.blockSize)
        func put(_ bytes: some Collection<UInt8>, at offset: Int) {
            header.replaceSubrange(offset..<offset + bytes.count, with: bytes)
        }
        func octal(_ number: Int64, digits: Int) -> [UInt8] {
            (String(repeating: "0", count: digits) + String(number, radix: 8)).utf8.suffix(digits) + [0]
        }
        put(name.utf8.prefix(Self.nameSize), at: 0)
        put(octal(0o600, digits: 7) + octal(0, digits: 7) + octal(0, digits: 7), at: 100)
        // Eleven octal digits end at 8 GiB. Larger lengths are binary, which the first bit says.
        let binary: [UInt8] = [0x80, 0, 0, 0] + withUnsafeBytes(of: length.bigEndian) { Array($0) }
        put(length < 1 << 33 ? octal(length, digits: 11) : binary, at: 124)
        put(octal(SystemClock.wallTime.milliseconds / 1000, digits: 11), at: 136)
        put("        \(type)".utf8, at: 148)
        put("ustar  ".utf8, at: 257)
        put(octal(header.reduce(0) { $0 + Int64($1) }, digits: 6), at: 148)
        try (padding + header).withUnsafeBytes { try write($0) }
    }

    mutating func write(_ bytes: UnsafeRawBufferPointer) throws {
        var rest = bytes
        while !rest.isEmpty {
            let count = Glibc.write(descriptor, rest.baseAddress, rest.count)
            guard count > 0 || errno == EINTR else {
                throw AdminError(.failed, "The backup cannot be written: \(String(cString: strerror(errno))).")
            }
            rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst(max(0, count)))
        }
        written += bytes.count
    }

    mutating func finish() throws {
        try (padding + [UInt8](repeating: 0, count: 2 * Self.blockSize)).withUnsafeBytes { try write($0) }
    }

    private var padding: [UInt8] { Array(repeating: 0, count: -written & (Self.blockSize - 1)) }
}

extension Data {
    /// The line that `sha256sum` prints for a file with this content.
    func checksumLine(for name: String) -> String {
        var hasher = WholeFileHasher()
        withUnsafeBytes { hasher.update($0) }
        return "\(hasher.finish().hexadecimal)  \(name)"
    }
}
