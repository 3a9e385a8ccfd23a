import Dispatch
import Edge
import Library
import Operations
import Primitives
import Storage

// Sources that are folders. Each request looks at the file, so changes take effect at once.
extension SourceLibrary {
    struct FolderState {
        /// The versions that wait to be hashed, or that could not be posted lately.
        var waiting: [String: SourceVersion] = [:]
        /// The version that each file's link leads to. Several paths may have the same content.
        var linked: [FileID: String] = [:]
        /// For each source, the last file that the node may not read.
        var forbidden: [String: [String]] = [:]
        /// Each source has a queue of its own, since its disk may hang.
        var disks: [String: (queue: DispatchQueue, waiting: Int)] = [:]
        var nextCheck = ContinuousClock.now
    }

    /// Beyond this, files are sent without being posted or counted.
    private static let waitingLimit = 2000
    /// Beyond this many readers who wait for a folder, further ones are asked to come back.
    private static let queueLimit = 4000
    /// How often all posted files are compared with their folders.
    private static let checkInterval = Duration.seconds(60)
    /// Two changes within a step of the kernel's clock look like one.
    private static let settlingTime = Duration.milliseconds(25)

    func file(_ key: String, inFolder source: Source, _ request: PathRequest) async throws -> PathFile? {
        guard folders.disks[source.place]?.waiting ?? 0 < Self.queueLimit else {
            throw HTTPError(.unavailable, "The disk with this file does not answer.", pause: .seconds(60))
        }
        let item: SourceFolder.Item
        do {
            item = try await self.item(at: request.segments, in: source)
        } catch {
            folders.forbidden[request.segments[0]] = request.segments
            if let known = await posted(key) { return known.file }
            throw HTTPError(.unavailable, "This node cannot read this file's folder now.", pause: .seconds(60))
        }
        guard case .file(let file) = item else {
            end(key)
            guard case .folder = item else { throw HTTPError.notFound }
            return nil
        }
        if let known = await posted(key), known.record.version == file.version {
            try await checkLink(of: known.record.file, to: file, in: source)
            return known.file
        }
        if let version = folders.waiting[key], case .inFolder(let same) = version.bytes, same.version == file.version {
            return unposted(version, key)
        }
        let earlier = max(entries[key]?.record.modified ?? 0, folders.waiting[key]?.modified ?? 0)
        let version = SourceVersion(
            .inFolder(file), length: file.length, name: request.segments[request.segments.count - 1],
            modified: max(file.changed, earlier + 1), publisher: site.settings.node)
        if request.head.method == .get, folders.waiting[key] == nil, folders.waiting.count < Self.waitingLimit {
            folders.waiting[key] = version
            Task { await postWhenSettled(version, key, of: source) }
        }
        return unposted(version, key)
    }

    func hasIndex(at segments: [String]) async throws -> Bool {
        if let source = site.settings.sources()[segments[0]], source.s3 != nil {
            return source.index == false
                ? false : try await !entries(inBucketAt: segments, isProbe: true).isEmpty || segments.count == 1
        }
        return try await indexedFolder(at: segments) != nil
    }

    func entries(at segments: [String]) async throws -> [FolderEntry] {
        if site.settings.sources()[segments[0]]?.s3 != nil {
            return try await entries(inBucketAt: segments).filter { !$0.name.isEmpty }
        }
        guard let (root, path) = try await indexedFolder(at: segments) else { throw HTTPError.notFound }
        guard let entries = try await listing.perform({ try root.entries(in: path, limit: Visit.indexLimit) }) else {
            throw Visit.indexTooLong
        }
        return entries
    }

    /// Finds out which folders can be read, and ends the files that have changed without being asked for.
    func checkFolders(_ sources: [String: Source]) async {
        for (name, source) in sources where source.folder != nil { await check(name, source) }
        guard folders.nextCheck <= .now else { return }
        folders.nextCheck = .now + Self.checkInterval
        var failure: (any Error)?
        for (key, entry) in entries where entry.record.version != nil {
            guard let source = sources[entry.record.source], source.folder != nil,
                let item = try? await item(at: TreePath.segments(of: PercentEncoding.decode(key) ?? key), in: source)
            else { continue }
            if case .file(let file) = item, file.version == entry.record.version {
                do { try await checkLink(of: entry.record.file, to: file, in: source) } catch { failure = error }
            } else if folders.waiting[key] == nil, entries[key]?.demand === entry.demand {
                end(key)
            }
        }
        await site.library.background.attempt("follow files that have moved in a source") { [failure] in
            if let failure { throw failure }
        }
    }

    func check(_ name: String, _ source: Source) async {
        do {
            _ = try await item(at: folders.forbidden[name] ?? [name], in: source)
            (problems[name], folders.forbidden[name]) = (nil, nil)
        } catch {
            problems[name] = "The source “\(name)” cannot be read: \(host.advice(on: error, in: source.place))"
        }
    }

    private func postWhenSettled(_ version: SourceVersion, _ key: String, of source: Source) async {
        do {
            try await Task.sleep(for: Self.settlingTime)
            try await post(version, key, of: source)
        } catch {
            if !(error is SourceFile.Changed) { await pause(after: error, posting: key) }
        }
        folders.waiting[key] = nil
    }

    private func checkLink(of id: FileID, to file: SourceFile, in source: Source) async throws {
        guard let version = await onDisk(of: source, { [host] in host.folder.linkedVersion(of: id) }),
            version != folders.linked[id]
        else { return }
        if version != file.version { try await host.link(id, to: file.path) }
        folders.linked[id] = file.version
    }

    private func indexedFolder(at segments: [String]) async throws -> (SourceFolder, String)? {
        guard let source = site.settings.sources()[segments[0]], source.folder != nil, source.index != false else {
            return nil
        }
        return try await onDisk(of: source) { [host] in
            let root = try SourceFolder(at: source.place, beside: host.dataDirectory)
            guard case .folder(let path) = try root.item(at: Array(segments.dropFirst())) else { return nil }
            return (root, path)
        }
    }

    private func item(at segments: [String], in source: Source) async throws(StorageError) -> SourceFolder.Item {
        try await onDisk(of: source) { [host] () throws(StorageError) in
            try SourceFolder(at: source.place, beside: host.dataDirectory).item(at: Array(segments.dropFirst()))
        }
    }

    private func onDisk<Value: Sendable, Failure>(
        of source: Source, _ work: @escaping @Sendable () throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let (queue, waiting) = folders.disks[source.place] ?? (DispatchQueue(label: "potluck.source"), 0)
        folders.disks[source.place] = (queue, waiting + 1)
        defer { folders.disks[source.place]?.waiting -= 1 }
        return try await queue.perform(work)
    }
}
