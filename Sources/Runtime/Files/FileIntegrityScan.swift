import Catalogue
import Dispatch
import Glibc
import Primitives
import ServiceLifecycle
import Storage
import Workers

/// Reads every complete file once a week and checks its hashes. So the node finds corrupted pieces while other nodes
/// still have an intact copy. The progress survives restarts.
struct FileIntegrityScan: Service {
    let fileStore: FileStore
    let folder: PieceFolder
    let writeQueue: DurableWriteQueue
    let own: NodeID
    /// How often everything is read.
    var interval = Duration.seconds(7 * 86_400)
    /// The delay before the scan begins, since a node has other work just after its start.
    var firstPause = Duration.seconds(60)
    /// The pause between two reads while the machine's load exceeds its number of cores.
    var busyPause = Duration.seconds(10)
    /// Whether all pieces of a file are here.
    let isWhole: @Sendable (FileID) async -> Bool

    /// The percentage of time during which the scan uses the disk and one core. Ten per cent hardly slows downloads,
    /// and is enough to read 9 TB a week from a hard disk of 150 MB/s. A busy disk takes longer for each read, so the
    /// pauses get longer too.
    static let share = 10
    /// How long the scan reads between two pauses. The time is short enough that other work does not wait long for the
    /// disk, and long enough for sequential reads.
    private static let stretch = Duration.milliseconds(50)
    /// How often the scan saves its progress. After a pass over all files, the scan checks at the same interval whether
    /// the next pass is due.
    private static let saveInterval = Duration.seconds(60)

    private static let queue = DispatchQueue(label: "potluck.scan", qos: .background)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            let text = try? await writeQueue.perform { try $0.setting(.diskScan) }
            var progress = text.flatMap { ScanProgress($0) }
            var saved = ContinuousClock.now
            // The files that are still to be read in this pass, in reverse order; nil until the list is made.
            var rest: [FileID]?
            guard (try? await Task.sleep(for: firstPause)) != nil else { return }
            while !Task.isCancelled {
                let now = SystemClock.wallTime
                var current = progress ?? ScanProgress(began: now)
                if rest == nil {
                    let files = current.isOver ? [] : fileStore.files
                    rest = files.filter { file in current.file.map { file > $0 } ?? true }.reversed()
                }
                if let next = rest?.popLast() {
                    guard await scan(next, from: &current) else { return }
                } else if !current.isOver {
                    (current.isOver, rest) = (true, [])
                    saved = .now - Self.saveInterval
                } else if now - current.began >= interval || now < current.began {
                    current = ScanProgress(began: now)
                    rest = nil
                } else {
                    guard (try? await Task.sleep(for: Self.saveInterval)) != nil else { return }
                    continue
                }
                progress = current
                guard saved.duration(to: .now) >= Self.saveInterval else { continue }
                saved = .now
                await save(current)
            }
        }
    }

    private func save(_ progress: ScanProgress) async {
        // If this fails, some files are read again after a restart.
        try? await writeQueue.perform { try $0.set(progress.description, for: .diskScan) }
    }

    /// Reads the pieces of a complete file, with pauses. Returns false if the node stops.
    private func scan(_ file: FileID, from progress: inout ScanProgress) async -> Bool {
        defer { progress.file = file }
        guard await isWhole(file), let manifest = await Self.queue.perform({ fileStore.manifest(of: file) }) else {
            return !Task.isCancelled
        }
        var next = 0
        while next < manifest.pieces.count {
            let began = ContinuousClock.now
            guard let end = await read(manifest, from: next) else { return !Task.isCancelled }
            next = end
            let worked = began.duration(to: .now)
            let pause = Self.isBusy ? busyPause : worked * (100 / Self.share - 1)
            guard (try? await Task.sleep(for: pause)) != nil else { return false }
        }
        return true
    }

    /// Reads pieces for a short time. Returns the next piece to read, or nil if the file cannot be read.
    private func read(_ manifest: Manifest, from first: Int) async -> Int? {
        await Self.queue.perform {
            let began = ContinuousClock.now
            var piece = first
            repeat {
                let isIntact: Bool
                do throws(StorageError) {
                    isIntact = try folder.isIntact(piece, of: manifest)
                } catch .system(_, EIO) {
                    // The disk reports a sector that cannot be read. This is the usual form of damage, so the piece
                    // counts as damaged.
                    isIntact = false
                } catch {
                    return nil
                }
                if !isIntact {
                    fileStore.damaged(piece..<piece + 1, of: manifest, isOwn: manifest.posting.publisher == own)
                }
                piece += 1
            } while piece < manifest.pieces.count && began.duration(to: .now) < Self.stretch
            return piece
        }
    }

    private static var isBusy: Bool {
        var load = 0.0
        return getloadavg(&load, 1) == 1 && load > Double(sysconf(Int32(_SC_NPROCESSORS_ONLN)))
    }
}

/// The progress of a scan, which reads files in ascending order of their IDs.
struct ScanProgress: Equatable, CustomStringConvertible {
    var began: WallTime
    /// The last file that was read.
    var file: FileID?
    var isOver = false

    init(began: WallTime) {
        self.began = began
    }

    /// Parses the saved text; nil if it is invalid.
    init?(_ text: String) {
        let words = text.split(separator: " ")
        guard words.count >= 1, let milliseconds = Int64(words[0]) else { return nil }
        began = WallTime(milliseconds: milliseconds)
        if words.count > 1 { file = FileID(String(words[1])) }
        isOver = words.count > 2 && words[2] == "over"
    }

    var description: String {
        "\(began.milliseconds)" + (file.map { " \($0)" } ?? " -") + (isOver ? " over" : "")
    }
}
