import Catalogue
import Edge
import Primitives
import Routing
import Storage

// Readers who wait for more than the origin: for copies, or for a file's ID.
extension SourcePaths {
    struct Crowd {
        var lastReader: (address: IPAddress, at: Instant)?
        /// Ends when the readers need wait no longer.
        var copying: (task: Task<Void, Never>, since: Instant)?
    }

    /// Two addresses within this time are a crowd, which waits at most as long.
    private static let crowdPatience = Duration.seconds(2)
    /// If this node needs help, two addresses within this time are enough for copies.
    private static let companyTime = Duration.seconds(60)
    /// How long a crowd waits for further helpers after the first.
    private static let stragglerPatience = Duration.milliseconds(250)
    private static let unhelpedMemory = Duration.seconds(600)
    /// Longer files cannot be hashed in that time.
    static let longestAwaited = ByteCount.megabytes(100)

    /// Has a file copied at once if its readers call for that. If a crowd asks for all of it, this node would send it to
    /// everybody. So all but the first reader wait a moment, in which the file is hashed and members accept it.
    /// - Returns: whether the reader has waited.
    func join(readersOf file: PathFile, at key: String, from client: IPAddress, wantsAll: Bool) async -> Bool {
        guard let path = paths[key] else { return false }
        let now = clock.now()
        paths[key]?.crowd.lastReader = (client, now)
        if let last = path.crowd.lastReader, last.address != client, let length = lengthToCopy(of: file, at: key) {
            if wantsAll, now - last.at < Self.crowdPatience, length <= Self.longestAwaited {
                beginCopies(of: file, at: key)
            } else if now - last.at < Self.companyTime,
                (path.version?.demand ?? path.posted?.demand)?.isEarnest(about: length) == true,
                outlet.needsHelp(withFileOf: length), await outlet.hasHelpers()
            {
                file.demandCopies()
            }
        }
        guard wantsAll, let (task, since) = paths[key]?.crowd.copying, now - since < Self.crowdPatience else {
            return false
        }
        await task.value
        return true
    }

    /// Nil if the file has asked for copies already, or other holders would not get its readers.
    func lengthToCopy(of file: PathFile, at key: String) -> ByteCount? {
        guard let path = paths[key], path.posted?.hasAskedForCopies != true, !file.isBound,
            !PathFile.isBound(Self.segments(of: key).last ?? "")
        else { return nil }
        return (path.version?.routing.length ?? path.posted?.record.length).flatMap {
            $0 > PathFile.smallLimit ? $0 : nil
        }
    }

    /// Readers wait for these.
    func beginCopies(of file: PathFile, at key: String) {
        guard paths[key]?.crowd.copying.map({ clock.now() - $0.since >= Self.crowdPatience * 5 }) ?? true else {
            return
        }
        paths[key]?.crowd.copying = (Task { await waitForCopies(of: file, at: key) }, clock.now())
    }

    private func waitForCopies(of file: PathFile, at key: String) async {
        var end = clock.now() + Self.crowdPatience
        guard await outlet.hasHelpers() else { return }
        file.demandCopies()
        // Members that have not taken the last file will not take this one either.
        if let last = unhelped, clock.now() - last.at < Self.unhelpedMemory, helpers(at: last.key) == nil {
            end = clock.now()
        }
        while clock.now() < end {
            if helpers(at: key) ?? 0 > 0 { end = min(end, clock.now() + Self.stragglerPatience) }
            try? await clock.sleep(for: .milliseconds(25))
        }
        unhelped = helpers(at: key) == nil ? (key, clock.now()) : nil
    }

    private func helpers(at key: String) -> Int? {
        paths[key]?.posted.flatMap { outlet.helpers(with: $0.record.file) }
    }

    /// Hashes a file, if need be.
    /// - Parameter mustBePosted: whether to wait for that too.
    func id(of file: PathFile, at key: String, mustBePosted: Bool, within limit: Duration = .seconds(25)) async throws
        -> FileID
    {
        if case .posted(let id) = file.content { return id }
        let end = clock.now() + limit
        guard let version = file.body as? SourceVersion else { throw HTTPError.notFound }
        version.hash(isWanted: true)
        while clock.now() < end {
            switch version.outcome {
            case .failure(let failure): throw failure.refusal
            case .success(let hashed) where !mustBePosted || paths[key]?.version !== version:
                return hashed.digests.fileID
            case .success, nil: try await clock.sleep(for: .milliseconds(25))
            }
        }
        throw HTTPError(.unavailable, "This node is still checking this file.", pause: .seconds(10))
    }

    /// For each entry of a folder's index, its ID if this version is posted.
    func postedFiles(among index: [FolderEntry], at folder: [String]) -> [FileID?] {
        index.map { entry in
            guard let known = record(of: entry, at: folder), let origin = known.origin else { return nil }
            return origin.tag == entry.tag && known.length == entry.length ? known.file : nil
        }
    }

    /// Leaves the files that are known to be denied out of a folder's index.
    func withoutDenied(_ index: [FolderEntry], at folder: [String]) -> [FolderEntry] {
        index.filter { entry in
            record(of: entry, at: folder).map { $0.length != entry.length || !outlet.isDenied($0.file) } ?? true
        }
    }

    private func record(of entry: FolderEntry, at folder: [String]) -> SourceRecord? {
        paths[([name] + folder + [entry.name]).map(PercentEncoding.encode).joined(separator: "/")]?.posted?.record
    }
}

extension PathFile {
    /// Without copies, this node could not serve its readers well.
    fileprivate func demandCopies() { for _ in 0..<2 { note(.refused) } }
}
