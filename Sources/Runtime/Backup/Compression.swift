public import Foundation

/// A program that compresses backups.
public enum Compression: String, CaseIterable, Sendable {
    case gzip, xz, zstd, bzip2

    /// The compression that a file's name asks for.
    public init?(name: String) {
        switch URL(filePath: name).pathExtension {
        case "gz", "tgz": self = .gzip
        case "xz": self = .xz
        case "zst": self = .zstd
        case "bz2": self = .bzip2
        default: return nil
        }
    }

    /// The first bytes of a compressed file.
    var signature: [UInt8] {
        switch self {
        case .gzip: [0x1F, 0x8B]
        case .xz: [0xFD, 0x37, 0x7A, 0x58]
        case .zstd: [0x28, 0xB5, 0x2F, 0xFD]
        case .bzip2: [0x42, 0x5A, 0x68]
        }
    }

    /// Compresses what `body` writes.
    public func write<Value>(to target: FileHandle, _ body: (FileHandle) throws -> Value) throws -> Value {
        try Filter([rawValue], output: target).run(body)
    }
}
