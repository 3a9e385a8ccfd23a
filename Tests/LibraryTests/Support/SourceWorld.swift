import Buckets
import Catalogue
import Claims
import Edge
import Foundation
import Operations
import Primitives
import Routing
import Storage
import Synchronization
import Testing
import Transport

@testable import Library

/// A source with its real origin and cache. Its server is in memory, and its claims are a table.
final class SourceWorld: Sendable {
    enum Kind: CaseIterable { case folder, website, bucket }

    let time = VirtualClock()
    let server: ServerInMemory
    let claims = Claims()
    let paths: SourcePaths
    let kind: Kind
    private let host: Host
    private let root: URL

    init(_ kind: Kind, _ change: (inout Source) -> Void = { _ in }) throws {
        root = FileManager.default.temporaryDirectory.appending(path: "source-\(UUID())")
        try FileManager.default.createDirectory(at: root.appending(path: "files"), withIntermediateDirectories: true)
        var source = Source()
        switch kind {
        case .folder: source.folder = root.path + "/files"
        case .website: source.url = "https://blog.example/files/"
        case .bucket: (source.s3, source.endpoint) = ("s3://radio/files/", "https://s3.example")
        }
        change(&source)
        (self.kind, server) = (kind, ServerInMemory(time))
        host = Host(sources: ["blog": source], folder: try PieceFolder(at: root.path + "/data"), server: server)
        paths = SourcePaths(
            SourcePieces(source, called: "blog", host: host, clock: time.clock) { _, _ in SourceSecrets.Terms() },
            records: [:], outlet: claims,
            clock: time.clock)
    }

    deinit { try? FileManager.default.removeItem(at: root) }

    var requests: [String] { server.state.withLock(\.requests) }
    var fetched: Int { server.state.withLock(\.sent) }
    var posted: [String: FileID] { claims.state.withLock(\.files) }

    // MARK: The origin

    /// - Returns: the ID of the bytes.
    @discardableResult
    func write(_ bytes: [UInt8], to name: String, age: Int64 = 0, fields: [String: String?] = [:]) throws -> FileID {
        server.state.withLock { $0.files[name] = .init(bytes: bytes, modified: time.second - 2 - age, fields: fields) }
        let url = root.appending(path: "files/" + name)
        try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
        // The old file stays for a moment, so that the new one has another number.
        try Data(bytes).write(to: url, options: .atomic)
        try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: url.path)
        return Self.id(of: bytes)
    }

    func delete(_ name: String) throws {
        server.state.withLock { $0.files[name] = nil }
        try FileManager.default.removeItem(at: root.appending(path: "files/" + name))
    }

    func set(isDown: Bool) throws {
        server.state.withLock { $0.isDown = isDown }
        let (here, away) = (root.appending(path: "files"), root.appending(path: "away"))
        try FileManager.default.moveItem(at: isDown ? here : away, to: isDown ? away : here)
    }

    // MARK: Readers

    func find(_ name: String, query: Int? = nil, wantsBytes: Bool = true) async throws -> PathFile {
        guard
            let file = try await paths.file(
                for: SourcePaths.Wish(key: "blog/" + name, query: query, wantsBytes: wantsBytes))
        else { throw HTTPError.notFound }
        return file
    }

    /// The ID of what a reader of the whole file gets. Returns when the file is posted.
    func read(_ name: String, query: Int? = nil) async throws -> FileID {
        let file = try await find(name, query: query)
        if case .posted(let id) = file.content { return id }
        let id = Self.id(of: try await take(nil, of: file))
        try await until { await paths.paths["blog/" + name]?.version == nil }
        return id
    }

    /// The status of a reader's answer.
    func status(of name: String) async -> HTTPStatus {
        do { _ = try await read(name) } catch { return (error as? HTTPError)?.status ?? .unavailable }
        return .ok
    }

    func take(_ range: Range<Int64>?, of file: PathFile) async throws -> [UInt8] {
        guard case .unposted(let unposted) = file.content, let body = file.body else { throw HTTPError.notFound }
        let wanted = range ?? 0..<unposted.length.bytes
        var bytes: [UInt8] = []
        while case let offset = wanted.lowerBound + Int64(bytes.count), offset < wanted.upperBound {
            let part =
                if let ready = body.readyPart(at: offset, of: wanted) { ready } else {
                    try await body.part(at: offset, of: wanted)
                }
            let handle = FileHandle(fileDescriptor: part.descriptor, closeOnDealloc: true)
            try handle.seek(toOffset: UInt64(offset - part.start))
            // A fetch that fails takes its last, incomplete piece back. The node then breaks the download off.
            guard let block = try handle.read(upToCount: Int(part.end - offset)) else { throw OriginFailure.cutShort }
            bytes += block
        }
        return bytes
    }

    func maintain(after pause: Duration) async {
        time.advance(by: pause)
        await paths.maintain(endingUnreadSince: WallTime(milliseconds: 0))
    }

    /// Lets other tasks run. No virtual time passes.
    func until(_ condition: () async -> Bool) async throws {
        let end = ContinuousClock.now + .seconds(120)
        while await !condition() {
            try #require(.now < end)
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    static func id(of bytes: [UInt8]) -> FileID {
        var hasher = FileHasher()
        bytes.withUnsafeBytes { hasher.update($0) }
        return hasher.finish().fileID
    }

    final class Claims: SourceOutlet {
        let state = Mutex<(files: [String: FileID], withCopies: Set<FileID>, ended: [FileID])>(([:], [], []))
        let helpers = Mutex<(exist: Bool, areNeeded: Bool, copies: [FileID: Int])>((false, false, [:]))
        /// The status that a member gets from the site.
        let outside = Mutex<Int?>(nil)
        let own = NodeID(.zero)

        var ended: [FileID] { state.withLock(\.ended) }

        func isDenied(_ file: FileID) -> Bool { false }
        func stands(_ file: FileID, at key: String) -> Bool { state.withLock { $0.files[key] == file } }
        func tie(_ file: FileID, to reading: OriginReading, of source: String) {}
        func save(_ site: SourceSite?, of source: String) -> Bool { true }
        func askMember(_ check: SiteCheck) -> (member: String, status: Int)? {
            outside.withLock(\.self).map { ("ben", $0) }
        }
        func hasHelpers() -> Bool { helpers.withLock(\.exist) }
        func helpers(with file: FileID) -> Int? { helpers.withLock { $0.copies[file] } }
        func needsHelp(withFileOf length: ByteCount) -> Bool { helpers.withLock(\.areNeeded) }

        func post(
            _ file: IngestedFile, as row: SourceRow, typed: String, of version: SourceVersion, from source: String
        ) {
            state.withLock {
                if let old = $0.files.updateValue(row.file, forKey: row.key), old != row.file { $0.ended.append(old) }
                if row.terms.copies == nil { $0.withCopies.insert(row.file) }
            }
        }

        func save(_ changes: SourceChanges, of source: String) -> Bool {
            state.withLock { state in
                for (key, file) in changes.ended where state.files[key] == file {
                    state.files[key] = nil
                    state.ended.append(file)
                }
                state.withCopies.formUnion(changes.wantedCopies.values)
            }
            return true
        }
    }

    private struct Host: OriginHost {
        let sources: [String: Source]
        let folder: PieceFolder
        let server: ServerInMemory
        var dataDirectory: String { folder.path }
        let siteSecret = "secret"
        let ownAddress: IPAddress? = nil

        func bucket(_ settings: BucketSettings) -> Bucket {
            Bucket(settings, environment: [:]) { request, _, accepting, sink throws(HTTPClientError) in
                try await server.answer(request, accepting: accepting, into: sink)
            }
        }

        func download(
            _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool,
            into sink: @escaping ByteSink
        )
            async throws(HTTPClientError) -> HTTPClientResponse
        { try await server.answer(request, accepting: accepting, into: sink) }

        func advice(on error: StorageError, in folder: String) -> String { "\(error)" }
        func siblings(of source: String) -> [String] { [] }
        func fetchFromSiblings(_ object: SourceObject, _ take: (ByteReader) async throws -> Void) -> Bool { false }
        func postedFile(withVersion version: FileID) -> FileID? { nil }
        func hashes(of file: FileID) -> @Sendable () throws -> [Bytes32] { { throw CancellationError() } }
        func lose(_ file: FileID) {}
    }
}

func sample(_ length: Int, seed: UInt64 = 1) -> [UInt8] {
    var generator = SeededGenerator(seed: seed)
    let block = (0..<min(length, 10_007)).map { _ in UInt8.random(in: 0 ... .max, using: &generator) }
    return Array(Array(repeating: block, count: length / 10_007 + 1).flatMap(\.self).prefix(length))
}
