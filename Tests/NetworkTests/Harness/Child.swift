import Foundation
import Glibc

/// A running program whose output goes to files.
final class Child: Sendable {
    let identifier: pid_t
    /// The exit status, or the negated number of the signal that ended the program.
    let exit: Task<Int32, Never>

    /// - Parameters:
    ///   - output: a file that standard output is appended to.
    ///   - errors: a file that standard error is appended to; may be the same.
    init(
        _ program: String, _ arguments: [String], environment: [String: String], output: URL, errors: URL,
        input: URL? = nil
    ) throws {
        let process = Process()
        process.executableURL = URL(filePath: program)
        process.arguments = arguments
        process.environment = environment
        let input = try input.map { try FileHandle(forReadingFrom: $0) }
        let output = try Self.appending(to: output)
        let errors = try Self.appending(to: errors)
        // Foundation would keep these descriptors open. If a process has more than 1,300 open, `run` may read beyond
        // the end of their list and crash (swift-corelibs-foundation, pull request 5472).
        defer { for handle in [input, output, errors] { try? handle?.close() } }
        process.standardInput = input ?? FileHandle.nullDevice
        process.standardOutput = output
        process.standardError = errors
        let (exits, continuation) = AsyncStream.makeStream(of: Int32.self)
        process.terminationHandler = { process in
            let status = process.terminationStatus
            continuation.yield(process.terminationReason == .uncaughtSignal ? -status : status)
            continuation.finish()
        }
        exit = Task {
            for await status in exits { return status }
            return Int32.min
        }
        try process.run()
        identifier = process.processIdentifier
    }

    private static func appending(to file: URL) throws -> FileHandle {
        let descriptor = open(file.path(percentEncoded: false), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw CocoaError(.fileWriteUnknown) }
        return FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    }

    func send(_ signal: Int32) {
        kill(identifier, signal)
    }

    /// Waits for the exit status, and kills the program after the time limit.
    func exit(within limit: Duration) async -> Int32 {
        let killer = Task {
            try await Task.sleep(for: limit)
            send(SIGKILL)
        }
        defer { killer.cancel() }
        return await exit.value
    }
}

/// The exit status and output of a program that has ended.
struct Outcome: Sendable {
    var status: Int32
    var output: String
    var errors: String
}

extension Outcome {
    /// Runs a program to its end, or until the time limit.
    static func of(
        _ program: String, _ arguments: [String], environment: [String: String] = ProcessInfo.processInfo.environment,
        input: String = "", limit: Duration = .seconds(120)
    ) async throws -> Outcome {
        let directory = try TemporaryDirectory("run")
        defer { directory.remove() }
        let output = directory.url.appending(path: "output")
        let errors = directory.url.appending(path: "errors")
        let inputFile = directory.url.appending(path: "input")
        try Data(input.utf8).write(to: inputFile)
        let child = try Child(
            program, arguments, environment: environment, output: output, errors: errors, input: inputFile)
        return Outcome(
            status: await child.exit(within: limit), output: try String(contentsOf: output, encoding: .utf8),
            errors: try String(contentsOf: errors, encoding: .utf8))
    }
}

/// A directory with a short path, because the path of a Unix socket must be short.
struct TemporaryDirectory: Sendable {
    let url: URL

    init(_ purpose: String, isInMemory: Bool = false) throws {
        let name = "potluck-\(purpose)-\(UUID().uuidString.prefix(8))"
        url = (isInMemory ? URL(filePath: "/dev/shm") : FileManager.default.temporaryDirectory).appending(path: name)
        try FileManager.default.createDirectory(at: url, withIntermediateDirectories: false)
    }

    func remove() {
        try? FileManager.default.removeItem(at: url)
    }
}

/// Prints a measured value to the log.
func figure(_ what: String, _ value: Any) {
    print("    \(what) \(value)")
}

/// An expected event did not happen.
struct NeverHappened: Error, CustomStringConvertible {
    let description: String
}

/// Checks the condition until it is true. Most conditions start a program, so the default pause grows with the wait.
///
/// - Returns: how long that took.
@discardableResult
func eventually(
    _ what: String, within limit: Duration, every pause: Duration? = nil,
    _ condition: () async throws -> Bool
) async throws -> Duration {
    let clock = ContinuousClock()
    let start = clock.now
    while true {
        if try await condition() { return clock.now - start }
        guard clock.now - start < limit else { throw NeverHappened(description: "not within \(limit): \(what)") }
        try await Task.sleep(for: pause ?? min(max((clock.now - start) / 10, .milliseconds(100)), .milliseconds(500)))
    }
}
