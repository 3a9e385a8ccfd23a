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

    /// The JSON for the database.
    var text: String {
        get throws { String(decoding: try JSONEncoder().encode(entries.withLock { $0 }), as: UTF8.self) }
    }

    /// Replaces the names of files. A file with only one name needs no record. Returns whether anything has changed.
    func set(_ names: [FileID: [String]]) -> Bool {
        let known = all
        var hasChanged = false
        for (file, names) in names where names.count > 1 || known[file] != nil {
            var seen: Set<String> = []
            let distinct = Array(names.filter { seen.insert($0).inserted }.prefix(Self.limit))
            let kept = distinct.count > 1 ? distinct : []
            guard kept != known[file] ?? [] else { continue }
            replace(file, by: kept.map { Entry(file: file, name: $0) })
            hasChanged = true
        }
        return hasChanged
    }

    /// Replaces all names of a file by a single name.
    func set(_ name: String, of file: FileID, until expires: WallTime? = nil) {
        replace(file, by: [Entry(file: file, name: name, expires: expires)])
    }

    private func replace(_ file: FileID, by new: [Entry]) {
        entries.withLock { $0 = ($0.filter { $0.file != file } + new).suffix(Self.limit) }
    }
}
