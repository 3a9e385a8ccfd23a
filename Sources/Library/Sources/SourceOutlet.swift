import Catalogue
import Foundation
import Operations
import Primitives
import Routing
import Storage
import Transport

/// Where the files of a source get their claims.
protocol SourceOutlet: Sendable {
    var own: NodeID { get }
    func isDenied(_ file: FileID) -> Bool
    /// Whether a posted file is still here, and its claim has not been ended.
    func stands(_ file: FileID, at key: String) async -> Bool
    /// In place of the path's earlier file.
    func post(
        _ file: IngestedFile, as row: SourceRow, typed mediaType: String, of version: SourceVersion, from source: String
    ) async throws
    /// See `SourceHost.tie`.
    func tie(_ file: FileID, to reading: OriginReading, of source: String) async throws
    /// Returns false if it has to be tried again.
    func save(_ changes: SourceChanges, of source: String) async -> Bool
    /// Returns false if it has failed.
    func save(_ site: SourceSite?, of source: String) async -> Bool
    /// Whether a crowd can hope for copies.
    func hasHelpers() async -> Bool
    /// See `SourceHost`.
    func askMember(_ check: SiteCheck) async -> (member: String, status: Int)?
    func helpers(with file: FileID) -> Int?
    func needsHelp(withFileOf length: ByteCount) -> Bool
}

/// What a source has still to write to the database.
struct SourceChanges: Sendable {
    var records: [String: SourceRecord] = [:]
    var ended: [(key: String, file: FileID)] = []
    var wantedCopies: [String: FileID] = [:]

    var isEmpty: Bool { records.isEmpty && ended.isEmpty && wantedCopies.isEmpty }
}

struct LibraryOutlet: SourceOutlet {
    /// Each post under way keeps a snapshot of the node in memory, so only a few run at once.
    private static let postsAtOnce: UInt64 = 8

    let library: Library
    let host: any SourceHost
    private let posting = KeyedLocks<UInt64>()

    init(_ library: Library, _ host: any SourceHost) { (self.library, self.host) = (library, host) }

    var own: NodeID { library.own }
    func isDenied(_ file: FileID) -> Bool { library.isDenied(file) }

    func stands(_ file: FileID, at key: String) async -> Bool {
        await host.answers(for: file) && !library.lacksClaim(on: file, atSource: key) || library.isDenied(file)
    }

    func post(
        _ file: IngestedFile, as row: SourceRow, typed mediaType: String, of version: SourceVersion, from source: String
    ) async throws {
        let id = file.digests.fileID
        guard !library.isDenied(id) else { return try await library.note(file.digests.length, ofDenied: id) }
        let object = version.reading.inPlace == nil ? SourceObject(version.reading.file, of: source) : nil
        try await posting.perform(for: [id.bytes.words.0 % Self.postsAtOnce]) {
            try await host.keep(id, in: object) {
                try await library.post(file, as: row, mediaType: mediaType, storesBytes: $0)
            }
        }
    }

    func tie(_ file: FileID, to reading: OriginReading, of source: String) async throws {
        guard let place = reading.inPlace else {
            return try await host.tie(file, to: SourceObject(reading.file, of: source))
        }
        try await host.tie(file, to: place)
    }

    func save(_ changes: SourceChanges, of source: String) async -> Bool {
        await library.background.attempt("save the records of its source “\(source)”") {
            let rows = try changes.records.map { try $1.row(at: $0) }
            if !rows.isEmpty || !changes.ended.isEmpty {
                try await library.update(sourceFiles: rows, ending: changes.ended)
            }
            for (key, file) in changes.wantedCopies { try await library.askForCopies(of: file, atSource: key) }
        }
    }

    func save(_ site: SourceSite?, of source: String) async -> Bool {
        await library.background.attempt("save the site of its source “\(source)”") {
            try await library.database.perform { database in
                var all = try database.sourceSites()
                all[source] = site
                try database.set(String(decoding: JSONEncoder().encode(all), as: UTF8.self), for: .sourceSites)
            }
            library.sources.remember(site, of: source)
        }
    }

    func hasHelpers() async -> Bool {
        guard let snapshot = try? await library.node.recent() else { return false }
        return min(snapshot.facts.replicas, snapshot.status().members.alive) > 0
    }

    func askMember(_ check: SiteCheck) async -> (member: String, status: Int)? { await host.askMember(check) }
    func helpers(with file: FileID) -> Int? { host.helpers(with: file) }
    func needsHelp(withFileOf length: ByteCount) -> Bool { host.needsHelp(withFileOf: length) }
}
