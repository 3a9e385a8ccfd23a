import CDispatch
import CoreFoundation
import Foundation
import Glibc
import Operations
import Primitives

/// A backup that is being read: a tar archive of a data directory, perhaps compressed. Its last entry is the identity,
/// so an archive that was cut short is no backup.
struct Archive {
    /// The entry with the SHA-256 of all others, except for posted files, whose names are their hashes. Backups of older
    /// versions lack it.
    static let checksumsName = "SHA256SUMS"

    /// A file or a pipe, which is read once.
    let file: FileHandle

    /// What a backup may contain besides the files that its checksums name.
    private nonisolated(unsafe) static let allowed =
        #/node\.yaml|identity\.key|potluck\.sqlite|certificates/[\w.:-]+|files/[a-z2-7]{2}/[a-z2-7]{52}/#

    private static let notABackup = AdminError(
        .unusable,
        "This file is not a backup of a node, or only a part of one; give one that `\(program) backup` has written.")

    /// Extracts everything into an empty directory, and returns the paths of the files within it. They have the date of the
    /// backup.
    @discardableResult
    func extract(into directory: String) throws -> [String] {
        let unpacking = Result { try unpack(into: directory) }
        var entries: [String] = []
        for entry in try FileManager.default.subpathsOfDirectory(atPath: directory) {
            // The extracted files are written to later, so a link in a forged backup could change any file.
            var status = stat()
            guard lstat("\(directory)/\(entry)", &status) == 0, [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT)
            else { throw Self.notABackup }
            if status.st_mode & S_IFMT == S_IFREG { entries.append(entry) }
        }
        guard entries.isEmpty || entries.contains("potluck.sqlite") else { throw Self.notABackup }
        try unpacking.get()
        guard entries.contains("identity.key") else { throw Self.notABackup }
        let checked = try verify(entries, in: directory)
        entries.removeAll { $0 == Self.checksumsName }
        guard entries.allSatisfy({ checked.contains($0) || $0.wholeMatch(of: Self.allowed) != nil }) else {
            throw Self.notABackup
        }
        return entries
    }

    private func unpack(into directory: String) throws {
        var bytes = try read()
        let compression = Compression.allCases.first { bytes.starts(with: $0.signature) }
        guard compression != nil || bytes.dropFirst(257).starts(with: "ustar".utf8) else { throw Self.notABackup }
        // tar refuses paths that lead out of the directory. Ignoring zeros makes it read its input to the end.
        let command = [
            "tar", "--extract", "--file=-", "--directory=\(directory)", "--no-same-owner", "--ignore-zeros",
            "--warning=no-timestamp",
        ]
        try Filter(command + (compression.map { ["--\($0.rawValue)"] } ?? [])).run { input in
            while !bytes.isEmpty {
                try input.write(contentsOf: bytes)
                bytes = try read()
            }
        }
    }

    private func read() throws(AdminError) -> Data {
        do {
            return try file.read(upToCount: 1 << 20) ?? Data()
        } catch {
            throw AdminError(.failed, "The backup cannot be read; check that it is a file, and check its disk.")
        }
    }

    /// Returns the entries that have a checksum.
    private func verify(_ entries: [String], in directory: String) throws(AdminError) -> [String] {
        let sums = FileManager.default.contents(atPath: "\(directory)/\(Self.checksumsName)") ?? Data()
        return try String(decoding: sums, as: UTF8.self).split(separator: "\n").map { line throws(AdminError) in
            let name = String(line.dropFirst(66))
            guard entries.contains(name),
                FileManager.default.contents(atPath: "\(directory)/\(name)")?.checksumLine(for: name) == String(line)
            else { throw AdminError(.unusable, "“\(name.excerpt)” is damaged in this backup; restore another one.") }
            return name
        }
    }
}
