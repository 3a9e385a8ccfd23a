import Hummingbird
import NIOCore
import Operations

/// The bytes of a posted file as they arrive on the socket. The socket is read only as fast as the bytes are used.
///
/// If the connection breaks, Hummingbird's `RequestBody` ends as if the file were complete. So the bytes are counted
/// here, and their number must be the announced length.
struct PostedFileBody: AsyncSequence, Sendable {
    let body: RequestBody
    let length: Int64

    func makeAsyncIterator() -> Iterator {
        Iterator(chunks: body.makeAsyncIterator(), remaining: length)
    }

    struct Iterator: AsyncIteratorProtocol {
        fileprivate var chunks: RequestBody.AsyncIterator
        fileprivate var remaining: Int64

        mutating func next() async throws -> [UInt8]? {
            let chunk: ByteBuffer?
            do {
                chunk = try await chunks.next()
            } catch let error where !(error is CancellationError) {
                // The sender gave up, for example because the file changed while it was being sent.
                throw AdminError(.failed, "The file was not received completely, so it was not posted; post it again.")
            }
            guard let chunk else {
                guard remaining == 0 else {
                    throw AdminError(.failed, "The file ended \(remaining) bytes too early; post it again.")
                }
                return nil
            }
            remaining -= Int64(chunk.readableBytes)
            guard remaining >= 0 else {
                throw AdminError(.tooLarge, "The file is longer than announced; post it again.")
            }
            return Array(chunk.readableBytesView)
        }
    }
}
