import Foundation
import Primitives
import Synchronization

/// The names of files that were withdrawn, or posted under several names. People might still use the old names.
final class FileNameHistory: Sendable {
    private struct Entry: Codable, Equatable {
        let file: FileID
        let name: String
        var expires: WallTime?
    }

    /// The number of names to keep; the oldest are dropped. This is a guess: people rarely look for older names.
    static let limit = 256

    /// The database key for the names of withdrawn files. The names are stored because a withdrawal contains only the
    /// file's ID. If a withdrawn file is posted again with an expiry time, that time is stored too.
    static let withdrawn = "withdrawn.names"
    /// The database key for the names of files that were posted here under several names. All names of such a file are
    /// kept: a node has only one posting of a file, with one name, but earlier links contain the other names.
    static let posted = "posted.linkNames"

    /// The recorded names, the newest last.
    private let entries: Mutex<[Entry]>

    /// - Parameter text: the JSON from the database; nil if none was saved.
    init(_ text: String?) {
        let known = text.flatMap { try? JSONDecoder().decode([Entry].self, from: Data($0.utf8)) }
        entries = Mutex(known ?? [])
    }

    /// The names of each file, the newest last.
    var all: [FileID: [String]] {
        entries.withLock { Dictionary(grouping: $0, by: \.file).mapValues { $0.map(\.name) } }
    }

    func names(of file: FileID) -> [String] { entries.withLock { $0.filter { $0.file == file }.map(\.name) } }

    /// The time at which the last posting of each file expires or has expired. Files that were posted without a time
    /// limit are left out.
    var ends: [FileID: WallTime] {
        entries.withLock { entries in
            Dictionary(entries.compactMap { entry in entry.expires.map { (entry.file, $0) } }) { $1 }
        }
    }

    /// Adds names of a file.
    /// - Returns: the text to save; nil if all these names were recorded before.
    func add(_ names: [String], of file: FileID) -> String? {
        update { entries in
            let new = names.map { Entry(file: file, name: $0) }.filter { !entries.contains($0) }
            entries += new
            return !new.isEmpty
        }
    }

    /// Replaces all names of a file by a single name.
    /// - Returns: the text to save.
    func set(_ name: String, of file: FileID, until expires: WallTime? = nil) -> String? {
        update { entries in
            entries.removeAll { $0.file == file }
            entries.append(Entry(file: file, name: name, expires: expires))
            return true
        }
    }

    private func update(_ change: (inout [Entry]) -> Bool) -> String? {
        let known: [Entry]? = entries.withLock { entries in
            guard change(&entries) else { return nil }
            entries.removeFirst(max(0, entries.count - Self.limit))
            return entries
        }
        return known.flatMap { try? JSONEncoder().encode($0) }.map { String(decoding: $0, as: UTF8.self) }
    }
}
