public import Catalogue
internal import Primitives
internal import Synchronization

/// Counts the bytes of each file sent to readers, by the readers' region. These sums decide how many copies a file
/// needs. The event loops add to the sums, and the driver collects them once a second.
public final class FileDemandCounter: Sendable {
    private struct Key: Hashable {
        let file: FileID
        let region: ReaderRegion?
    }

    private let counts = Mutex<[Key: Int64]>([:])
    private let waiting = Mutex<Set<FileID>>([])
    /// The maximum number of entries. Bytes of further files are not counted until the next second.
    private static let limit = 4_096

    public init() {}

    func add(_ bytes: Int64, of file: FileID, to region: ReaderRegion?) {
        counts.withLock { counts in
            let key = Key(file: file, region: region)
            guard counts.count < Self.limit || counts[key] != nil else { return }
            counts[key, default: 0] += bytes
        }
    }

    /// Notes that a reader was refused because no holder could afford to send the file.
    func turnedAway(from file: FileID) {
        waiting.withLock { files in if files.count < Self.limit { files.insert(file) } }
    }

    /// The bytes sent since the last call, by file. A file that no holder could afford to send has an entry of zero
    /// bytes.
    public func take() -> [ReaderTraffic] {
        let taken = counts.withLock { counts in
            defer { if !counts.isEmpty { counts = [:] } }
            return counts
        }
        let waiting = waiting.withLock { files in
            defer { if !files.isEmpty { files = [] } }
            return files
        }
        let turnedAway = waiting.map { ReaderTraffic(file: $0, region: nil, size: .zero) }
        return (turnedAway + taken.map { ReaderTraffic(file: $0.file, region: $0.region, size: ByteCount($1)) })
            .sorted { $0.file < $1.file }
    }
}
