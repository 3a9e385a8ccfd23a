import CDispatch
import CoreFoundation
import Foundation
import NodeSettings
import Primitives
import Runtime
import Simulation

/// Reads topologies from disk.
enum TopologyFile {
    /// The size limit in bytes for a topology file or a file with a matrix of delays.
    private static let sizeLimit = 64 << 20

    /// - Parameter length: how much virtual time to simulate; nil for the time in the file.
    /// - Returns: the topology, and the paths of all files that it was read from.
    static func read(
        _ path: String, seed: UInt64?, length: Duration?
    ) throws(CommandError) -> (topology: Topology, sources: [String]) {
        guard let bytes = bytes(of: path) else {
            throw CommandError(
                "“\(path.printable)” cannot be read; give the path of a topology, such as topology/bloggers.yaml.")
        }
        guard bytes.count <= sizeLimit else {
            throw CommandError("“\(path.printable)” is larger than \(sizeLimit >> 20) MiB, the limit for a topology.")
        }
        let text: String
        do throws(UnknownEncoding) {
            text = try TextFileReader.read(bytes)
        } catch {
            throw CommandError(
                "“\(path.printable)” is not in UTF-8 (see line \(error.line)); save it in UTF-8, and try again.")
        }
        var sources = [path]
        do {
            let topology = try Topology(yaml: TextFileReader.yaml(text), file: path, seed: seed, length: length) {
                other in
                sources.append(other)
                return Self.bytes(of: other).flatMap { $0.count <= sizeLimit ? try? TextFileReader.read($0) : nil }
            }
            return (topology, sources)
        } catch {
            let sentence = "\(error)"
            throw CommandError(sentence.hasSuffix("?") ? sentence : sentence + ".")
        }
    }

    /// Reads a file, but stops one byte past the size limit.
    private static func bytes(of path: String) -> Data? {
        guard let handle = FileHandle(forReadingAtPath: path) else { return nil }
        defer { try? handle.close() }
        // `read` returns nil at the end of the file, which is no failure.
        return try? handle.read(upToCount: sizeLimit + 1) ?? Data()
    }
}

/// The file for an HTML report.
struct SimulationReportFile {
    /// The path with all symbolic links resolved.
    private let file: URL

    /// Checks that the file can be written, so that a simulation of several hours does not end without a report.
    /// - Parameter sources: the files that the topology was read from, which must not be overwritten.
    init(_ path: String, besides sources: [String]) throws(CommandError) {
        file = URL(filePath: path.hasPrefix("~") ? "./" + path : path).resolvingSymlinksInPath()
        guard !sources.contains(where: { URL(filePath: $0).resolvingSymlinksInPath() == file }) else {
            throw CommandError("“\(path.printable)” belongs to the topology; give another file with --report.")
        }
        guard !path.isEmpty, !path.hasSuffix("/"), isFree, isFolderOpen else {
            throw CommandError("“\(path.printable)” cannot be written; give another file with --report.")
        }
    }

    /// Whether the path is free, or leads to a regular file that may be overwritten. False for a broken symbolic link.
    private var isFree: Bool {
        let path = file.path(percentEncoded: false)
        var state = stat()
        guard lstat(path, &state) == 0 else { return true }
        return state.st_mode & S_IFMT == S_IFREG && access(path, W_OK) == 0
    }

    /// Whether a file can be created in the folder. The report is first written to a temporary file there, then
    /// renamed.
    private var isFolderOpen: Bool {
        let trial = file.path(percentEncoded: false) + "~"
        let descriptor = open(trial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            let failure = errno
            let folder = file.deletingLastPathComponent().path(percentEncoded: false)
            return failure == EEXIST && access(folder, W_OK | X_OK) == 0
        }
        close(descriptor)
        unlink(trial)
        return true
    }

    func write(_ html: String) throws(CommandError) {
        do {
            try Data(html.utf8).write(to: file, options: .atomic)
        } catch {
            let path = file.path(percentEncoded: false).printable
            throw CommandError("The report could not be written to “\(path)”; check that there is room for it.")
        }
    }
}
