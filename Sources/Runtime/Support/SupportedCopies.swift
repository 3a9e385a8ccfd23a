import Catalogue
import Dispatch
import OrderedCollections
import Overlay
import Primitives
import Routing
import Storage
import Synchronization
import Transport

/// The files that this node holds for publishers that it supports. Neither its catalogue nor its own network knows of them.
final class SupportedCopies: Sendable {
    private struct Shelf {
        /// In the order of their arrival. A removal begins a new edition.
        var files: [FileID] = []
        var edition = UInt64.random(in: 1 ... .max)
        /// Those that are yet to be fetched, or under way.
        var wanted: [Posting] = []
    }

    private struct State {
        var shelves: [NodeID: Shelf] = [:]
        var postings: [FileID: Posting] = [:]
        var requests: [FileID: ReadCount] = [:]
        /// Until then, a copy does not yield to another publisher.
        var kept: [FileID: Instant] = [:]
        /// The publishers of the files that were dropped last. Readers who still come for these are sent back.
        var dropped: OrderedDictionary<FileID, NodeID> = [:]
        var fills = SupportedFills()
        /// The wanted files that have space on the disk. Without their manifest, nothing can be verified for readers yet.
        var prepared: [FileID: Manifest?] = [:]

        func wanted(_ file: FileID) -> Posting? {
            shelves.values.lazy.compactMap { $0.wanted.first { $0.file == file } }.first
        }

        mutating func forget(_ posting: Posting) {
            if dropped.count >= 2 * SupportOrder.fileLimit { dropped.removeFirst(SupportOrder.fileLimit) }
            shelves[posting.publisher]?.wanted.removeAll { $0 == posting }
            (postings[posting.file], dropped[posting.file]) = (nil, posting.publisher)
            (requests[posting.file], kept[posting.file]) = (nil, nil)
            prepared.removeValue(forKey: posting.file)
            fills.end(posting.file)
        }
    }

    let folder: SupportedFolder
    let disk = DispatchQueue(label: "potluck.supported", qos: .utility)
    private let state = Mutex(State())
    /// Called when the result of `copy` has changed.
    private let changed: @Sendable (FileID) -> Void

    init(in folder: PieceFolder, of publishers: [NodeID], changed: @escaping @Sendable (FileID) -> Void) throws {
        (self.folder, self.changed) = (SupportedFolder(in: folder), changed)
        let (whole, begun) = try self.folder.postings()
        for posting in whole {
            if publishers.contains(posting.publisher) { add(posting) } else { try self.folder.discard(posting.file) }
        }
        // Their readers come back here.
        for posting in begun where publishers.contains(posting.publisher) { _ = want(posting, at: 0) }
    }

    func posting(of file: FileID) -> Posting? { state.withLock { $0.postings[file] } }
    func publisher(of file: FileID) -> NodeID? {
        state.withLock { ($0.postings[file] ?? $0.wanted(file))?.publisher ?? $0.dropped[file] }
    }
    /// Whether bytes of the file are on the disk.
    func hasBytes(of file: FileID) -> Bool { state.withLock { $0.postings[file] != nil || $0.prepared[file] != nil } }
    var postings: [Posting] { state.withLock { Array($0.postings.values) } }

    /// Nil if readers can neither get the file here nor wait for it.
    func copy(of file: FileID) -> (posting: Posting, own: RoutingFile.OwnCopy)? {
        state.withLock { state in
            if let posting = state.postings[file] { return (posting, .complete) }
            guard let posting = state.wanted(file), state.prepared[file] != .some(nil) else { return nil }
            let own = state.fills.copy(of: posting)
            return own == .none ? nil : (posting, own)
        }
    }

    /// Nil if it is missing or damaged.
    func manifest(of file: FileID) -> Manifest? {
        state.withLock { $0.prepared[file] ?? nil } ?? folder.manifest(of: file)
    }

    /// The space that the copies take, and will take once those that are wanted have arrived.
    var size: ByteCount {
        state.withLock { ($0.postings.values + $0.shelves.values.flatMap(\.wanted)).reduce(.zero) { $0 + $1.length } }
    }

    func noteRequest(for file: FileID, at now: Instant) {
        state.withLock { if $0.postings[file] != nil { $0.requests[file, default: ReadCount()].add(1, at: now) } }
    }

    func keep(_ file: FileID, until end: Instant) {
        state.withLock { if $0.postings[file] != nil { $0.kept[file] = end } }
    }

    func kept(at now: Instant) -> Set<FileID> { state.withLock { Set($0.kept.filter { now < $1 }.keys) } }

    /// Stops at a failure, or when the sink returns false.
    func read(_ bytes: Range<Int64>, of file: FileID, into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool)
        async
    {
        await disk.perform { [folder] in try? folder.read(bytes, of: file, into: sink) }
    }

    func space(of publisher: NodeID, beside others: [NodeID], free: ByteCount, at now: Instant) -> SupportedSpace {
        let state = state.withLock(\.self)
        func held(for id: NodeID) -> [Posting] { state.shelves[id]?.files.compactMap { state.postings[$0] } ?? [] }
        let own = held(for: publisher) + (state.shelves[publisher]?.wanted ?? [])
        return SupportedSpace(
            free: free, own: DiskUse(files: own.count, size: own.reduce(.zero) { $0 + $1.length }),
            others: others.flatMap(held).filter { state.kept[$0.file] ?? now <= now }.map {
                ReplaceableCopy(posting: $0, reads: state.requests[$0.file]?.count(at: now) ?? 0)
            })
    }

    /// Fills in the files that the publisher does not know of yet.
    func list(for publisher: NodeID, after known: ListPosition, in report: inout SupportReport) {
        (report.start, report.files, report.isFetching) = state.withLock { state in
            let shelf = state.shelves[publisher] ?? Shelf()
            state.shelves[publisher] = shelf
            let count = known.edition == shelf.edition && known.count <= shelf.files.count ? known.count : 0
            let files = shelf.files[count...].compactMap { state.postings[$0].map(SupportedCopy.init) }
            return (ListPosition(edition: shelf.edition, count: count), files, !shelf.wanted.isEmpty)
        }
    }

    // MARK: Fetching

    /// Returns false if there are too many files, or this one is here or on its way, also for another publisher.
    func want(_ posting: Posting, at position: Int) -> Bool {
        state.withLock { state in
            let shelf = state.shelves[posting.publisher] ?? Shelf()
            guard state.postings[posting.file] == nil, shelf.wanted.count < SupportOrder.offerLimit,
                shelf.files.count + shelf.wanted.count < SupportOrder.fileLimit,
                !state.shelves.values.contains(where: { $0.wanted.contains { $0.file == posting.file } })
            else { return false }
            state.shelves[posting.publisher, default: shelf].wanted.insert(
                posting, at: min(position, shelf.wanted.count))
            return true
        }
    }

    /// The publisher may send readers for a file that it has offered, before it learns that this node does not fetch it.
    func decline(_ posting: Posting) {
        state.withLock { if $0.postings[posting.file] == nil, $0.wanted(posting.file) == nil { $0.forget(posting) } }
    }

    func isWanted(_ posting: Posting) -> Bool {
        state.withLock { $0.shelves[posting.publisher]?.wanted.contains(posting) == true }
    }

    func readerWaits(at offset: Int64, of file: FileID, _ now: Instant) {
        state.withLock { if let posting = $0.wanted(file) { $0.fills.readerWaits(at: offset, in: posting, now) } }
    }

    func nextPart(at now: Instant) -> SupportedFills.Part? {
        state.withLock { state in
            let wanted = state.shelves.values.compactMap(\.wanted.first).randomElement()
            return state.fills.next(else: wanted, at: now)
        }
    }

    // All changes of the folder are made on one queue, so that none overtakes another.

    func prepare(_ posting: Posting, with manifest: Manifest?) async throws {
        try await disk.perform { [self] in
            guard isWanted(posting) else { return }
            try folder.prepare(posting, with: manifest)
            state.withLock { $0.prepared[posting.file] = .some(manifest) }
            changed(posting.file)
        }
    }

    /// Returns whether the file has all its parts now.
    func store(_ bytes: [UInt8], as part: SupportedFills.Part) async throws -> Bool {
        try await disk.perform { [self] in
            guard isWanted(part.posting) else { return false }
            try folder.write(bytes, at: part.bytes.lowerBound, of: part.posting.file)
            defer { changed(part.posting.file) }
            return state.withLock { $0.fills.arrive(part) }
        }
    }

    /// See `SupportedFills.fail`.
    func fail(_ part: SupportedFills.Part) -> Duration? { state.withLock { $0.fills.fail(part) } }

    func finish(_ manifest: Manifest) async throws {
        try await disk.perform { [self] in
            guard isWanted(manifest.posting) else { return }
            try folder.keep(manifest)
            add(manifest.posting)
            changed(manifest.file)
        }
    }

    /// Takes over the new name, media type and expiry of the files that are here.
    func renew(_ postings: [Posting]) async {
        await disk.perform { [self] in
            for new in postings {
                guard let old = posting(of: new.file), old != new, old.publisher == new.publisher,
                    old.length == new.length, old.sha256 == new.sha256
                else { continue }
                // After a failure, the old posting holds again from the next start.
                try? folder.renew(new)
                state.withLock { $0.postings[new.file] = new }
            }
        }
    }

    // MARK: Dropping

    func drop(where isDropped: @escaping @Sendable (Posting) -> Bool) async {
        await disk.perform { [self] in
            let files = state.withLock { state in
                let whole = state.postings.values.filter(isDropped)
                let gone = whole + state.shelves.values.flatMap(\.wanted).filter(isDropped)
                for posting in gone { state.forget(posting) }
                for publisher in Set(whole.map(\.publisher)) {
                    let files = state.shelves[publisher]?.files.filter { state.postings[$0] != nil }
                    state.shelves[publisher]?.files = files ?? []
                    state.shelves[publisher]?.edition = .random(in: 1 ... .max)
                }
                return gone.map(\.file)
            }
            for file in files {
                // What cannot be deleted now is dropped again after the next start.
                try? folder.discard(file)
                changed(file)
            }
        }
    }

    private func add(_ posting: Posting) {
        state.withLock { state in
            state.forget(posting)
            (state.postings[posting.file], state.dropped[posting.file]) = (posting, nil)
            state.shelves[posting.publisher, default: Shelf()].files.append(posting.file)
        }
    }
}

/// Opens this node's own files and copies, and those that it holds as a supporter.
struct AllLocalFiles: LocalFileOpener {
    let folder: PieceFolder
    let supported: SupportedCopies

    func open(_ file: FileID) throws -> Int32 {
        supported.hasBytes(of: file) ? try supported.folder.open(file) : try folder.open(file)
    }
}
