import Foundation
import Glibc
import Operations
import Runtime
import Testing

@testable import NodeSettings
@testable import node

@Suite struct StartingTests {
    /// The process number in the lock file may belong to another process here, for example if the node runs in a
    /// container.
    @Test(arguments: [true, false])
    func `a node that has taken its directory and does not answer yet is starting`(isTaken: Bool) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let data = folder.path(percentEncoded: false)
        _ = try LocalNode.initialise(Settings(overrides: [:], environment: [:], data: data), overrides: [:])
        let lock = open(data + "/node.lock", O_RDWR)
        defer { close(lock) }
        try #require(lock >= 0 && ftruncate(lock, 0) == 0 && write(lock, "99999999\n", 9) == 9)
        if isTaken { try #require(flock(lock, LOCK_EX | LOCK_NB) == 0) }

        #expect(LocalNode.isRunning(in: data) == isTaken)
        let complaint = await #expect(throws: CommandError.self) {
            let _: [String] = try await DaemonClient(dataDirectory: data, option: "", patience: .zero).ask("/v1/files")
        }
        let what =
            isTaken
            ? "is starting or stopping, and does not answer yet; " : "is not running; start it with `node run`."
        #expect(complaint?.description.contains(what) == true)
    }

    @Test(arguments: [false, true])
    func `a request without an answer is repeated only if the node has not read it`(isRead: Bool) async throws {
        let data = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString.prefix(8))")
            .path()
        defer { try? FileManager.default.removeItem(atPath: data) }
        _ = try LocalNode.initialise(Settings(overrides: [:], environment: [:], data: data), overrides: [:])
        let lock = open(data + "/node.lock", O_RDWR)
        defer { close(lock) }
        try #require(flock(lock, LOCK_EX | LOCK_NB) == 0)
        let listener = try listen(at: AdminAPI.socketPath(dataDirectory: data), readsFirstRequest: isRead)
        defer { shutdown(listener, Int32(SHUT_RD)); close(listener) }

        var client = try DaemonClient(dataDirectory: data, option: "", patience: .seconds(60))
        client.comparesVersions = false
        let answer: String? = try? await client.tell("/v1/x", ["a"])
        #expect(answer == (isRead ? nil : "done"))
    }

    /// Answers each request but the first, until the returned socket is shut down.
    private func listen(at path: String, readsFirstRequest: Bool) throws -> Int32 {
        let listener = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let bound = withUnsafeBytes(of: address) {
            bind(listener, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
        try #require(bound == 0 && Glibc.listen(listener, 8) == 0)
        let (body, own) = (try JSONEncoder().encode(Answer("done")), dup(listener))
        let answer = Array("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: \(body.count)\r\n\r\n".utf8) + body
        Thread.detachNewThread {
            var isFirst = true
            while case let connection = accept(own, nil, nil), connection >= 0 {
                defer { close(connection) }
                var byte: UInt8 = 0
                guard read(connection, &byte, 1) > 0 else { continue }
                defer { isFirst = false }
                if isFirst, !readsFirstRequest { continue }
                while byte != UInt8(ascii: "]"), read(connection, &byte, 1) > 0 {}
                if !isFirst { _ = send(connection, answer, answer.count, Int32(MSG_NOSIGNAL)) }
            }
            close(own)
        }
        return listener
    }
}
