import Buckets
import Catalogue
import Claims
import Edge
import Foundation
import Operations
import Primitives
import Storage
import Synchronization
import Transport

/// A folder of an S3 bucket. The bucket itself reports its faults to the owner.
final class BucketOrigin: Origin {
    /// How long the bucket is not asked again for a file, and for a folder's `.htaccess`.
    private static let lifetimes = (file: Duration.seconds(3), rules: Duration.seconds(60))
    /// Beyond this many folders, the rules of all are forgotten.
    private static let rulesLimit = 2000

    let bucket: Bucket
    private let clock: SourceClock
    private let rules = Mutex<[String: (asked: Instant, answer: Task<AccessRules, any Error>)]>([:])

    let habits = OriginHabits(
        timing: PathPhase.Timing(patienceWithFile: .milliseconds(500), pause: .seconds(1)),
        inspectedFirst: .mebibytes(1))

    init(_ bucket: Bucket, clock: SourceClock) { (self.bucket, self.clock) = (bucket, clock) }

    func lookUp(_ question: OriginQuestion) async throws -> Finding {
        try await Self.asking {
            async let rules = rules(above: question.segments)
            let path = question.segments.joined(separator: "/")
            var found = try await bucket.describe(path)
            for form in [path.precomposedStringWithCanonicalMapping, path.decomposedStringWithCanonicalMapping]
            where found == nil && !form.utf8.elementsEqual(path.utf8) {
                found = try await bucket.describe(form)
            }
            guard var (file, head) = found else { return .folder }
            guard try await !rules.contains(where: { $0.closes(question.segments) }) else {
                return .missing(.notFound)
            }
            head.fields.removeAll { $0.name.lowercased() == "date" }
            let fields = CacheFields(head: head, received: clock.second, streamPart: question.streamPart)
            guard !fields.isPrivate else { throw OriginFailure.markedPrivate }
            (file.mediaType, file.coding) = (fields.mediaType, fields.coding)
            return .file(
                OriginReading(file, at: clock.now()), PathPhase.Terms(lifetime: Self.lifetimes.file),
                fields.presentation)
        }
    }

    func read(_ bytes: Range<Int64>, of reading: OriginReading, into sink: @escaping ByteSink) async throws {
        try await Self.asking { try await bucket.reader(of: reading.file)(bytes, sink) }
    }

    func list(_ folder: [String], limit: Int) async throws -> [FolderEntry]? {
        try await Self.asking {
            let rules = try await rules(above: folder + [""])
            guard !rules.contains(where: { $0.closes(folder, isFolder: true) }) else { return nil }
            var (shown, exists) = ([FolderEntry](), folder.isEmpty)
            try await bucket.list(folder.map { $0 + "/" }.joined(), pageSize: min(1000, limit + 20)) { page in
                // A folder's own marker has no name.
                let visible = page.filter { entry in
                    entry.name.isPrintable && Privacy(ofPath: [entry.name], isFolder: entry.length == nil) == nil
                        && (entry.length == nil || !rules.contains { $0.closes(folder + [entry.name]) })
                }
                (shown, exists) = (shown + visible.filter { !$0.name.isEmpty }, exists || !visible.isEmpty)
                return shown.count <= limit
            }
            return exists ? shown : nil
        }
    }

    func inspection(of reading: OriginReading) async throws -> any Inspection {
        try await Self.asking {
            TagInspection(check: try await TagCheck(reading.file, in: bucket), reading: reading, origin: self)
        }
    }

    func remarks() async -> [String] {
        var (withheld, isEmpty) = ([Privacy: [String]](), false)
        let rules = (try? await rules(above: [""])) ?? []
        try? await bucket.list("") { page in
            isEmpty = page.isEmpty
            for entry in page where !entry.name.isEmpty {
                let isClosed = rules.contains { $0.closes([entry.name], isFolder: entry.length == nil) }
                guard
                    let reason = Privacy(ofPath: [entry.name], isFolder: entry.length == nil)
                        ?? (isClosed ? .closed : nil)
                else { continue }
                withheld[reason, default: []].append(entry.name)
            }
            return false
        }
        return isEmpty ? ["\(bucket.settings.url) has no files yet."] : FolderOrigin.remarks(about: withheld)
    }

    /// A site that was copied to a bucket still has its `.htaccess` files.
    private func rules(above segments: [String]) async throws -> [AccessRules] {
        let now = clock.now()
        let keys = segments.indices.map { (segments[..<$0] + [AccessRules.fileName]).joined(separator: "/") }
        var all: [AccessRules] = []
        for key in keys {
            let answer = rules.withLock { rules in
                if let known = rules[key], now - known.asked < Self.lifetimes.rules { return known.answer }
                if rules.count >= Self.rulesLimit { rules = [:] }
                let answer = Task { try await self.readRules(key) }
                rules[key] = (now, answer)
                return answer
            }
            do { all.append(try await answer.value) } catch {
                rules.withLock { $0[key] = nil }
                throw error
            }
        }
        return all
    }

    private func readRules(_ key: String) async throws -> AccessRules {
        guard let file = try await bucket.object(key), file.length > .zero else { return .open }
        guard file.length.bytes <= AccessRules.lengthLimit else { return .closed }
        let text = Mutex<[UInt8]>([])
        try await bucket.reader(of: file)(0..<file.length.bytes) { bytes in
            text.withLock { $0 += bytes }
            return true
        }
        return AccessRules(String(decoding: text.withLock(\.self), as: UTF8.self), depth: key.count { $0 == "/" })
    }

    fileprivate static func asking<Value>(_ request: () async throws -> Value) async throws -> Value {
        do { return try await request() } catch let error as BucketError {
            throw error.kind == .missing ? OriginFailure.changed : OriginFailure(.unreadable, "")
        }
    }
}

/// Some servers have tags that only look like MD5 sums. So bytes that contradict theirs are read again in other ranges, and
/// are right if they are the same.
private struct TagInspection: Inspection {
    var check: TagCheck?
    let reading: OriginReading
    let origin: BucketOrigin

    mutating func update(_ bytes: [UInt8]) { check?.update(bytes) }

    func finish(as content: FileID) async throws {
        guard try await BucketOrigin.asking({ try await check?.isContradicted() }) == true else { return }
        let hasher = Mutex(FileHasher())
        let length = reading.file.length.bytes
        for bytes in [0..<length / 3, length / 3..<length] where !bytes.isEmpty {
            try await origin.read(bytes, of: reading) { part in
                hasher.withLock { $0.update(part) }
                return true
            }
        }
        guard hasher.withLock({ $0.finish().fileID }) != content else { return }
        throw OriginFailure(.wrongBytes, "it returns wrong bytes")
    }
}
