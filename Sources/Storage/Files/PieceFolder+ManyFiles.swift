import CLinux
import Catalogue
import Glibc
public import Primitives

// Waiting for the disk takes far longer than writing a small file, so many files wait together.
extension PieceFolder {
    /// From this many files on, the whole file system is synchronised. That also waits for the writes of other programs.
    private static let manyFiles = 8

    /// Stores files that are in memory. Like `Ingest.finish`, returns when they are hashed and on the disk.
    public func ingest(_ contents: [[UInt8]]) throws(StorageError) -> [IngestedFile] {
        var files: [IngestedFile] = []
        for content in contents {
            let incoming = try IncomingFile(in: self)
            try incoming.file.write(content, at: 0)
            var (tree, flat) = (FileHasher(), WholeFileHasher())
            content.withUnsafeBytes { bytes in
                tree.update(leaves: bytes)
                flat.update(bytes)
            }
            files.append(IngestedFile(digests: tree.finish(), sha256: flat.finish(), bytes: .incoming(incoming)))
        }
        try Self.synchronize(files.compactMap(\.incoming?.file), folders: [])
        return files
    }

    /// Moves files to their final places, durably: from now on they can be opened.
    public func commit(_ files: [(file: IngestedFile, id: FileID)]) throws(StorageError) {
        for (file, id) in files {
            switch file.bytes {
            case .incoming(let incoming): try incoming.move(to: id)
            case .outside(let target): try link(id, to: target)
            case .remote: break
            }
        }
        let local = files.filter { if case .remote = $0.file.bytes { false } else { true } }
        guard !local.isEmpty else { return }
        try Self.synchronize(
            local.compactMap(\.file.incoming?.file), folders: local.map { folderPath(of: $0.id) } + [path])
    }

    /// Makes the bytes and names of these files durable. Skips files that do not exist.
    public func synchronize(_ files: [FileID]) throws(StorageError) {
        var (opened, folders) = ([OpenFile](), [path])
        for file in files {
            guard let existing = try existing(file, O_RDONLY) else { continue }
            opened.append(existing)
            folders.append(folderPath(of: file))
        }
        if !opened.isEmpty { try Self.synchronize(opened, folders: folders) }
    }

    private static func synchronize(_ files: [OpenFile], folders: [String]) throws(StorageError) {
        if files.count >= manyFiles, clinux_synchronise_file_system(files[0].descriptor) != 0 {
            // Before Linux 5.8, only the file itself reports a failed write.
            for file in files { try file.awaitWriteback() }
        } else {
            for file in files { try file.synchronize() }
            for folder in Set(folders) { try synchronizeDirectory(folder) }
        }
    }
}
