import CLinux
import Glibc
import NIOCore
import Overlay
public import Primitives
import Routing
import Serving

/// The bytes of a file that are not all in the node's own folder: they are in a source's folder, pass through a cache, or
/// are still being copied.
/// `wanted` is all that a reader takes, in its order.
public protocol FileBody: Sendable {
    /// An open file whose first byte is the one at `start`, and which can be sent until `end`. The caller closes it.
    typealias OpenPart = (descriptor: Int32, start: Int64, end: Int64)

    /// False if a response with these bytes would probably break off.
    func isAvailable(_ bytes: Range<Int64>) -> Bool
    /// About how many billed bytes are fetched for a reader who asks for these, even if it then takes none.
    func firstFetch(for bytes: Range<Int64>) -> Int64
    /// Called on the event loop.
    func readyPart(at offset: Int64, of wanted: Range<Int64>) -> OpenPart?
    func part(at offset: Int64, of wanted: Range<Int64>) async throws -> OpenPart
    /// Whether other programs can write to its parts. These are then not loaded yet, and are watched while they are sent.
    var mayChange: Bool { get }
    func isUnchanged(on descriptor: Int32) -> Bool
}

/// A posted file that passes through a cache.
public protocol RemoteFile: FileBody {
    func read(_ bytes: Range<Int64>, of wanted: Range<Int64>) async throws -> [UInt8]
}

extension RemoteFile {
    public var mayChange: Bool { false }
    public func isUnchanged(on descriptor: Int32) -> Bool { true }
}

/// Lets the bytes of a body pass as long as it does not change.
private struct ChangeWatch: OutgoingPieceVerifier {
    struct Changed: Error {}

    let body: any FileBody

    func isVerified(_ bytes: Range<Int64>, of: FileID, isFilling: Bool, on descriptor: Int32) -> Bool {
        body.isUnchanged(on: descriptor) && clinux_is_cached(descriptor, bytes.lowerBound, Int64(bytes.count)) != 0
    }

    func verify(_ bytes: Range<Int64>, of: FileID, isFilling: Bool, on descriptor: Int32) throws {
        clinux_load(descriptor, bytes.lowerBound, Int64(bytes.count))
        guard body.isUnchanged(on: descriptor) else { throw Changed() }
    }
}

/// The buckets of a node.
public protocol BucketBackend: Sendable {
    /// Nil if the file is on the disk. Called on the event loop.
    func remoteFile(_ file: FileID) -> (any RemoteFile)?
    /// Answers the request `PeerRequestKind.buckets`.
    func answer(proofs: [UInt8], of member: NodeID) -> [UInt8]
    /// An object of a source that the member has too. Called on the event loop.
    func object(_ name: [UInt8], for member: NodeID) -> PathFile?
}

/// Gives a response the parts of a `FileBody`, one after the other. Used only on the connection's event loop.
final class RemoteBody {
    /// How long a reader waits for the first byte, if another holder could send it, and if not.
    static let timeouts = (withOthers: TimeAmount.seconds(3), alone: TimeAmount.seconds(25))

    private let remote: any FileBody
    /// The same, if it is this node's own copy.
    let copy: FillingCopy?
    private let request: FileRequest
    private let timeout: TimeAmount
    private var arrived: FileBody.OpenPart?
    private var waiting: Task<Void, Never>?
    private var hasEnded = false
    private var mayWait = true
    /// The end of the part that is open.
    private var end: Int64 = 0

    init(_ remote: any FileBody, for request: FileRequest, mayRedirect: Bool) {
        (self.remote, self.request, copy) = (remote, request, remote as? FillingCopy)
        let usual = mayRedirect ? Self.timeouts.withOthers : Self.timeouts.alone
        timeout = copy == nil ? usual : min(usual, TimeAmount(ReaderRequest.patienceForPieces.first))
    }

    /// Whether the bytes come over the network for this reader.
    var isFetched: Bool { !remote.mayChange && copy == nil }

    /// How many bytes from this offset on can be sent; nil if they will never come. If none, `resume` is called later.
    /// Replaces `file` when the next part is needed.
    func available(
        from offset: Int64, in file: inout OutgoingFile?, on loop: any EventLoop,
        orResume resume: @escaping @Sendable () -> Void
    ) -> Int64? {
        guard !hasEnded else { return nil }
        guard offset >= end else { return end - offset }
        guard waiting == nil else { return 0 }
        guard let part = arrived.take() ?? remote.readyPart(at: offset, of: request.bytes) else {
            guard mayWait else { return nil }
            wait(for: offset, on: loop, resume)
            return 0
        }
        file?.close()
        file =
            try? copy?.outgoing(part)
            ?? OutgoingFile(
                request.file.id, part.descriptor, length: part.end - part.start, isFilling: false,
                isWatched: remote.mayChange,
                remote.mayChange ? ChangeWatch(body: remote) : nil)
        file?.start = part.start
        end = part.end
        return file == nil ? nil : end - offset
    }

    /// A node that stops fetches no further pieces of its copies, so their readers have to resume elsewhere.
    func noteStop() {
        guard copy != nil else { return }
        mayWait = false
        waiting?.cancel()
    }

    func close() {
        hasEnded = true
        waiting?.cancel()
        if let part = arrived.take() { Glibc.close(part.descriptor) }
    }

    private func wait(for offset: Int64, on loop: any EventLoop, _ resume: @escaping @Sendable () -> Void) {
        let bound = NIOLoopBound(self, eventLoop: loop)
        let timer =
            offset > request.bytes.lowerBound
            ? nil
            : loop.scheduleTask(in: timeout) {
                bound.value.close()
                resume()
            }
        waiting = Task { [remote, wanted = request.bytes] in
            let part = try? await remote.part(at: offset, of: wanted)
            loop.execute {
                let body = bound.value
                timer?.cancel()
                (body.arrived, body.waiting) = (part, nil)
                if part == nil || body.hasEnded { body.close() }
                resume()
            }
        }
    }
}
