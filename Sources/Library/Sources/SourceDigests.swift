import Dispatch
import Operations
public import Primitives
public import Storage
import Synchronization

/// The checksums that lists of folders need of a source's files. Posting a file for that would cost messages, and end others.
final class SourceDigests: Sendable {
    /// Beyond this many files, which take about 15 MB, all are forgotten.
    private static let limit = 2 * TreeChange.fileLimit

    private let disk = DispatchQueue(label: "potluck.digests", qos: .utility)
    /// By a hash of the source and the file's version.
    private let known = Mutex<[Int: Bytes32]>([:])

    func digest(ofVersion version: String, in source: String) -> Bytes32? {
        known.withLock { $0[[source, version].hashValue] }
    }

    /// Files that have changed meanwhile are left out.
    func hash(_ files: [SourceFile], in source: String, until end: ContinuousClock.Instant) async {
        await disk.perform { [self] in
            for file in files where .now < end && digest(ofVersion: file.version, in: source) == nil {
                guard let digest = try? file.hash().sha256 else { continue }
                known.withLock {
                    if $0.count >= Self.limit { $0 = [:] }
                    $0[[source, file.version].hashValue] = digest
                }
            }
        }
    }
}

extension Library {
    /// For a file of a source that is not posted; nil unless `hash` has read this version.
    public func digest(of entry: FolderEntry, in source: String) -> Bytes32? {
        entry.tag.flatMap { sources.digests.digest(ofVersion: $0, in: source) }
    }

    /// Reads as many files of a folder source as it can in this time.
    public func hash(_ paths: [[String]], in source: String, within time: Duration) async throws {
        guard let origin = sources.folderOrigin(of: source) else { return }
        let (end, files) = (ContinuousClock.now + time, try await origin.files(at: paths))
        try await Task.sleep(for: SourceVersion.settlingTime)
        await Task { [sources] in await sources.digests.hash(files, in: source, until: end) }.wait(until: end)
    }
}
