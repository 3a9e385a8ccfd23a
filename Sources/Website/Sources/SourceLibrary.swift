import Buckets
import Catalogue
import Dispatch
import Edge
import Foundation
import Operations
import Primitives
import Routing
import Storage
import Synchronization

/// Posts the files of sources when readers ask for them, and ends them when they change or are no longer read.
actor SourceLibrary {
    /// A posted file. Its key is its percent-encoded path, with the source's name.
    struct Record: Codable, Sendable {
        let source: String
        /// `Source.place`
        let place: String
        let file: FileID
        let length: ByteCount
        let modified: Int64
        /// Of a file in a folder or a bucket.
        var version: String?
        var validators: SourceResponse.Validators?
        var lifetime: Duration?
        var readAt: WallTime
    }

    struct Entry {
        var record: Record
        var demand = Demand()
        var hasAskedForCopies = false
        var freshUntil = ContinuousClock.now
    }

    /// The most posted files of all sources. Beyond this, and after `idleLimit`, those that were read longest ago end.
    static let fileLimit = 10_000
    static let idleLimit = Duration.seconds(30 * 86_400)

    let host: any SourceHost
    let site: Website

    let listing = DispatchQueue(label: "potluck.listing")
    /// For short and for long files, so that a long one does not hold up all others.
    private let hashing = ["short", "long"].map { DispatchQueue(label: "potluck.hashing.\($0)", qos: .utility) }
    /// Each post under way keeps a snapshot of the node in memory, so only a few run at once.
    private let posting = (0..<8).map { _ in SerialTasks() }
    var entries: [String: Entry] = [:]
    var folders = FolderState()
    var servers = ServerState()
    var buckets = BucketState()
    var crowds: [String: Crowd] = [:]
    /// The bytes that each fetch takes of its source's cache.
    let reserved = Mutex<[String: [String: Int64]]>([:])
    /// By the name of the source.
    var problems: [String: String] = [:]
    private var unsaved: Set<String> = []
    private var ended: [FileID] = []
    private var isMaintaining = false

    init(_ stored: [(name: String, details: String)], host: any SourceHost, site: Website) {
        (self.host, self.site) = (host, site)
        for (key, details) in stored {
            entries[key] = (try? JSONDecoder().decode(Record.self, from: Data(details.utf8))).map { Entry(record: $0) }
        }
    }

    var paths: [(String, FileID)] {
        entries.map { (PercentEncoding.decode($0) ?? $0, $1.record.file) }.sorted { $0 < $1 }
    }

    /// Nil for a folder.
    func file(for request: PathRequest, in source: Source) async throws -> PathFile? {
        // Servers on Windows take a backslash for a slash.
        guard (try? TreePath.checked(request.segments)) != nil,
            request.segments.allSatisfy({ $0.utf8.count <= FileNameCheck.limit }),
            !request.segments.contains(where: {
                $0.utf8.first == UInt8(ascii: ".") || source.url != nil && $0.contains("\\.")
            })
        else { throw HTTPError.notFound }
        let key = request.segments.map(PercentEncoding.encode).joined(separator: "/")
        if entries[key]?.record.place != source.place { end(key) }
        func find() async throws -> PathFile? {
            if source.s3 != nil { return try await file(key, inBucket: source, request) }
            return source.folder != nil
                ? try await file(key, inFolder: source, request) : try await file(key, atServer: source, request)
        }
        guard let found = try await find() else { return nil }
        return await waitInCrowd(for: found, key, request) ? try await find() : found
    }

    /// The posted version, if the node still has it.
    func posted(_ key: String) async -> (file: PathFile, record: Record)? {
        guard let entry = entries[key] else { return nil }
        guard await host.answers(for: entry.record.file) else {
            if entries[key]?.demand === entry.demand { end(key) }
            return nil
        }
        let now = site.now()
        if entry.record.readAt.day != now.day { unsaved.insert(key) }
        entries[key]?.record.readAt = now
        return (
            watched(
                PathFile(.posted(entry.record.file), modified: entry.record.modified), key, entry.demand,
                entry.record.length), entry.record
        )
    }

    func unposted(_ version: SourceVersion, _ key: String) -> PathFile {
        watched(PathFile(.unposted(version), modified: version.modified), key, version.demand, version.file.length)
    }

    private func watched(_ file: PathFile, _ key: String, _ demand: Demand, _ length: ByteCount) -> PathFile {
        var file = file
        file.noteDemand = { count in
            demand.add(count)
            if count > 0, demand.paysForCopies(of: length) { Task { await self.askForCopiesIfPaid(key) } }
        }
        return file
    }

    private func askForCopiesIfPaid(_ key: String) async {
        guard let entry = entries[key], !entry.hasAskedForCopies, entry.demand.paysForCopies(of: entry.record.length),
            !PathFile.isPlaylist(key)
        else { return }
        entries[key]?.hasAskedForCopies = true
        do { try await host.askForCopies(of: entry.record.file) } catch { entries[key]?.hasAskedForCopies = false }
    }

    /// Hashes and posts a version, in place of the path's earlier one.
    func post(_ version: SourceVersion, _ key: String, of source: Source, response: SourceResponse? = nil) async throws
    {
        let queue = hashing[version.file.length > .megabytes(100) ? 1 : 0]
        let hashed: IngestedFile
        switch version.bytes {
        case .inFolder(let file): hashed = try await queue.perform { try file.hash() }
        case .arriving(let file): hashed = try await queue.perform { try file.finish() }
        case .inBucket(let object, _):
            hashed = try await host.buckets.hash(object) { try await self.waitForDemand(for: version, at: $0) }
            version.allow(upTo: version.file.length.bytes)
            guard buckets.hashing[key] === version else { return }
        }
        let (id, now) = (hashed.digests.fileID, site.now())
        var record = Record(
            source: Self.name(in: key), place: source.place, file: id, length: hashed.digests.length,
            modified: version.object != nil ? version.modified : max(version.modified, now.milliseconds / 1000),
            validators: response?.lastingValidators,
            lifetime: response.map { $0.lifetime ?? $0.assumedLifetime }, readAt: now)
        if case .inFolder(let file) = version.bytes { record.version = file.version }
        if let found = version.object {
            (record.version, record.lifetime) = ("\(found.object.version)", Self.objectLifetime)
        }
        let row = try Self.row(record)
        _ = try await posting[Int(id.bytes.words.0 % UInt64(posting.count))].perform { [host, site] in
            try await site.pathPostings.post {
                try await host.post(hashed, as: version.file, in: version.object).map { [$0] } ?? []
            } record: { database, _ in
                try database.write(sourceFiles: [key: row])
            }
        }
        end(key)
        entries[key] = Entry(record: record, demand: version.demand, freshUntil: .now + (record.lifetime ?? .zero))
        unsaved.insert(key)
        version.posted(as: id)
        await askForCopiesIfPaid(key)
    }

    /// The file is withdrawn by the next `save`, unless something else leads to it.
    func end(_ key: String) {
        guard let entry = entries.removeValue(forKey: key) else { return }
        unsaved.insert(key)
        ended.append(entry.record.file)
        folders.linked[entry.record.file] = nil
    }

    func save() async throws {
        let (keys, files) = (exchange(&unsaved, with: []), exchange(&ended, with: []))
        guard !keys.isEmpty else { return }
        let rows = try Dictionary(
            uniqueKeysWithValues: keys.map { ($0, try entries[$0].map { try Self.row($0.record) }) })
        do {
            try await site.store.database.perform { try $0.write(sourceFiles: rows) }
        } catch {
            unsaved.formUnion(keys)
            throw error
        }
        try await site.pathPostings.withdrawUnused(among: files)
    }

    /// Ends the files whose bytes are not here, as after a restore.
    func endMissing() async {
        for (key, entry) in entries
        where await !host.answers(for: entry.record.file) && entries[key]?.demand === entry.demand { end(key) }
        try? await save()
    }

    /// Begins a turn of maintenance. The caller does not wait for it, since a source may hang.
    func maintain() {
        crowds = crowds.filter { .now - $1.began < Self.crowdPatience * 5 }
        guard !isMaintaining else { return }
        isMaintaining = true
        Task {
            let sources = site.settings.sources()
            endUnwanted(sources)
            await checkFolders(sources)
            await checkServers(sources)
            checkBuckets(sources)
            let sentences = sources.keys.sorted().compactMap(problem)
            host.report(sentences.isEmpty ? nil : sentences.joined(separator: " "))
            try? await save()
            isMaintaining = false
        }
    }

    func problem(of name: String) -> String? {
        site.store.read { $0.accounts[name] == nil }
            ? problems[name] : "The source “\(name)” hides the account of that name; rename it in node.yaml."
    }

    private func endUnwanted(_ sources: [String: Source]) {
        let (places, now) = (sources.mapValues(\.place), site.now())
        problems = problems.filter { sources[$0.key] != nil }
        for (key, entry) in entries
        where places[entry.record.source] != entry.record.place || now - entry.record.readAt > Self.idleLimit {
            end(key)
        }
        guard entries.count > Self.fileLimit else { return }
        for (key, _) in entries.sorted(by: { $0.value.record.readAt > $1.value.record.readAt }).dropFirst(
            Self.fileLimit)
        { end(key) }
    }

    static func name(in key: String) -> String { String(key.prefix { $0 != "/" }) }

    private static func row(_ record: Record) throws -> (file: FileID, details: String) {
        (record.file, String(decoding: try JSONEncoder().encode(record), as: UTF8.self))
    }
}
