import CDispatch
import Catalogue
import CoreFoundation
import Dispatch
import Foundation
public import Primitives
import Synchronization

/// Keeps pieces of remote files in a folder, within a limit. All readers of a piece share one fetch.
public final class PieceCache: Sendable {
    /// Further fetches wait, as do those that would fill more than half of the cache together.
    public static let fetchLimit = 32
    static let longestFetch: Int64 = 4 << 20
    /// About how long a listener takes for what is fetched ahead.
    private static let crowdedTime = Duration.seconds(300)

    private typealias Waiter = CheckedContinuation<(any Error)?, Never>

    private struct State {
        var index = CacheIndex()
        var limit: Int64
        /// The readers of each extent that is being fetched.
        var fetches: [UInt64: [(offset: Int64, waiter: Waiter)]] = [:]
        var fetching: Int64 = 0
        /// Nothing is fetched ahead before this time, since the cache could not keep it until it is read.
        var crowdedUntil = ContinuousClock.now
        /// Readers whose fetch cannot begin yet.
        var queued: [Waiter] = []
    }

    private let folder: PieceFolder
    private let path: String
    private let state: Mutex<State>
    private let firstHashes = FirstHashes()
    /// Extents are removed before those that take their room are created.
    private let disk = DispatchQueue(label: "potluck.cache")

    /// Finds the extents of earlier runs. Waits for the disk.
    public init(_ name: String, in folder: PieceFolder, limit: ByteCount) {
        (self.folder, path) = (folder, "\(folder.cachePath)/\(name)")
        var index = CacheIndex()
        for name in (try? names(in: path)) ?? [] {
            let parts = name.split(separator: "-")
            var facts = stat()
            if parts.count == 3, let file = FileID(String(parts[0])), let start = Int64(parts[1]),
                start <= PieceGeometry.lengthLimit.bytes,
                let number = UInt64(parts[2]), stat("\(path)/\(name)", &facts) == 0,
                case let end = start + Int64(facts.st_size),
                index.insert(Extent(file: file, bytes: start..<end, number: number, end: end))
            {
                continue
            }
            unlink("\(path)/\(name)")
        }
        state = Mutex(State(index: index, limit: limit.bytes))
        setLimit(limit)
    }

    public var size: ByteCount { ByteCount(state.withLock(\.index.size)) }

    public func setLimit(_ limit: ByteCount) {
        state.withLock {
            $0.limit = limit.bytes
            delete($0.index.evict(toFit: limit.bytes))
        }
    }

    public func remove(_ file: FileID) {
        firstHashes.forget(file)
        state.withLock { delete($0.index.removeAll(of: file)) }
    }

    /// Removes what an earlier process has fetched since this one began.
    public func removeStrays() {
        disk.async { [self] in
            let known = state.withLock(\.index).names
            for name in (try? names(in: path)) ?? [] where !known.contains(name) { unlink("\(path)/\(name)") }
        }
    }

    /// Takes a whole file out of the folder of posted files. It stays cached if it fits.
    public func adopt(_ file: FileID, length: ByteCount) async {
        let extent = Extent(file: file, bytes: 0..<length.bytes, end: length.bytes)
        await disk.perform { [self] in
            let evicted = state.withLock {
                extent.size + $0.fetching <= $0.limit
                    ? $0.index.removeAll(of: file) + $0.index.evict(toFit: $0.limit - extent.size) : nil
            }
            for old in evicted ?? [] { unlink(path(of: old)) }
            guard evicted != nil, (try? makeFolder()) != nil, rename(folder.path(of: file), path(of: extent)) == 0
            else {
                unlink(folder.path(of: file))
                return
            }
            state.withLock { delete($0.index.insert(extent) ? $0.index.evict(toFit: $0.limit) : [extent]) }
        }
    }

    // MARK: Reading

    func path(of extent: Extent) -> String { "\(path)/\(extent.name)" }

    func stream(of file: CachedFile, hashes: [Bytes32]?) -> PieceStream {
        PieceStream(file.geometry) { [firstHashes] piece, hash in
            hashes.map { $0[piece] == hash } ?? firstHashes.admit(hash, of: piece, in: file.id)
        }
    }

    public func contains(_ bytes: Range<Int64>, of file: FileID, hasArrived: Bool = true) -> Bool {
        state.withLock { $0.index.firstMissing(bytes, of: file, hasArrived: hasArrived) == nil }
    }

    /// The extent in which this byte has arrived. Also fetches what the reader needs next: the more, the more it has taken.
    func extent(of file: CachedFile, at offset: Int64, of wanted: Range<Int64>) -> Extent? {
        state.withLock { state in
            guard let extent = state.index.extent(of: file.id, from: offset), extent.bytes.contains(offset),
                offset < extent.end
            else { return nil }
            state.index.use(extent) { $0.unreadSince = nil }
            let ahead = (offset..<offset + 2 * step(at: offset, of: wanted, state)).clamped(to: wanted)
            if state.fetches.count < Self.fetchLimit / 2, state.crowdedUntil <= .now, state.fetching < state.limit / 4,
                let next = state.index.firstMissing(ahead, of: file.id)
            {
                _ = beginFetch(of: file, at: next, of: wanted, &state)
            }
            return extent
        }
    }

    /// Returns when it is worth asking for the extent again.
    func wait(for file: CachedFile, at offset: Int64, of wanted: Range<Int64>) async throws {
        let failure = await withCheckedContinuation { (waiter: Waiter) in
            state.withLock { state in
                let known = state.index.extent(of: file.id, from: offset).flatMap {
                    $0.bytes.contains(offset) ? $0 : nil
                }
                guard let extent = known ?? beginFetch(of: file, at: offset, of: wanted, &state) else {
                    return state.queued.append(waiter)
                }
                if offset < extent.end || state.fetches[extent.number]?.append((offset, waiter)) == nil {
                    waiter.resume(returning: nil)
                }
            }
        }
        if let failure { throw failure }
    }

    func discard(_ extent: Extent) { state.withLock { if $0.index.remove(extent) != nil { delete([extent]) } } }

    func noteVerified(_ pieces: Range<Int>, in extent: Extent, changed: Duration) {
        state.withLock {
            $0.index.use(extent) {
                if !$0.isFilling, !$0.verification.holds(ifChanged: changed) {
                    $0.verification = Extent.Verification(changed: changed)
                }
                $0.verification.pieces.formUnion(pieces)
            }
        }
    }

    // MARK: Fetching

    private func step(at offset: Int64, of wanted: Range<Int64>, _ state: State) -> Int64 {
        max(1, min(max(CachedFile.partSize, offset - wanted.lowerBound), Self.longestFetch, state.limit / 16))
    }

    /// Nil if there is no room for another fetch.
    private func beginFetch(of file: CachedFile, at offset: Int64, of wanted: Range<Int64>, _ state: inout State)
        -> Extent?
    {
        let isWhole = file.isWhole()
        let offset = isWhole ? state.index.firstMissing(0..<offset, of: file.id) ?? offset : offset
        let end =
            isWhole ? file.geometry.length.bytes : min(wanted.upperBound, offset + step(at: offset, of: wanted, state))
        var bytes = file.geometry.bytes(of: file.geometry.pieces(covering: offset..<end))
        // A crash leaves extents that end within a piece.
        while let next = state.index.extent(of: file.id, from: bytes.lowerBound), next.bytes.overlaps(bytes) {
            if next.bytes.lowerBound > offset {
                bytes = bytes.lowerBound..<next.bytes.lowerBound
            } else if state.index.remove(next) != nil {
                delete([next])
            }
        }
        let extent = Extent(
            file: file.id, bytes: bytes, end: bytes.lowerBound, isFilling: true, isFresh: true, unreadSince: .now)
        guard
            state.fetches.isEmpty
                || state.fetches.count < Self.fetchLimit && state.fetching + extent.size <= state.limit / 2
        else { return nil }
        state.index.insert(extent)
        (state.fetches[extent.number], state.fetching) = ([], state.fetching + extent.size)
        let evicted = state.index.evict(toFit: state.limit)
        if evicted.contains(where: { $0.unreadSince.map { .now - $0 < Self.crowdedTime } == true }) {
            state.crowdedUntil = .now + Self.crowdedTime
        }
        delete(evicted)
        Task { await fetch(extent, of: file) }
        return extent
    }

    private func fetch(_ extent: Extent, of file: CachedFile) async {
        let start = extent.bytes.lowerBound
        let end = Atomic(start)
        var (failure, opened): ((any Error)?, OpenFile?)
        do {
            let (target, hashes) = try await disk.perform { (try self.create(extent), try file.hashes?()) }
            opened = target
            var stream = stream(of: file, hashes: hashes)
            stream.received = { [firstHashes] bytes, offset in
                try target.write(bytes, at: offset - start)
                let piece = file.geometry.pieces(covering: offset..<offset + 1).lowerBound
                guard file.isEager, hashes == nil, !firstHashes.has(piece, of: file.id) else { return }
                self.advance(extent, to: offset + Int64(bytes.count), verifying: 0..<0)
            }
            stream.verified = {
                end.store($0, ordering: .sequentiallyConsistent)
                self.advance(
                    extent, to: $0, verifying: hashes == nil ? 0..<0 : file.geometry.pieces(covering: $0 - 1..<$0))
            }
            try await file.fetch {
                try await stream.run($0, over: end.load(ordering: .sequentiallyConsistent)..<extent.bytes.upperBound)
            }
        } catch {
            failure = error
            try? opened?.truncate(to: ByteCount(end.load(ordering: .sequentiallyConsistent) - start))
        }
        finish(extent, at: end.load(ordering: .sequentiallyConsistent), changed: opened?.changed ?? .zero, failure)
    }

    private func advance(_ extent: Extent, to end: Int64, verifying pieces: Range<Int>) {
        state.withLock { state in
            state.index.use(extent) {
                $0.end = end
                $0.verification.pieces.formUnion(pieces)
            }
            for (offset, waiter) in state.fetches[extent.number] ?? [] where offset < end {
                waiter.resume(returning: nil)
            }
            state.fetches[extent.number]?.removeAll { $0.offset < end }
        }
    }

    /// Keeps the pieces that have arrived.
    private func finish(_ extent: Extent, at end: Int64, changed: Duration, _ failure: (any Error)?) {
        state.withLock { state in
            var kept = state.index.remove(extent) ?? extent
            (kept.bytes, kept.end) = (kept.bytes.lowerBound..<min(end, kept.end), min(end, kept.end))
            (kept.isFilling, kept.verification.changed) = (false, changed)
            if !state.index.insert(kept) { delete([extent]) }
            state.fetching -= extent.size
            for (_, waiter) in state.fetches.removeValue(forKey: extent.number) ?? [] {
                waiter.resume(returning: failure)
            }
            for waiter in exchange(&state.queued, with: []) { waiter.resume(returning: nil) }
        }
    }

    // MARK: The disk

    private func makeFolder() throws(StorageError) {
        // A process that finishes downloads after a restart no longer finds its mark.
        guard !isDirectory(path) else { return }
        try folder.checkMounted()
        try makeDirectory(folder.cachePath)
        try makeDirectory(path)
    }

    /// On a full disk, the cache stays below its limit.
    private func create(_ extent: Extent) throws(StorageError) -> OpenFile {
        try makeFolder()
        let free = try folder.freeDisk().bytes
        for old in state.withLock({ $0.index.evict(toFit: $0.index.size - max(0, $0.fetching - free)) }) {
            unlink(path(of: old))
        }
        guard try folder.freeDisk() > .zero else { throw .full(path: path) }
        return try OpenFile(path(of: extent), O_WRONLY | O_CREAT | O_EXCL)
    }

    private func delete(_ extents: [Extent]) {
        if !extents.isEmpty { disk.async { for extent in extents { unlink(self.path(of: extent)) } } }
    }
}

extension PieceFolder {
    var cachePath: String { path + "/cache" }

    /// Waits for the disk.
    public func removeCaches(except kept: [String]) {
        for name in (try? names(in: cachePath)) ?? [] where !kept.contains(name) {
            try? FileManager.default.removeItem(atPath: "\(cachePath)/\(name)")
        }
    }
}
