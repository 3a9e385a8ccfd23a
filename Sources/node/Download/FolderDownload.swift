import Catalogue
import Foundation
import Operations
import Primitives
import Synchronization
import Transport

/// Makes a directory equal to a folder of a tree or a source, and verifies each file.
final class FolderDownload: Sendable {
    /// From this length on, a file comes in pieces from several holders. For a shorter one, the node chooses the holder.
    private static let leastInPieces = ByteCount.megabytes(8)
    private static let parallelism = (whole: 8, inPieces: 2)
    private static let listLimit = ByteCount.megabytes(200)
    private static let attempts = 4
    private static let longestPause = Duration.seconds(60)

    private typealias Skipped = FolderCopy.Skipped

    /// Ends with a slash.
    private let url: String
    private let folder: TreeFolder
    private let copy: FolderCopy
    private let force: Bool
    private let authority: String?
    private let httpClient: HTTPClient
    private let counts = Mutex((fetched: 0, skipped: 0, done: ByteCount.zero))

    /// Nil unless the text could be the link of a folder.
    init?(_ text: String, into output: String?, force: Bool, trusting authority: String?, _ httpClient: HTTPClient) {
        let parts = text.trimmingCharacters(in: .whitespacesAndNewlines).prefix { $0 != "?" && $0 != "#" }.split(
            separator: "/")
        guard parts.count >= 3, ["http:", "https:"].contains(parts[0].lowercased()), output != "-",
            let path = PercentEncoding.decode(parts[2...].joined(separator: "/")),
            let folder = try? TreeFolder(checking: path)
        else { return nil }
        url = "\(parts[0])//\(parts[1])/\(TreePath.encoded(path))/"
        copy = FolderCopy(at: output ?? TreePath.segments(of: path).last ?? folder.account, of: "\(folder)")
        (self.folder, self.force, self.authority, self.httpClient) = (folder, force, authority, httpClient)
    }

    func exists() async -> Bool {
        var request = HTTPClientRequest("HEAD", url + "?index")
        (request.usesProxy, request.redirects, request.timeLimit) = (
            true, Download.redirects, FileMetadataClient.timeLimit
        )
        return (try? await httpClient.send(request))?.status == 200
    }

    /// Returns false if the node has no such folder.
    func run() async throws -> Bool {
        guard let list = try await list() else { return false }
        let interrupt = InterruptHandler { [copy] in
            copy.save()
            return "Run the same command again, and it continues where it stopped."
        }
        defer { withExtendedLifetime(interrupt) { copy.save() } }
        let deleted = copy.delete(allBut: list)
        let display = ProgressDisplay("\(folder)", total: list.files.reduce(.zero) { $0 + ByteCount($1.size) })
        defer { display.end() }
        try await update(
            list.files.filter { $0.size < Self.leastInPieces.bytes }, atOnce: Self.parallelism.whole, display)
        copy.save()
        try await update(
            list.files.filter { $0.size >= Self.leastInPieces.bytes }, atOnce: Self.parallelism.inPieces, display)
        display.end()
        let (fetched, skipped, _) = counts.withLock(\.self)
        Terminal.remark("\(fetched) fetched, \(deleted) deleted, \(list.files.count - fetched - skipped) unchanged.")
        guard skipped == 0 else {
            throw CommandError(
                "The copy is not complete: \(HumanReadable.count(skipped, "file is", "files are")) named above.")
        }
        copy.removeParts()
        Terminal.print(copy.root)
        return true
    }

    private func list() async throws -> FolderList? {
        let known = copy.memory.withLock(\.self)
        let answer = try await ask(
            url + "?format=json", limit: Self.listLimit, unless: known.list == nil ? nil : known.tag)
        guard answer.status != 404 else { return nil }
        guard answer.status != 304 else { return known.list }
        guard answer.status == 200 else { throw refusal(in: answer) }
        guard let list = try? JSONDecoder().decode(FolderList.self, from: Data(answer.body)) else {
            throw CommandError(
                "\(url) has no list of its files; check the link. A node older than version 0.6 needs `wget -m`.")
        }
        // The paths come from other people, and must not lead out of the directory.
        for file in list.files {
            let segments = TreePath.segments(of: file.path)
            guard (try? TreePath.checked(segments)) != nil, !segments.isEmpty,
                segments.joined(separator: "/") == file.path,
                (0...PieceGeometry.lengthLimit.bytes).contains(file.size)
            else {
                throw CommandError(
                    "The list of \(url) has the impossible file “\(file.path.excerpt)”, so nothing was fetched.")
            }
        }
        copy.memory.withLock { ($0.list, $0.tag) = (list, answer.head.fields.value(of: "etag")) }
        return list
    }

    private func update(_ files: [FolderList.File], atOnce count: Int, _ display: ProgressDisplay) async throws {
        try await withThrowingTaskGroup(of: Void.self) { running in
            for (index, file) in files.enumerated() {
                if index >= count { try await running.next() }
                running.addTask { try await self.update(file, display) }
            }
            for try await _ in running {}
        }
    }

    private func update(_ file: FolderList.File, _ display: ProgressDisplay) async throws {
        let shown = Mutex(ByteCount.zero)
        let progress: @Sendable (ByteCount) -> Void = { [self] done in
            let more = done - shown.withLock { exchange(&$0, with: done) }
            counts.withLock { $0.done += more }
            display.update(counts.withLock(\.done))
        }
        do { try await update(file, display, progress) } catch let skipped as Skipped {
            counts.withLock { $0.skipped += 1 }
            display.remark("“\(file.path)” \(skipped.reason).")
        }
        progress(ByteCount(file.size))
    }

    private func update(
        _ listed: FolderList.File, _ display: ProgressDisplay, _ progress: @escaping @Sendable (ByteCount) -> Void
    ) async throws {
        var file = listed
        let (present, link) = (try copy.look(at: file.path), url + TreePath.encoded(file.path))
        if file.sha256 == nil, file.id == nil, present?.isOwn != true || present?.file.isListed(as: file) == nil {
            file.sha256 = String(decoding: try await body(of: link + ".sha256", limit: .zero).prefix(64), as: UTF8.self)
        }
        if let present {
            guard present.file.isListed(as: file) != true else {
                return copy.memory.withLock { $0.files[file.path] = present.file }
            }
            guard present.isOwn || force else { throw Skipped(reason: "exists and differs; replace it with --force") }
        }
        // Pieces also get past a holder that sends wrong bytes.
        if file.size < Self.leastInPieces.bytes, try await fetchWhole(file, from: link) {
        } else {
            try await fetchPieces(of: file, from: link, display, progress)
        }
        counts.withLock { $0.fetched += 1 }
    }

    /// Returns false if the bytes are not those of the list.
    private func fetchWhole(_ file: FolderList.File, from link: String) async throws -> Bool {
        let bytes = try await body(of: link, limit: Self.leastInPieces)
        var (tree, flat) = (FileHasher(), WholeFileHasher())
        bytes.withUnsafeBytes { (tree.update($0), flat.update($0)).0 }
        let (id, sha256) = (tree.finish().fileID, flat.finish().hexadecimal)
        guard file.sha256.map({ $0 == sha256 }) ?? (file.id == id) else { return false }
        let part = try copy.part(for: file.path, length: ByteCount(bytes.count))
        try bytes.withUnsafeBytes { try part.write($0, at: 0) }
        try copy.keep(part, as: file, sha256: sha256, id: id, flushing: false)
        return true
    }

    private func fetchPieces(
        of file: FolderList.File, from path: String, _ display: ProgressDisplay,
        _ progress: @escaping @Sendable (ByteCount) -> Void
    ) async throws {
        let changed = Skipped(reason: "has changed in the meantime; run the command again")
        // This has a source post its file.
        if file.id == nil { _ = try await body(of: path + ".sha256", limit: .zero) }
        guard let link = try await StableNameLookup.link(behind: path, trusting: authority),
            link.file == file.id ?? link.file
        else { throw changed }
        let manifest = try await FileMetadataClient(link, httpClient).manifest()
        let part = try copy.part(for: file.path, length: manifest.posting.length)
        try await Download(
            manifest, link: link, pathMark: TreePath.mark(of: folder.fullPath(of: file.path)), into: part,
            present: part.verifiedPieces(of: manifest) { _ in }, httpClient: httpClient, progress: progress,
            remark: { display.remark($0) }
        ).run()
        let (digests, sha256) = try part.hash(length: manifest.posting.length)
        guard digests.fileID == link.file, file.sha256 ?? sha256.hexadecimal == sha256.hexadecimal else {
            throw changed
        }
        try copy.keep(part, as: file, sha256: sha256.hexadecimal, id: link.file, flushing: true)
    }

    private func body(of link: String, limit: ByteCount) async throws -> [UInt8] {
        let answer = try await ask(link, limit: limit + .kibibytes(64))
        guard ![403, 404, 410, 451].contains(answer.status) else {
            throw Skipped(reason: "is no longer offered (status \(answer.status))")
        }
        guard answer.status == 200 else { throw refusal(in: answer) }
        return answer.body
    }

    /// Follows redirects, and tries again after a failure or a short pause that the node asks for.
    private func ask(_ link: String, limit: ByteCount, unless tag: String? = nil) async throws -> HTTPClientResponse {
        var request = HTTPClientRequest(
            "GET", link, fields: tag.map { [HeaderField(name: "If-None-Match", value: $0)] } ?? [])
        (request.usesProxy, request.redirects, request.answerLimit) = (true, Download.redirects + 2, limit)
        request.slowest = HTTPClientRequest.Pace(bytesPerSecond: ByteCount(1), over: .seconds(120))
        for attempt in 1..<Self.attempts {
            let answer = try? await httpClient.send(request)
            let pause = Duration.seconds(
                answer?.head.fields.value(of: "retry-after").flatMap { Int32($0) } ?? Int32(attempt))
            if let answer, ![429, 502, 503, 504].contains(answer.status) || pause > Self.longestPause { return answer }
            try await Task.sleep(for: pause)
        }
        do { return try await httpClient.send(request) } catch {
            throw CommandError(
                "\(link) cannot be fetched (\(error)); check the link, or run the same command again later.")
        }
    }

    private func refusal(in answer: HTTPClientResponse) -> CommandError {
        let isText = answer.head.fields.value(of: "content-type")?.hasPrefix("text/plain") == true
        let said =
            isText ? String(decoding: answer.body.prefix(300).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self) : ""
        return CommandError("The node answers with the status \(answer.status). \(said.printable)")
    }
}
