import Foundation

/// A released program. It is too large for the repository.
enum ReleasedProgram: String {
    /// Version 0.5.0.
    case previous = "90eb9d10"

    private var name: String { "shared/released/\(rawValue)/node.xz" }
    private var archive: String {
        Repository.root.deletingLastPathComponent().appending(path: name).path(percentEncoded: false)
    }

    var isThere: Bool { FileManager.default.fileExists(atPath: archive) }

    /// Returns the path of the program.
    func unpack(into directory: TemporaryDirectory) async throws -> String {
        let path = directory.url.appending(path: "released-node").path(percentEncoded: false)
        let outcome = try await Outcome.of(
            "/bin/sh", ["-c", #"xz --decompress --stdout "$0" >"$1" && chmod +x "$1""#, archive, path])
        guard outcome.status == 0 else { throw NeverHappened(description: "no released program: \(outcome.errors)") }
        return path
    }
}
