import Console
import Dispatch
import Foundation
import Glibc
import Primitives
import Synchronization

/// The file that `node backup` writes: a tar archive of a data directory. It is made and read with the program `tar`.
struct Archive {
    /// The open file, at its beginning.
    let file: FileHandle

    /// The files that a backup may contain. Other paths are refused: `../x` would lead out of the directory in which
    /// the backup is restored.
    private nonisolated(unsafe) static let allowed =
        #/(node\.yaml|identity\.key|potluck\.sqlite|certificates(/[\w.:-]*)?|files/[a-z2-7]{2}/[a-z2-7]{52})/?/#

    /// Writes files into the archive. The path of each file is relative to its `directory`.
    func write(_ parts: [(directory: String, files: [String])], in temporary: String) throws {
        var arguments = ["--create", "--file=-", "--sparse", "--null", "--verbatim-files-from"]
        for (index, part) in parts.enumerated() {
            // The paths are passed in a file, since the command line may be too short for all of them.
            let list = "\(temporary)/list-\(index)"
            try Data(part.files.joined(separator: "\0").utf8).write(to: URL(filePath: list))
            arguments += ["--directory=\(part.directory)", "--files-from=\(list)"]
        }
        try run(arguments, output: file)
        try file.synchronize()
    }

    /// Extracts everything into an empty directory. Throws if the file is not a backup of a node.
    func extract(into directory: String) throws {
        let notABackup = AdminError(
            .unusable, "This file is not a backup of a node; give one that `\(program) backup` has written.")
        let list = Pipe()
        let names = try run(["--list", "--file=-"], input: file, output: list.fileHandleForWriting, reading: list)
        let entries = String(decoding: names, as: UTF8.self).split(separator: "\n")
        guard entries.contains("identity.key"), entries.contains("potluck.sqlite"),
            entries.allSatisfy({ $0.wholeMatch(of: Self.allowed) != nil })
        else { throw notABackup }
        try file.seek(toOffset: 0)
        // Makes the extracted folders private to their owner, like those in the original data directory.
        let mask = umask(0o077)
        defer { umask(mask) }
        try run(["--extract", "--file=-", "--directory=\(directory)", "--no-same-owner"], input: file)
        // Links are refused. The extracted files are written to later, so a link in a forged backup could change any
        // file of the machine.
        for entry in try FileManager.default.subpathsOfDirectory(atPath: directory) {
            var status = stat()
            guard lstat("\(directory)/\(entry)", &status) == 0, [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT)
            else { throw notABackup }
        }
    }

    /// Runs `tar`. If a pipe is given, returns the bytes that `tar` writes into it.
    @discardableResult
    private func run(
        _ arguments: [String], input: FileHandle = .nullDevice, output: FileHandle = .nullDevice,
        reading pipe: Pipe? = nil
    ) throws -> Data {
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = ["tar"] + arguments
        (process.standardInput, process.standardOutput) = (input, output)
        // The service's user might have no access to the working directory, so the program runs in another one.
        process.currentDirectoryURL = URL(filePath: "/")
        let errors = Pipe()
        process.standardError = errors
        try process.run()
        try? pipe?.fileHandleForWriting.close()
        // Both pipes are read at the same time, because tar waits as soon as one of them is full.
        let text = Mutex(Data())
        let reading = DispatchGroup()
        DispatchQueue.global().async(group: reading) {
            text.withLock { $0 = pipe?.fileHandleForReading.readDataToEndOfFile() ?? Data() }
        }
        let complaint = String(decoding: errors.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        reading.wait()
        process.waitUntilExit()
        guard process.terminationStatus == 0 else {
            let reason = complaint.split(separator: "\n").first.map(String.init) ?? "it ended early"
            throw AdminError(.failed, "The program tar failed (\(reason.printable)); check the file and the disk.")
        }
        return text.withLock { $0 }
    }
}
