import Foundation
import Glibc
import Synchronization
import Testing
import Transport

@testable import NodeSettings
@testable import Runtime

/// The program under test.
enum Program {
    /// `POTLUCK_NODE`, or the program that was built with these tests.
    static let path: String = {
        if let path = ProcessInfo.processInfo.environment["POTLUCK_NODE"] { return path }
        return URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().appending(path: "node")
            .path(percentEncoded: false)
    }()

    /// The environment for child processes: without this process's settings for nodes, and without proxies.
    static let environment = ProcessInfo.processInfo.environment.filter { name, _ in
        !name.hasPrefix("NODE_") && !name.lowercased().hasSuffix("_proxy")
    }
}

/// The settings of a test node.
struct NodePlan: Sendable {
    var name: String
    var country: String
    var allowance = "100TB/month"
    /// Further settings.
    var flags: [String] = []
    /// The program that runs the node and its commands.
    var program = Program.path
    /// Whether the node reads the whole country tables. Otherwise it knows only the addresses of `Readers.open`.
    var knowsAllPlaces = true
    /// Time-outs that differ from the usual ones, in whole seconds.
    var timeouts: [TestTimeout: Duration] = [:]

    func with(_ timeout: TestTimeout, _ duration: Duration) -> NodePlan {
        var plan = self
        plan.timeouts[timeout] = duration
        return plan
    }

    /// On loopback, a node's speed depends on how busy the processors are. With a bound below that, all are equally fast.
    func with(uplink: String) -> NodePlan {
        var plan = self
        plan.flags += ["--uplink", uplink]
        return plan
    }

    /// A node that does not read the country tables.
    static func quick(_ name: String, _ country: String = "KE", flags: [String] = [], program: String = Program.path)
        -> NodePlan
    {
        NodePlan(name: name, country: country, flags: flags, program: program, knowsAllPlaces: false)
    }
}

/// A node as its operator uses it: a data directory, commands, and a process that may be running.
final class TestNode: Sendable {
    let plan: NodePlan
    let directory: URL
    let port: UInt16
    /// The network namespace in which it runs. Nil: on loopback.
    let house: Village.House?
    private let process = Mutex<Child?>(nil)

    var name: String { plan.name }
    /// The process identifier, while the node is running.
    var identifier: Int32? { process.withLock { $0?.identifier } }
    var host: String { house?.address ?? "127.0.0.1" }
    var url: String { "http://\(host):\(port)" }
    var log: URL { directory.appendingPathExtension("log") }

    init(_ plan: NodePlan, in folder: URL, port: UInt16, house: Village.House? = nil) {
        self.house = house
        self.plan = plan
        directory = folder.appending(path: plan.name)
        self.port = port
    }

    var settings: [String] {
        [
            "--name", plan.name, "--listen", "\(host):\(port)", "--location", plan.country, "--allowance",
            plan.allowance, "--disk", "2GB", "--pulse", "1s", "--geo",
            plan.knowsAllPlaces ? CountryAddresses.folder : directory.deletingLastPathComponent().path(),
            "--trusted-proxies", "127.0.0.0/8",
        ] + plan.flags
    }

    private var path: String { directory.path(percentEncoded: false) }

    /// How the node names the place where a setting belongs.
    func place(of line: String) -> String { "in \(path)/node.yaml, as in “\(line)”" }

    // MARK: The process

    /// Starts `node run` or `node join` in the background.
    func start(_ arguments: [String] = ["run"], environment: [String: String] = [:]) throws {
        let command = (house?.command ?? []) + [plan.program] + arguments + ["--data", path]
        var environment = environment
        for (timeout, duration) in plan.timeouts { environment[timeout.rawValue] = "\(duration.components.seconds)" }
        let child = try Child(
            command[0], Array(command.dropFirst()),
            environment: Program.environment.merging(environment) { _, new in new }, output: log, errors: log)
        process.withLock { $0 = child }
    }

    /// Waits until the node answers at its socket.
    func isUp(within limit: Duration = .seconds(20)) async throws {
        try await eventually("\(name) answers", within: limit) { (try? await status()) != nil }
    }

    /// Kills the node, without a chance to clean up.
    func kill() async {
        _ = await end(with: SIGKILL, expecting: [-SIGKILL])
    }

    /// Asks the node to stop. The test fails if the node hangs or crashes, or has crashed before.
    ///
    /// - Returns: its exit status. Nil if it was not running.
    @discardableResult
    func stop(expecting statuses: [Int32] = [0]) async -> Int32? {
        await end(with: SIGTERM, expecting: statuses)
    }

    /// Stops the node, and starts it again with these further settings.
    func restart(_ flags: [String] = []) async throws {
        await stop()
        try start(["run"] + flags)
        try await isUp()
    }

    /// Writes the setting `open` into `node.yaml`, and starts the node again.
    func setOpen(_ isOpen: Bool) async throws {
        let file = directory.appending(path: "node.yaml")
        let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").filter {
            !$0.hasPrefix("open:")
        }
        try Data((lines.joined(separator: "\n") + "\nopen: \(isOpen)\n").utf8).write(to: file)
        try await restart()
    }

    /// Waits for a process that stops by itself, kills it after the time limit, and returns its exit status.
    func ended(within limit: Duration) async -> Int32? {
        await process.withLock({ $0.take() })?.exit(within: limit)
    }

    /// The processor time that it has used so far. Unlike elapsed time, this does not depend on other processes.
    func processorTime() throws -> Duration {
        guard let identifier = process.withLock({ $0?.identifier }) else { return .zero }
        let facts = try String(contentsOfFile: "/proc/\(identifier)/stat", encoding: .utf8)
        // After the name in parentheses, the 12th and 13th fields are user and system time in hundredths of a second.
        let fields = facts.drop { $0 != ")" }.split(separator: " ")
        guard fields.count > 13, let user = Int(fields[12]), let system = Int(fields[13]) else { return .zero }
        return .milliseconds((user + system) * 10)
    }

    /// Sends a signal without waiting for its effect.
    func signal(_ number: Int32) {
        process.withLock { $0?.send(number) }
    }

    private func end(with signal: Int32, expecting statuses: [Int32]) async -> Int32? {
        guard let child = process.withLock({ $0.take() }) else { return nil }
        child.send(signal)
        let status = await child.exit(within: .seconds(20))
        if !statuses.contains(status) {
            let lastWords = (try? String(contentsOf: log, encoding: .utf8))?.suffix(3000) ?? ""
            Issue.record("\(name) ended with \(status) after signal \(signal): \(lastWords)")
        }
        return status
    }

    // MARK: Commands

    /// Runs a command to its end.
    func run(_ arguments: [String]) async throws -> Outcome {
        try await Outcome.of(plan.program, arguments + ["--data", path], environment: Program.environment)
    }

    /// Runs a command that has to succeed.
    func succeed(_ arguments: [String]) async throws -> String {
        let outcome = try await run(arguments)
        guard outcome.status == 0 else {
            throw NeverHappened(
                description: "node \(arguments.joined(separator: " ")) ended with \(outcome.status): \(outcome.errors)")
        }
        return outcome.output.trimmingCharacters(in: .newlines)
    }

    /// Runs a command with `--json`, and decodes its output.
    func ask<Value: Decodable>(_ arguments: [String], as _: Value.Type = Value.self) async throws -> Value {
        try JSONDecoder().decode(Value.self, from: Data(try await succeed(arguments + ["--json"]).utf8))
    }

    func status() async throws -> View.Status { try await query("status") }
    func peers() async throws -> [View.Peer] { try await query("peers") }
    func allowance() async throws -> View.AllowanceState { try await query("allowance") }
    func detail(of link: String) async throws -> View.Detail { try await ask(["show", link]) }

    private static let client = Result { try HTTPClient() }

    /// Sends a command's request to the node's socket. This is much faster than starting the command.
    func query<Value: Decodable>(_ path: String, as _: Value.Type = Value.self) async throws -> Value {
        var request = HTTPClientRequest("GET", "http://node/v1/" + path)
        request.unixSocket = directory.appending(path: "node.sock").path(percentEncoded: false)
        request.timeLimit = .seconds(60)
        let answer = try await Self.client.get().send(request)
        return try JSONDecoder().decode(View.Answer<Value>.self, from: Data(answer.body)).value
    }

    func peer(_ node: TestNode) async throws -> View.Peer? { try await peers().first { $0.name == node.name } }
    func files() async throws -> [View.File] { try await query("files") }
    func bans() async throws -> [View.Ban] { try await query("bans") }
    func charter() async throws -> View.Charter { try await query("charter") }

    /// Whether the node has a complete copy of the file with this name.
    func holds(_ name: String) async throws -> Bool {
        try await files().contains { $0.name == name && $0.copy.state == "complete" }
    }

    /// The same link at this node.
    func link(like link: String) -> String { url + link[(link.firstRange(of: "/f/")?.lowerBound ?? link.endIndex)...] }

    /// Posts a file and waits for its copies.
    ///
    /// - Returns: the link.
    func post(_ file: URL, replicas: Int) async throws -> String {
        let path = file.path(percentEncoded: false)
        return try await succeed(["post", "--wait", "--replicas", "\(replicas)", path])
    }
}

// A node answers at its socket before it has joined, and before its log is written.
extension TestNode {
    func waitUntilJoined() async throws {
        try await isUp()
        try await eventually("\(name) has joined", within: .seconds(20)) { try await peers().count > 1 }
    }

    func waitUntilLogHas(_ text: String) async throws {
        try await eventually("\(name) logs “\(text)”", within: .seconds(30)) {
            try String(contentsOf: log, encoding: .utf8).contains(text)
        }
    }
}
