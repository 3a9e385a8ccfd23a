import Catalogue
import Dispatch
import Overlay
import Primitives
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
        /// The publishers of files that were dropped. Readers who still come for these are sent back.
        var dropped: [FileID: NodeID] = [:]
    }

    let folder: SupportedFolder
    let disk = DispatchQueue(label: "potluck.supported", qos: .utility)
    private let state = Mutex(State())

    init(in folder: PieceFolder, of publishers: [NodeID]) throws {
        self.folder = SupportedFolder(in: folder)
        for posting in try self.folder.postings() {
            if publishers.contains(posting.publisher) { add(posting) } else { try self.folder.discard(posting.file) }
        }
    }

    func posting(of file: FileID) -> Posting? { state.withLock { $0.postings[file] } }
    func publisher(of file: FileID) -> NodeID? { state.withLock { $0.postings[file]?.publisher ?? $0.dropped[file] } }
    var postings: [Posting] { state.withLock { Array($0.postings.values) } }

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

    var nextWanted: Posting? { state.withLock { $0.shelves.values.compactMap(\.wanted.first).randomElement() } }

    func isWanted(_ posting: Posting) -> Bool {
        state.withLock { $0.shelves[posting.publisher]?.wanted.contains(posting) == true }
    }

    /// - Parameter file: nil if the copy has failed.
    func finish(_ posting: Posting, with file: IngestedFile?) async throws {
        // All changes of the folder are made on this queue, so that none overtakes another.
        try await disk.perform { [self] in
            defer { state.withLock { $0.shelves[posting.publisher]?.wanted.removeAll { $0 == posting } } }
            guard let file, isWanted(posting) else { return }
            try folder.keep(file, under: posting)
            add(posting)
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
                let gone = state.postings.values.filter(isDropped)
                if state.dropped.count > SupportOrder.fileLimit { state.dropped = [:] }
                for posting in gone {
                    (state.postings[posting.file], state.dropped[posting.file]) = (nil, posting.publisher)
                    (state.requests[posting.file], state.kept[posting.file]) = (nil, nil)
                }
                for (publisher, var shelf) in state.shelves {
                    shelf.wanted.removeAll(where: isDropped)
                    if gone.contains(where: { $0.publisher == publisher }) {
                        (shelf.files, shelf.edition) = (
                            shelf.files.filter { state.postings[$0] != nil }, .random(in: 1 ... .max)
                        )
                    }
                    state.shelves[publisher] = shelf
                }
                return gone.map(\.file)
            }
            // What cannot be deleted now is dropped again after the next start.
            for file in files { try? folder.discard(file) }
        }
    }

    private func add(_ posting: Posting) {
        state.withLock { state in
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
        supported.posting(of: file) == nil ? try folder.open(file) : try supported.folder.open(file)
    }
}
