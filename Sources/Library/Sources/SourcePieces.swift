import Buckets
import Operations
import Overlay
import Primitives
import Storage
import Synchronization

/// The bytes of one source: its origin, and the cache in front of that. Pieces come from siblings if they can.
final class SourcePieces: Sendable {
    /// How long wrong bytes are mentioned, and how long an origin that has not answered is taken to be down.
    private static let memories = (wrong: Duration.seconds(3600), down: Duration.seconds(5))

    private struct State {
        var source: Source
        var origin: any Origin
        /// The last version of which the origin has returned wrong bytes.
        var wrong: (file: OriginFile, at: Instant)?
        var downUntil = Instant.zero
        var failed: @Sendable (OriginFile, OriginFailure) -> Void = { _, _ in }
    }

    let name: String
    let cache: PieceCache
    let host: any OriginHost
    private let clock: SourceClock
    private let secretTerms: SourceSecrets.Lookup
    private let state: Mutex<State>

    /// Waits for the disk.
    init(
        _ source: Source, called name: String, host: any OriginHost, clock: SourceClock,
        secretTerms: @escaping SourceSecrets.Lookup
    ) {
        (self.name, self.host, self.clock, self.secretTerms) = (name, host, clock, secretTerms)
        cache = PieceCache(
            name, in: host.folder, limit: source.folder == nil ? source.cache ?? Source.usualCache : .zero)
        state = Mutex(State(source: source, origin: Self.origin(of: source, name, host, clock, secretTerms)))
    }

    var source: Source { state.withLock(\.source) }
    var origin: any Origin { state.withLock(\.origin) }
    var bucket: Bucket? { (origin as? BucketOrigin)?.bucket }

    func apply(_ source: Source) {
        guard source != self.source else { return }
        let origin = Self.origin(of: source, name, host, clock, secretTerms)
        state.withLock { ($0.source, $0.origin, $0.wrong, $0.downUntil) = (source, origin, nil, .zero) }
        cache.setLimit(source.folder == nil ? source.cache ?? Source.usualCache : .zero)
    }

    func whenFetchFails(_ body: @escaping @Sendable (OriginFile, OriginFailure) -> Void) {
        state.withLock { $0.failed = body }
    }

    var wrongBytes: String? {
        guard let (file, time) = state.withLock(\.wrong), clock.now() - time < Self.memories.wrong, let bucket else {
            return nil
        }
        return
            "The bucket \(bucket.settings.url) has returned wrong bytes of “\(file.key.excerpt)”; check its server, and upload the file again."
    }

    func note(_ file: OriginFile, isWrong: Bool) {
        state.withLock {
            if isWrong || $0.wrong?.file.key == file.key { $0.wrong = isWrong ? (file, clock.now()) : nil }
        }
    }

    /// - Parameter mayFetch: false if it has only what is cached.
    func file(_ reading: OriginReading, postedAs id: FileID? = nil, mayFetch: Bool = true) -> CachedFile {
        let (origin, version) = (origin, reading.file.version)
        var file = CachedFile(version, length: reading.file.length, in: cache, hashes: id.map(host.hashes)) {
            [self] take in
            let mayAskSiblings =
                mayFetch && reading.file.salt == nil && state.withLock { $0.wrong?.file != reading.file }
            if mayAskSiblings, await host.fetchFromSiblings(SourceObject(reading.file, of: name), take) { return }
            do {
                try await fetch(reading, from: origin, take)
                state.withLock { $0.downUntil = .zero }
            } catch {
                await noteFailure(error, of: reading.file, postedAs: id)
                throw error
            }
        }
        let isDown = bucket?.isDown ?? state.withLock { clock.now() < $0.downUntil }
        file.isFailing = !mayFetch || id != nil && isDown && host.siblings(of: name).isEmpty
        (file.isFree, file.isEager, file.isWhole) = (source.free == true, origin.habits.isEager, { reading.isWhole })
        return file
    }

    private func fetch(_ reading: OriginReading, from origin: any Origin, _ take: (ByteReader) async throws -> Void)
        async throws
    {
        let reader: ByteReader = { try await origin.read($0, of: reading, into: $1) }
        do { try await take(reader) } catch is DamagedPiece {
            note(reading.file, isWrong: true)
            try await take(reader)
        }
    }

    private func noteFailure(_ error: any Error, of file: OriginFile, postedAs id: FileID?) async {
        // A bucket names the version that it sends, so other bytes are its fault. A website may have changed its file.
        let failure =
            error is DamagedPiece
            ? bucket == nil ? .changed : OriginFailure(.wrongBytes, "it returns wrong bytes") : error as? OriginFailure
        guard let failure else { return }
        if failure.cause == .unreachable { state.withLock { $0.downUntil = clock.now() + Self.memories.down } }
        state.withLock(\.failed)(file, failure)
        // A website may lack a file for a moment, which a look-up settles.
        let isLost = failure.cause == .changed && (bucket != nil || error is DamagedPiece)
        if let id, isLost, host.postedFile(withVersion: file.version) == id { await host.lose(id) }
    }

    private static func origin(
        of source: Source, _ name: String, _ host: any OriginHost, _ clock: SourceClock,
        _ terms: @escaping SourceSecrets.Lookup
    ) -> any Origin {
        if let settings = source.bucket { return BucketOrigin(host.bucket(settings), clock: clock) }
        if let folder = source.folder {
            let secrets = SourceSecrets(of: name, at: folder, terms: terms)
            return FolderOrigin(at: folder, beside: host.dataDirectory, secrets) { host.advice(on: $0, in: folder) }
        }
        return WebOrigin(source, spoolingIn: host.folder, clock: clock, download: host.download)
    }
}
