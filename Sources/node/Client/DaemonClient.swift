import Foundation
import Glibc
import Operations
import Primitives
import Runtime
import Storage
import Synchronization
import Transport

/// Lets commands talk to the node that runs in a data directory, over its Unix socket.
struct DaemonClient: Sendable {
    private let dataDirectory: String
    /// The `--data` option that is added to suggested commands, from `DataOption.option()`.
    let option: String
    /// False for a command that has the remark on mirrors' copies in its own output.
    var tellsOfMirrors = true
    /// False for the command that restarts a node of another version.
    var comparesVersions = true
    private let socket: String
    private let httpClient: HTTPClient
    /// How long a command waits for a node that is starting, or starting again.
    private let patience: Duration

    /// The longest answer that is read: enough for the list of all files.
    static let answerLimit = ByteCount.mebibytes(512)
    static let timeLimit = Duration.seconds(60)
    /// The time limit for POST requests. It is longer than `timeLimit`, because a request to join a network has to wait
    /// for another node's answer.
    static let joinTimeLimit = Duration.seconds(120)

    private static let hasWarned = Atomic(false)
    private static let hasToldOfVersion = Atomic(false)
    private static let hasSeenOwnVersion = Atomic(false)

    init(dataDirectory: String, option: String, patience: Duration = .seconds(10)) throws {
        self.patience = patience
        self.dataDirectory = dataDirectory
        self.option = option
        socket = try AdminAPI.socketPath(dataDirectory: dataDirectory)
        httpClient = try HTTPClient()
    }

    /// Whether the node is running.
    ///
    /// - Throws: if a node is running, but this program lacks permission to connect or cannot read the answer.
    func answers() async throws -> Bool {
        guard access(socket, F_OK) == 0, canConnect() || errno == EACCES else { return false }
        let _: StatusView = try await ask(AdminAPI.Path.status)
        return true
    }

    /// Sends a GET request, and returns the value in the answer.
    func ask<Value: Codable & Sendable>(_ path: String, _ parameters: [String: String] = [:]) async throws -> Value {
        try await value(of: send(request("GET", path, parameters)))
    }

    /// Sends a POST request, and returns the value in the answer.
    func tell<Question: Encodable, Value: Codable & Sendable>(
        _ path: String, _ question: Question, timeLimit: Duration = Self.joinTimeLimit
    ) async throws -> Value {
        var request = request("POST", path)
        request.fields.append(HeaderField(name: "Content-Type", value: "application/json"))
        request.body = Array(try JSONEncoder().encode(question))
        request.timeLimit = timeLimit
        try await requireOwnVersion()
        return try await value(of: send(request))
    }

    /// Streams a file to the node.
    /// - Parameter postingOptions: further parameters of the posting.
    /// - Throws: `SourceChanged` if the file changed while it was read. In this case, nothing was posted.
    func post(
        _ file: StableFile, as source: PostSource, _ postingOptions: [String: String], isPrivate: Bool,
        progress: @escaping @Sendable (ByteCount) -> Void
    ) async throws -> PostedView {
        let parameters = postingOptions.merging(["name": source.name, "type": source.mediaType]) { _, own in own }
        let path = isPrivate ? AdminAPI.Path.privatePosts : AdminAPI.Path.posts
        try await requireOwnVersion()
        try await waitWhileStarting()
        return try await value(
            of: httpClient.upload(
                file, as: source, request("POST", path, parameters), progress: progress, or: complaint))
    }

    /// Posts small files together. Returns nil if the node has refused them; then none was posted.
    func post(_ files: [(source: PostSource, content: [UInt8])], _ postingOptions: [String: String]) async throws
        -> [PostedView]?
    {
        var request = request("POST", AdminAPI.Path.postBatches, postingOptions)
        request.body = try FileSender.body(of: files)
        request.timeLimit = nil
        try await requireOwnVersion()
        let answer = try await send(request)
        return answer.status == 200 ? try value(of: answer) as [PostedView] : nil
    }

    /// A search that is too long for a request finds all files.
    func files(matching search: FileSearch) async throws -> [FileView] {
        let fits = try JSONEncoder().encode(search).count <= AdminAPI.requestBodyLimit
        return try await fits ? tell(AdminAPI.Path.fileSearch, search) : ask(AdminAPI.Path.files)
    }

    /// Whether the files fit if those are stored already whose lengths the node knows. Only their bytes can show that.
    func mayHave(enoughOf lengths: [ByteCount], toFit room: ByteCount) async throws -> Bool {
        var (unasked, needed) = (Set(lengths).sorted(by: >)[...], ByteCount.zero)
        let counts = Dictionary(lengths.map { ($0, Int64(1)) }, uniquingKeysWith: +)
        while !unasked.isEmpty, needed <= room {
            var unknown = Set(unasked.prefix(FileSearch.resultLimit))
            unasked = unasked.dropFirst(unknown.count)
            // An answer has only some of the files.
            while case let found = try await files(matching: FileSearch(lengths: Array(unknown))).map(\.length),
                !unknown.isDisjoint(with: found)
            { unknown.subtract(found) }
            needed = unknown.reduce(needed) { $0 + $1 * counts[$1, default: 1] }
        }
        return needed <= room
    }

    /// The files among which to look for these names, links or beginnings of IDs. They are all files unless each text
    /// matches exactly, since a similar name is then accepted or suggested.
    func files(for texts: [String]) async throws -> [FileView] {
        let ids = texts.map { FileLink.file(in: $0)?.description ?? $0.lowercased() }
        let found = try await files(matching: FileSearch(names: texts + [texts.joined(separator: " ")], ids: ids))
        let areExact = zip(texts, ids).allSatisfy { text, id in
            found.contains {
                $0.name.utf8.elementsEqual(text.utf8)
                    || id.count >= ItemLookup.shortestPrefix && $0.id.description.hasPrefix(id)
            }
        }
        guard areExact, found.count < FileSearch.resultLimit else { return try await ask(AdminAPI.Path.files) }
        // Commands also mention other files of the same name.
        return try await files(matching: FileSearch(names: found.map(\.name) + texts, ids: ids))
    }

    /// Prints an answer while it arrives. Returns false, and prints nothing, if the node refuses the request.
    func print(_ path: String) async throws -> Bool {
        var request = request("GET", path)
        request.timeLimit = nil
        try await waitWhileStarting()
        do {
            return try await httpClient.download(request, into: Terminal.print(bytes:)).status == 200
        } catch .declined {
            return true
        } catch {
            throw complaint(about: error)
        }
    }

    // MARK: Versions

    /// A node of another version may ignore a part of a request, and so do something else than was asked. Commands only
    /// read from such a node.
    private func requireOwnVersion() async throws {
        guard comparesVersions, !Self.hasSeenOwnVersion.load(ordering: .relaxed) else { return }
        // Even the refusal of a path has the version.
        if let difference = difference(to: try head(of: await send(request("GET", "/v1")))) {
            throw CommandError(difference)
        }
    }

    /// Says what to do if the node has another version than this command.
    private func difference(to head: EmptyAnswer) -> String? {
        guard head.software != PotluckVersion.version else {
            Self.hasSeenOwnVersion.store(true, ordering: .relaxed)
            return nil
        }
        return
            "The node in \(dataDirectory) runs \(head.software.map { "Potluck \($0.printable)" } ?? "another version"), and "
            + "this command is Potluck \(PotluckVersion.version); use `\(program) restart\(option)` after an update, or the "
            + "command of the node's version."
    }

    // MARK: One exchange

    private func request(_ method: String, _ path: String, _ parameters: [String: String] = [:]) -> HTTPClientRequest {
        var request = HTTPClientRequest(method, "http://node" + path, parameters: parameters)
        request.unixSocket = socket
        request.answerLimit = Self.answerLimit
        request.timeLimit = Self.timeLimit
        return request
    }

    private func send(_ request: HTTPClientRequest) async throws -> HTTPClientResponse {
        let end = ContinuousClock.now + patience
        while true {
            try await waitWhileStarting()
            do throws(HTTPClientError) {
                let answer = try await httpClient.send(request)
                guard answer.status != 200, .now < end,
                    (try? JSONDecoder().decode(EmptyAnswer.self, from: Data(answer.body)))?.error
                        == AdminError.catchingUp.sentence
                else { return answer }
            } catch {
                // A node that starts again can close its socket just after `waitWhileStarting` has found it open.
                guard [.unreachable, .requestUnread].contains(error), .now < end,
                    access(socket, W_OK) == 0 || errno == ENOENT, LocalNode.isRunning(in: dataDirectory)
                else { throw complaint(about: error) }
            }
            try await Task.sleep(for: .milliseconds(250))
        }
    }

    private func waitWhileStarting() async throws {
        let end = ContinuousClock.now + patience
        while !canConnect(), errno != EACCES, LocalNode.isRunning(in: dataDirectory), .now < end {
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    private func head(of answer: HTTPClientResponse) throws -> EmptyAnswer {
        guard let head = try? JSONDecoder().decode(EmptyAnswer.self, from: Data(answer.body)) else {
            throw CommandError(
                "The program that answers at \(socket) is not a Potluck node; stop it, and start the node with `\(program) "
                    + "run\(option)`.")
        }
        return head
    }

    /// The value in an answer. Throws if the node refused the request, or uses another version of the API than this
    /// command.
    private func value<Value: Codable & Sendable>(of answer: HTTPClientResponse) throws -> Value {
        let (data, head) = (Data(answer.body), try head(of: answer))
        if let difference = difference(to: head) {
            guard head.api == AdminAPI.version else { throw CommandError(difference) }
            if comparesVersions, !Self.hasToldOfVersion.exchange(true, ordering: .relaxed) {
                Terminal.remark(difference)
            }
        }
        if let error = head.error { throw CommandError(DataOption.adding(option, to: error)) }
        if let warning = answer.head.fields.first(where: { $0.name.lowercased() == AdminAPI.warningField.lowercased() }
        ),
            !Self.hasWarned.exchange(true, ordering: .relaxed)
        {
            Terminal.remark(DataOption.adding(option, to: warning.value))
        }
        if tellsOfMirrors { answer.tellOfMirrors() }
        guard let value = try? JSONDecoder().decode(Answer<Value>.self, from: data).value else {
            throw CommandError(
                "The answer of the node in \(dataDirectory) cannot be read; restart it with this version of Potluck, "
                    + "\(PotluckVersion.version).")
        }
        return value
    }

    // MARK: When the node does not answer

    private func complaint(about error: HTTPClientError) -> CommandError {
        if access(socket, F_OK) != 0 {
            if errno != EACCES, access(dataDirectory + "/identity.key", F_OK) == 0 { return notRunning }
            if errno == EACCES { return CommandError("You may not read \(dataDirectory); run this as its owner.") }
            return isFile(dataDirectory)
                ? CommandError(
                    "\(dataDirectory) is a file, not a directory; give the node's data directory with --data.")
                : CommandError(
                    "There is no node in \(dataDirectory); create one with `\(program) init\(option)`, or give the "
                        + "right directory with --data.")
        }
        if access(socket, W_OK) != 0, errno == EACCES {
            return CommandError(
                "You may not connect to the node in \(dataDirectory); run this as its user or a member of its group.")
        }
        guard canConnect() else { return notRunning }
        return CommandError("The node in \(dataDirectory) broke off its answer (\(error)); see its log, and try again.")
    }

    private var notRunning: CommandError {
        LocalNode.isRunning(in: dataDirectory)
            ? CommandError(
                "The node in \(dataDirectory) is starting or stopping, and does not answer yet; try again in some "
                    + "seconds, and see its log if that does not help.")
            : CommandError(
                "The node in \(dataDirectory) is not running; "
                    + (PackagedService.runs(dataDirectory)
                        ? PackagedService.advice : "start it with `\(program) run\(option)`."))
    }

    private func isFile(_ path: String) -> Bool {
        var isDirectory = ObjCBool(false)
        return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && !isDirectory.boolValue
    }

    /// Whether a process listens on the socket. The socket file alone does not show this, because a node that was
    /// killed leaves it behind.
    private func canConnect() -> Bool { UnixSocket()?.connect(to: socket) == true }
}

extension DaemonClient: TreeReceiver {
    func change(_ list: [UInt8], _ parameters: [String: String]) async throws -> TreeView {
        try await tell(AdminAPI.Path.trees, parameters, list)
    }

    func stage(batch: [UInt8], _ parameters: [String: String]) async throws -> [FileID] {
        try await tell(AdminAPI.Path.treeFiles, parameters, batch)
    }

    func stage(_ file: StableFile, as source: PostSource, _ parameters: [String: String]) async throws -> [FileID] {
        try await requireOwnVersion()
        try await waitWhileStarting()
        return try await value(
            of: httpClient.upload(file, as: source, request("POST", AdminAPI.Path.treeFiles, parameters), or: complaint)
        )
    }

    func tell<Value: Codable & Sendable>(_ path: String, _ parameters: [String: String], _ body: [UInt8])
        async throws -> Value
    {
        var request = request("POST", path, parameters)
        (request.body, request.timeLimit) = (body, nil)
        try await requireOwnVersion()
        return try await value(of: send(request))
    }
}

extension HTTPClientResponse {
    /// Prints the node's remark on the copies that mirrors keep, if it has made one.
    func tellOfMirrors() {
        if let remark = head.fields.value(of: CopiesAtMirrors.field.lowercased()) { Terminal.remark(remark.printable) }
    }
}
