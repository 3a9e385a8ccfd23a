import Foundation
import Operations
import Primitives
import Transport

/// A node elsewhere, at which a token lets this program publish for one account.
struct RemoteNode: TreeReceiver {
    static let tokenVariable = "POTLUCK_TOKEN"
    /// Sending a shorter file again takes less than resuming it.
    private static let leastResumed = ByteCount.megabytes(8)

    let account: String
    private let url: String
    private let token: String
    private let authority: String?
    private let httpClient: HTTPClient

    init(_ text: String, environment: [String: String] = ProcessInfo.processInfo.environment) throws {
        let typed = text.trimmingCharacters(in: .whitespacesAndNewlines)
        guard let parts = URL(string: typed.contains("://") ? typed : "https://" + typed), let host = parts.host(),
            ["", "/"].contains(parts.path()), parts.query() == nil, parts.user() == nil
        else {
            throw CommandError(
                "“\(text.excerpt)” is not the address of a node; give one such as https://potluck.example.org.")
        }
        guard parts.scheme?.lowercased() == "https" || host == "localhost" || IPAddress(host)?.isLoopback == true else {
            throw CommandError("Over http, others could read your token; give the node's https address with --node.")
        }
        url = String(parts.absoluteString.dropLast(parts.path().count))
        token =
            environment[Self.tokenVariable, default: ""].trimmingCharacters(in: .whitespacesAndNewlines)
            .withoutOuterQuotes
        guard let match = token.wholeMatch(of: #/potluck_([a-z0-9-]+)_[a-z2-7]+/#) else {
            throw CommandError(
                "--node needs a token in \(Self.tokenVariable); the node's owner makes one with `\(program) account token <name>`."
            )
        }
        account = String(match.1)
        authority = environment["NODE_TLS_AUTHORITY"]
        httpClient = try HTTPClient()
    }

    /// - Returns: the stable link.
    func put(_ source: PostSource, as name: StableName, _ parameters: [String: String]) async throws -> String {
        let file = try await StableFile.open(source)
        let display = ProgressDisplay(source.name, total: file.length)
        defer { display.end() }
        do {
            let answer = try await send(file, as: source, "PUT", name.path, parameters) { display.update($0) }
            guard answer.status == 201, let link = answer.head.fields.value(of: "location") else {
                throw refusal(in: answer)
            }
            if answer.head.fields.value(of: "potluck-held-back") != nil {
                Terminal.remark("“\(name)” is not public, and stays so; to change that, open its page on the website.")
            }
            return link
        } catch is SourceChanged {
            throw CommandError(StableFile.sentence(about: source, file.version, FileVersion(path: source.path)))
        }
    }

    func change(_ list: [UInt8], _ parameters: [String: String]) async throws -> TreeView {
        try await tell("/-/trees", parameters, list)
    }

    func stage(batch: [UInt8], _ parameters: [String: String]) async throws -> [FileID] {
        try await tell("/-/trees/files", parameters, batch)
    }

    func stage(_ file: StableFile, as source: PostSource, _ parameters: [String: String]) async throws -> [FileID] {
        try await value(of: send(file, as: source, "POST", "/-/trees/files", parameters) { _ in })
    }

    /// Makes a request whose body is a file.
    private func send(
        _ file: StableFile, as source: PostSource, _ method: String, _ path: String, _ parameters: [String: String],
        progress: @escaping @Sendable (ByteCount) -> Void
    ) async throws -> HTTPClientResponse {
        let place = TreePath.mark(of: "\(path) \(parameters["folder"] ?? "") \(source.path)")
        guard file.length >= Self.leastResumed, let upload = try await upload(file, as: source, at: place, progress)
        else {
            return try await httpClient.upload(
                file, as: source, request(method, path, parameters), progress: progress, or: complaint)
        }
        var request = request(method, path, parameters.merging(["upload": upload]) { $1 })
        request.body = []
        do { return try await httpClient.send(request) } catch { throw complaint(about: error) }
    }

    /// Sends what the node lacks of a file, and goes on after a lost connection for as long as that brings progress.
    /// - Returns: the upload's ID; nil if the node takes the file only as a whole, which needs half the disk.
    private func upload(
        _ file: StableFile, as source: PostSource, at place: UInt64, _ progress: @escaping @Sendable (ByteCount) -> Void
    ) async throws -> String? {
        let parameters = [
            "id": "\(try file.id())", "length": "\(file.length.bytes)", "name": source.name, "place": "\(place)",
        ]
        func part(from offset: Int64) -> HTTPClientRequest {
            var request = request("PATCH", "/-/trees/files", parameters)
            request.fields += [
                ("Content-Type", "application/partial-upload"), ("Upload-Complete", "?0"),
                ("Upload-Offset", "\(offset)"),
            ].map(HeaderField.init)
            return request
        }
        var failure: (offset: Int64, error: CommandError)?
        while true {
            var question = part(from: 0)
            question.body = []
            let fields: [HeaderField]
            do { fields = try await httpClient.send(question).head.fields } catch { throw complaint(about: error) }
            guard let id = fields.value(of: "potluck-upload"),
                let offset = fields.value(of: "upload-offset").flatMap({ Int64($0) })
            else { return nil }
            guard offset < file.length.bytes else { return id }
            if let failure, offset <= failure.offset { throw failure.error }
            lseek(file.descriptor, Int(offset), SEEK_SET)
            defer { lseek(file.descriptor, 0, SEEK_SET) }
            let rest = UploadSource(descriptor: file.descriptor, length: file.length - ByteCount(offset)) { _ in
                FileVersion(descriptor: file.descriptor) == file.version
            }
            do {
                let answer = try await httpClient.upload(part(from: offset), from: rest) {
                    progress(ByteCount(offset) + $0)
                }
                guard answer.status != 204 else { return id }
                failure = (offset, refusal(in: answer))
            } catch .declined, .sourceTooShort {
                throw SourceChanged()
            } catch {
                failure = (offset, complaint(about: error))
            }
            try await Task.sleep(for: .seconds(1))
        }
    }

    private func tell<Value: Decodable>(_ path: String, _ parameters: [String: String], _ body: [UInt8]) async throws
        -> Value
    {
        var request = request("POST", path, parameters)
        request.body = body
        let answer: HTTPClientResponse
        do { answer = try await httpClient.send(request) } catch { throw complaint(about: error) }
        return try value(of: answer)
    }

    private func request(_ method: String, _ path: String, _ parameters: [String: String]) -> HTTPClientRequest {
        var parameters = parameters
        parameters["copies"] = parameters.removeValue(forKey: "replicas")
        var request = HTTPClientRequest(method, url + path, parameters: parameters)
        // A refusal then arrives before the body is sent.
        request.fields = [
            HeaderField(name: "Authorization", value: "Bearer " + token),
            HeaderField(name: "Expect", value: "100-continue"),
        ]
        (request.usesProxy, request.authority) = (url.lowercased().hasPrefix("https:"), authority)
        request.answerLimit = ByteCount(TreeChange.bodyLimit)
        request.slowest = HTTPClientRequest.Pace(bytesPerSecond: ByteCount(1), over: .seconds(900))
        return request
    }

    private func value<Value: Decodable>(of answer: HTTPClientResponse) throws -> Value {
        guard answer.status == 200, let value = try? JSONDecoder().decode(Value.self, from: Data(answer.body)) else {
            throw refusal(in: answer)
        }
        answer.tellOfMirrors()
        return value
    }

    private func refusal(in answer: HTTPClientResponse) -> CommandError {
        guard answer.head.fields.value(of: "content-type")?.hasPrefix("text/plain") == true, answer.status != 404 else {
            return CommandError(
                answer.status == 413
                    ? "The web server at \(url) refuses large requests; its owner has to raise that limit."
                    : "\(url) answers with the status \(answer.status); check that it is a node of this version, with the account “\(account)”."
            )
        }
        return CommandError(
            String(decoding: answer.body.prefix(1000).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self).printable)
    }

    private func complaint(about error: HTTPClientError) -> CommandError {
        CommandError("Posting to \(url) has failed (\(error)); run the command again.")
    }
}
