import Foundation
import Library
import Operations
import Primitives
import Storage
import Synchronization
import Transport

/// Fetches the feed and the files of a show that moves here.
struct OldHost: Sendable {
    /// The text completes a sentence.
    struct Failure: Error, CustomStringConvertible {
        let description: String
        /// Set if another attempt may succeed.
        var pause: Duration?
    }

    /// Enclosures often lead through several counting services.
    private static let redirectLimit = 15
    private static let attemptLimit = 3

    let node: any OldHostAccess
    /// Whatever is fetched gets published, so only this server may have a private address.
    var trusted: URL?
    /// True if the owner has named a feed at a private address; all servers may then have one.
    var trustsAll = false
    /// The fetch ends when this returns false.
    let isWanted: @Sendable () -> Bool

    func mayBePrivate(_ url: URL) -> Bool { trustsAll || url.host() == trusted?.host() && url.port == trusted?.port }

    /// - Returns: also the URL that has answered.
    func fetch(_ first: URL, limit: ByteCount) async throws -> (file: LocalFile, url: URL) {
        var (url, attempts) = (first, 1)
        for _ in 0...Self.redirectLimit {
            do {
                let (head, file) = try await get(url, limit: limit)
                if head.status == 200 { return (file, url) }
                guard (301...308).contains(head.status),
                    let next = head.fields.value(of: "location").flatMap({ URL(web: $0, relativeTo: url) })
                else {
                    let pause = Duration.seconds(
                        min(head.fields.value(of: "retry-after").flatMap { UInt($0) } ?? 1, 60))
                    throw Failure(
                        description: "its server responds with the status \(head.status)",
                        pause: head.status == 429 || head.status >= 500 ? pause : nil)
                }
                url = next
            } catch let failure as Failure {
                guard let pause = failure.pause, attempts < Self.attemptLimit else { throw failure }
                attempts += 1
                try await Task.sleep(for: pause)
            }
        }
        throw Failure(description: "its server redirects in a circle")
    }

    private func get(_ url: URL, limit: ByteCount) async throws -> (AnswerHead, LocalFile) {
        let fields = [
            ("User-Agent", "Potluck/\(PotluckVersion.version) (import bot)"), ("Accept", "*/*"),
            ("Accept-Encoding", "identity"),
        ]
        var request = HTTPClientRequest("GET", url.absoluteString, fields: fields.map(HeaderField.init))
        (request.refusesPrivate, request.slowest) = (
            !mayBePrivate(url), .init(bytesPerSecond: ByteCount(100), over: .seconds(60))
        )
        // While a file is being posted, it is on the disk twice.
        let (file, room) = (try ArrivingFile(in: node.folder, length: nil), try node.folder.freeDisk() / 2)
        let received = Mutex(ByteCount.zero)
        let head: AnswerHead
        do {
            head = try await node.download(request) {
                $0.status == 200
            } into: { bytes in
                received.withLock { length in
                    let offset = length.bytes
                    length += ByteCount(bytes.count)
                    return isWanted() && length <= min(limit, room) && (try? file.write(bytes, at: offset)) != nil
                }
            }.head
        } catch {
            let length = received.withLock(\.self)
            guard isWanted(), error != .cancelled, error != .stopped else { throw CancellationError() }
            guard length <= limit else { throw Failure(description: "it is larger than \(limit)") }
            guard length <= room else {
                throw AdminError(.noRoom, "The node's disk has no room for more episodes; make room, and import again.")
            }
            guard error != .declined, error != .unaffordable else {
                throw AdminError(
                    .failed,
                    "The node's allowance or disk does not permit more downloads now; see `\(program) status`, and import again."
                )
            }
            throw Failure(
                description: "\(error)", pause: [.connectionLost, .truncated].contains(error) ? .seconds(1) : nil)
        }
        return (head, LocalFile({ try file.read(at: $0, count: $1) }, length: received.withLock(\.self)))
    }
}
