import Edge
import Foundation
import Operations
import Primitives
import Storage
import Synchronization
import Transport

/// Fetches one file from a web server, in one response. Readers get its bytes while they arrive, but the last one only
/// when the server has confirmed that the file has not changed meanwhile.
final class SourceFetch: Sendable {
    /// The server has failed; the text completes a sentence.
    struct Failure: Error {
        let reason: String
        /// Whether the server works, and no longer offers what it did.
        var endsKnownVersion = false
    }

    /// Web servers know the node's own requests by this value of `CDN-Loop` (RFC 8586).
    static let loopMark = "potluck"
    private static let redirectLimit = 5
    private static let slowest = HTTPClientRequest.Pace(bytesPerSecond: ByteCount(100), over: .seconds(30))

    private struct State {
        var response: SourceResponse?
        var length: Int64?
        var file: ArrivingFile?
        var version: SourceVersion?
        var received: Int64 = 0
        var error: (any Error)?
    }

    private let host: any SourceHost
    private let reserve: @Sendable (Int64) throws -> Void
    private let begin: @Sendable (ArrivingFile, ByteCount, SourceResponse) -> SourceVersion
    private let state = Mutex(State())

    /// - Parameters:
    ///   - reserve: throws if the cache has no room for a file of this length.
    ///   - begin: called once, when the file's length is known.
    init(
        through host: any SourceHost, reserve: @escaping @Sendable (Int64) throws -> Void,
        begin: @escaping @Sendable (ArrivingFile, ByteCount, SourceResponse) -> SourceVersion
    ) {
        (self.host, self.reserve, self.begin) = (host, reserve, begin)
    }

    /// - Returns: no version if the known one still holds.
    func run(_ url: String, known: SourceResponse.Validators?) async throws -> (SourceResponse, SourceVersion?) {
        do {
            let (response, url) = try await Self.following(url) { try await get($0, known?.conditions ?? []) }
            if let refusal = response.refusal { throw refusal }
            if response.head.status == 304, known != nil { return (response, nil) }
            if let flaw = response.flaw { throw Failure(reason: flaw, endsKnownVersion: response.head.status == 200) }
            let (file, length, begun) = state.withLock { ($0.file, $0.received, $0.version) }
            guard let file, response.length ?? length == length else {
                throw Failure(reason: "it has sent fewer bytes than it announced")
            }
            if response.validators != .init() { try await confirm(response.validators, at: url) }
            let version = begun ?? begin(file, ByteCount(length), response)
            version.allow(upTo: length)
            return (response, version)
        } catch {
            state.withLock(\.version)?.allow(upTo: nil)
            throw error
        }
    }

    private func confirm(_ validators: SourceResponse.Validators, at url: String) async throws {
        let now = try await Self.head(of: url, through: host)
        guard now.head.status == 200 else { throw now.refusal ?? Failure(reason: now.flaw ?? "") }
        guard now.validators == validators else {
            throw HTTPError(.unavailable, "This file has just changed at its source.", pause: .seconds(1))
        }
    }

    /// Begins a download if the server does not answer `HEAD` properly.
    static func head(of url: String, through host: any SourceHost) async throws -> SourceResponse {
        if let response = try? await head("HEAD", url, host), response.head.status == 200,
            response.validators != .init()
        {
            return response
        }
        return try await head("GET", url, host)
    }

    private static func head(_ method: String, _ url: String, _ host: any SourceHost) async throws -> SourceResponse {
        try await following(url) { url in
            var request = request(method, url)
            request.timeLimit = .seconds(15)
            let seen = Mutex<AnswerHead?>(nil)
            do {
                let answer = try await host.download(request) { head in
                    seen.withLock { $0 = head }
                    return true
                } into: { _ in
                    false
                }
                return SourceResponse(head: answer.head)
            } catch {
                guard let head = seen.withLock(\.self) else { throw Failure(reason: "\(error)") }
                return SourceResponse(head: head)
            }
        }.0
    }

    private static func following(_ first: String, ask: (String) async throws -> SourceResponse) async throws -> (
        SourceResponse, String
    ) {
        var url = first
        for _ in 0...redirectLimit {
            let response = try await ask(url)
            guard [301, 302, 303, 307, 308].contains(response.head.status) else { return (response, url) }
            guard let next = response.head.fields.value(of: "location").flatMap({ target(of: $0, from: url) }) else {
                throw Failure(reason: "it redirects to another host", endsKnownVersion: true)
            }
            url = next
        }
        throw Failure(reason: "it redirects in a circle")
    }

    /// Nil unless the redirect stays at the same server, or goes to its `https`.
    static func target(of location: String, from url: String) -> String? {
        guard let old = URL(string: url), let new = URL(string: location, relativeTo: old)?.absoluteURL,
            new.host()?.lowercased() == old.host()?.lowercased(), new.user() == nil, new.port == old.port,
            [old.scheme?.lowercased(), "https"].contains(new.scheme?.lowercased())
        else { return nil }
        return new.absoluteString
    }

    private static func request(_ method: String, _ url: String) -> HTTPClientRequest {
        let fields = [
            ("User-Agent", "Potluck/\(PotluckVersion.version)"), ("CDN-Loop", loopMark), ("Accept", "*/*"),
            ("Accept-Encoding", "identity"), ("Connection", "close"),
        ]
        var request = HTTPClientRequest(method, url, fields: fields.map(HeaderField.init))
        (request.slowest, request.opensConnection) = (slowest, true)
        return request
    }

    private func get(_ url: String, _ conditions: [HeaderField]) async throws -> SourceResponse {
        var request = Self.request("GET", url)
        request.fields += conditions
        request.ignoresLength = true
        state.withLock { $0 = State() }
        var failure: HTTPClientError?
        do {
            _ = accept(try await host.download(request, accepting: accept, into: write).head)
        } catch {
            failure = error
        }
        let end = state.withLock { $0 }
        if let error = end.error { throw error }
        // Once all announced bytes are here, it does not matter how the connection ends.
        if let response = end.response, failure == nil || end.file == nil || end.received == end.length {
            return response
        }
        guard failure != .unaffordable, failure != .declined else {
            throw HTTPError(.unavailable, "This node has no allowance left to fetch this file.", pause: .seconds(60))
        }
        throw Failure(reason: "\(failure ?? .notHTTP)")
    }

    private func accept(_ head: AnswerHead) -> Bool {
        _ = attempt { state in
            guard state.response == nil else { return true }
            let response = SourceResponse(head: head)
            (state.response, state.length) = (response, response.length)
            guard response.refusal == nil, response.flaw == nil else { return true }
            try reserve(response.length ?? 0)
            let file = try ArrivingFile(in: host.folder, length: response.length.map { ByteCount($0) })
            state.file = file
            // A short file is checked first, so that its readers can get an error in words.
            if let length = response.length.map({ ByteCount($0) }), length > PathFile.smallLimit {
                state.version = begin(file, length, response)
            }
            return true
        }
        return true
    }

    private func write(_ bytes: UnsafeRawBufferPointer) -> Bool {
        attempt { state in
            guard let file = state.file else { return false }
            let end = state.received + Int64(bytes.count)
            guard end <= state.length ?? end else { throw Failure(reason: "it has sent more bytes than it announced") }
            if state.length == nil {
                try reserve(end)
                guard try host.folder.freeDisk() > .zero else { throw StorageError.full(path: host.folder.path) }
            }
            try file.write(bytes, at: state.received)
            state.received = end
            state.version?.allow(upTo: end == state.length ? end - 1 : end)
            return true
        }
    }

    private func attempt(_ body: (inout State) throws -> Bool) -> Bool {
        state.withLock { state in
            do { return try body(&state) } catch { state.error = error }
            return false
        }
    }
}
