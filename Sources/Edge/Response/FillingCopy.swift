import Glibc
import Overlay
import Primitives
import Routing
import Serving
import Synchronization

/// This node's copy of a file while it is still being fetched, for one reader. See Sources/Design/Copies.md#filling-copies.
final class FillingCopy: FileBody {
    struct Stuck: Error {}

    private let id: FileID
    private let shared: SharedServerState
    /// Set if this node has the copy as a supporter.
    private let support: (any SupportBackend)?
    /// It stays open, since a copy may leave the disk for a bucket once it is complete.
    private let descriptor = Mutex<Int32?>(nil)

    init(of resource: Resource, _ shared: SharedServerState) {
        (id, self.shared, support) = (resource.file.id, shared, resource.home == nil ? nil : shared.services.support)
    }

    deinit { if let open = descriptor.withLock(\.self) { close(open) } }

    var mayChange: Bool { false }
    func isUnchanged(on descriptor: Int32) -> Bool { true }
    func isAvailable(_ bytes: Range<Int64>) -> Bool { true }
    func firstFetch(for bytes: Range<Int64>) -> Int64 { 0 }

    private var copy: RoutingFile.OwnCopy { support?.copy(of: id) ?? shared.services.routing.file(id)?.own ?? .none }

    func readyPart(at offset: Int64, of wanted: Range<Int64>) -> OpenPart? {
        let end = min(copy.firstMissing(from: offset), wanted.upperBound)
        guard end > offset else { return nil }
        let part = descriptor.withLock { open in
            open = open ?? (try? shared.services.files.open(id))
            return open.map { fcntl($0, F_DUPFD_CLOEXEC, 0) } ?? -1
        }
        return part < 0 ? nil : (part, 0, end)
    }

    func part(at offset: Int64, of wanted: Range<Int64>) async throws -> OpenPart {
        let changes = shared.services.routing.changes(of: id)
        if let support {
            support.readerWaits(at: offset, of: id)
        } else {
            shared.services.backend.readerWaits(at: offset, of: id)
        }
        for await _ in changes {
            let isGrowing = copy.isGrowing
            if let part = readyPart(at: offset, of: wanted) { return part }
            guard isGrowing else { break }
        }
        throw Stuck()
    }

    /// While this node writes to the file, a piece is read back and verified once, and not after each change.
    func outgoing(_ part: OpenPart) throws -> OutgoingFile {
        let (isWhole, verification) = (copy == .complete, shared.services.verification)
        return try OutgoingFile(
            id, part.descriptor, length: part.end, isFilling: !isWhole, isWatched: isWhole && verification != nil,
            verification)
    }
}
