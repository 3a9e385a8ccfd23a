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
        /// Set if the file has this length or more, which is beyond the limit.
        var excess: ByteCount?
    }

    struct Answer {
        let file: LocalFile
        /// The URL that has answered.
        let urlWithLogin: URL
        var url: URL { urlWithLogin.withoutCredentials }
        /// Whether the response said where it ends.
        let isDelimited: Bool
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

    /// By scheme and server. They go nowhere else, also not after a redirect.
    private var logins: [String: String] = [:]

    init(node: any OldHostAccess, isWanted: @escaping @Sendable () -> Bool) {
        (self.node, self.isWanted) = (node, isWanted)
    }

    var loginTexts: Set<String> { Set(logins.values) }

    mutating func note(loginOf url: URL) {
        guard let login = Credentials.logins(in: String(url.absoluteString.prefix { $0 != "?" })).first,
            url.user() != nil
        else { return }
        for scheme in ["https", url.scheme?.lowercased() ?? ""] { logins["\(scheme) \(url.server)"] = login.text }
    }

    func mayBePrivate(_ url: URL) -> Bool {
        trustsAll || url.host() == trusted?.host() && url.port == trusted?.port
    }

    func fetch(_ first: URL, limit: ByteCount) async throws -> Answer {
        var (url, attempts, host) = (first, 1, self)
        for _ in 0...Self.redirectLimit {
            do {
                host.note(loginOf: url)
                let (head, file) = try await host.get(url.withoutCredentials, limit: limit)
                if head.status == 200 { return try Answer(head, file, from: url) }
                guard (301...308).contains(head.status),
                    let next = head.fields.value(of: "location").flatMap({
                        URL(web: $0, relativeTo: url.withoutCredentials)
                    })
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
        var fields = [
            ("User-Agent", "Potluck/\(PotluckVersion.version) (import bot)"), ("Accept", "*/*"),
            ("Accept-Encoding", "identity"),
        ]
        if let login = logins["\(url.scheme?.lowercased() ?? "") \(url.server)"] {
            let pair = (login.removingPercentEncoding ?? login) + (login.contains(":") ? "" : ":")
            fields.append(("Authorization", "Basic " + Data(pair.utf8).base64EncodedString()))
        }
        var request = HTTPClientRequest("GET", url.absoluteString, fields: fields.map(HeaderField.init))
        (request.refusesPrivate, request.slowest) = (
            !mayBePrivate(url), .init(bytesPerSecond: ByteCount(100), over: .seconds(60))
        )
        // While a file is being posted, it is on the disk twice.
        let (file, room) = (try ArrivingFile(in: node.folder, length: nil), try node.folder.freeDisk() / 2)
        let received = Mutex(ByteCount.zero)
        let announced = Mutex(ByteCount.zero)
        let head: AnswerHead
        do {
            head = try await node.download(request) { head in
                let length = head.fields.value(of: "content-length").flatMap { Int64($0) } ?? 0
                if head.status == 200 { announced.withLock { $0 = ByteCount(max(0, length)) } }
                return head.status == 200
            } into: { bytes in
                received.withLock { length in
                    let offset = length.bytes
                    length += ByteCount(bytes.count)
                    return isWanted() && max(length, announced.withLock(\.self)) <= min(limit, room)
                        && (try? file.write(bytes, at: offset)) != nil
                }
            }.head
        } catch {
            let length = max(received.withLock(\.self), announced.withLock(\.self))
            guard isWanted(), error != .cancelled, error != .stopped else { throw CancellationError() }
            guard length <= limit else { throw Failure(description: "it is larger than \(limit)", excess: length) }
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

extension OldHost.Answer {
    fileprivate init(_ head: AnswerHead, _ file: LocalFile, from url: URL) throws(OldHost.Failure) {
        let whole = head.fields.value(of: "content-range")?.split(separator: "/").last.flatMap { Int64($0) }
        guard whole ?? 0 <= file.length.bytes else {
            throw OldHost.Failure(description: "its server sends only a part of it")
        }
        let isDelimited = ["content-length", "transfer-encoding"].contains { head.fields.value(of: $0) != nil }
        self.init(file: file, urlWithLogin: url, isDelimited: isDelimited)
    }
}
