import Foundation
import Glibc

/// Records which files and directories existed at a path before a node was created there, so that a failed `node init`
/// can be undone.
public struct InitRollback: Sendable {
    private let directory: String
    /// The directories that did not exist, the innermost last.
    private let missing: [String]
    /// The names that the data directory already contained.
    private let kept: Set<String>

    /// Records what exists now at the path of a data directory.
    public init(at path: String) {
        directory = path
        var missing: [String] = []
        var part = path
        while !part.isEmpty, access(part, F_OK) != 0 {
            missing.insert(part, at: 0)
            part = String(part[..<(part.lastIndex(of: "/") ?? part.startIndex)])
        }
        self.missing = missing
        kept = Set((try? names(in: path)) ?? [])
    }

    /// Removes the files and directories that a node has created at the path since this `InitRollback` was made, and
    /// nothing else. Ignores failures.
    public func erase() {
        let present = (try? names(in: directory)) ?? []
        for name in present where !kept.contains(name) && Self.beginnings.contains(where: name.hasPrefix) {
            try? FileManager.default.removeItem(atPath: directory + "/" + name)
        }
        for path in missing.reversed() { rmdir(path) }
    }

    /// The prefixes of all names that a node creates in its directory.
    private static let beginnings = ["node.", "identity.key", "potluck.", "files", "certificates"]
}
