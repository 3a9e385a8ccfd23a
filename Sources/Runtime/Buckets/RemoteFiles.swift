import Foundation
import Library
import Primitives
import Storage
import Synchronization

/// Which of this node's files are in a bucket and not on its disk. To the catalogue, they are complete here.
final class RemoteFiles: Sendable {
    enum Location: Equatable, Sendable {
        /// With the bucket's URL.
        case store(String)
        indirect case source(SourceObject, version: FileID)

        var store: String? { if case .store(let url) = self { url } else { nil } }

        func record(of file: FileID, isWanted: Bool) -> RemoteRecord {
            guard case .source(let object, _) = self else {
                return RemoteRecord(file, store: store ?? "", isWanted: isWanted)
            }
            return RemoteRecord(
                file, store: "", object: String(decoding: (try? JSONEncoder().encode(object)) ?? Data(), as: UTF8.self),
                isWanted: isWanted)
        }
    }

    /// `since` is set for an object of a store whose time to be kept has begun.
    typealias Unwanted = (file: FileID, location: Location, since: Int64?)

    private struct State {
        var locations = FileTable<Location>()
        /// The posted file of each version of a source's object.
        var versions: [FileID: FileID] = [:]
        var storedCounts: [String: Int] = [:]
        var unwanted: [Unwanted] = []
    }

    private let state = Mutex(State())

    init() {}

    /// Call this before the leftovers are forgotten.
    init(in database: Database) throws {
        let records = try database.remoteFiles()
        if records.contains(where: { !$0.isWanted }) {
            try? database.write(remoteFiles: records.filter { !$0.isWanted })
        }
        var urls: Set<String> = []
        for record in records {
            let object =
                record.store.isEmpty
                ? try? JSONDecoder().decode(SourceObject.self, from: Data(record.object.utf8)) : nil
            let location: Location =
                object.map { .source($0, version: $0.object.version) }
                ?? .store(urls.insert(record.store).memberAfterInsert)
            if record.isWanted {
                set(location, of: record.file)
            } else {
                state.withLock { $0.unwanted.append((record.file, location, Int64(record.object))) }
            }
        }
    }

    subscript(file: FileID) -> Location? { state.withLock { $0.locations[file] } }

    var storedCount: Int { state.withLock { $0.storedCounts.values.reduce(0, +) } }

    func count(in store: String) -> Int { state.withLock { $0.storedCounts[store] ?? 0 } }

    func files(in store: String) -> [FileID] { state.withLock(\.locations).ids { $1 == .store(store) } }

    func file(withVersion version: FileID) -> FileID? { state.withLock { $0.versions[version] } }

    /// The earlier location becomes unwanted.
    func set(_ new: Location?, of file: FileID) {
        state.withLock { state in
            let old = state.locations[file]
            guard old != new else { return }
            state.locations[file] = new
            if let url = old?.store { state.storedCounts[url]? -= 1 }
            if let url = new?.store { state.storedCounts[url, default: 0] += 1 }
            if case .source(_, let version) = old { state.versions[version] = nil }
            if case .source(_, let version) = new { state.versions[version] = file }
            if let old { state.unwanted.append((file, old, nil)) }
        }
    }

    /// It is cleared away later, unless it is the file's location by then.
    func noteUnwanted(_ location: Location, of file: FileID) {
        state.withLock { $0.unwanted.append((file, location, nil)) }
    }

    func takeUnwanted() -> [Unwanted] { state.withLock { exchange(&$0.unwanted, with: []) } }
}
