import ArgumentParser
import Foundation
import NodeSettings
import Operations
import Primitives
import Runtime

/// The data directory of the node that a command talks to.
struct DataOption: ParsableArguments {
    @Option(
        name: .customLong("data"),
        help: ArgumentHelp(
            "The node's data directory. Default: NODE_DATA, or else the first of these that is not empty: "
                + "~/.local/share/potluck, $XDG_DATA_HOME/potluck, /var/lib/potluck. A new node is created in "
                + "/var/lib/potluck if the Debian package is installed, else in $XDG_DATA_HOME/potluck if that "
                + "variable is set, else in ~/.local/share/potluck.",
            valueName: "directory"), completion: .directory)
    var data: String?

    /// The absolute path of the data directory. Root also protects its settings, as the node itself may be unable to.
    func directory() throws -> String {
        let path = try Settings.dataDirectory(override: data, environment: ProcessInfo.processInfo.environment)
        if geteuid() == 0 { LocalNode.protectSettings(in: path) }
        return path
    }

    /// The `--data` option with the absolute path of the directory; empty if the option was not given. It is added to
    /// the commands that messages suggest, so that these commands find the same node.
    func option() throws -> String { data == nil ? "" : " --data \(Self.quoted(try directory()))" }

    /// Adds the `--data` option to the commands in a message from the node, which does not know it, so that the user can
    /// copy them. `invite` without an option stays as it is, since it is for the operator of another node.
    static func adding(_ option: String, to sentence: String) -> String {
        guard !option.isEmpty else { return sentence }
        let commands =
            #/`(?:node|potluck) (?:account (?:list|reset)|allowance|ban|deny|init|invite(?= --)|leave|list|network|peers|post|renew-identity|restart|run|secrets|show|source list|status|unpost)\b/#
        return sentence.replacing(commands) { "\($0.output)\(option)" }
    }

    /// Runs `work`. If it fails, adds the `--data` option to the commands in the error message.
    func addingOptionToErrors<Value>(_ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch let error as CommandError {
            throw error
        } catch {
            var complaint = CommandError(error, arguments: [])
            complaint.description = Self.adding(try option(), to: complaint.description)
            throw complaint
        }
    }

    /// Quotes a path for a shell if necessary.
    static func quoted(_ path: String) -> String { path.shellQuoted }

    /// A client for the node of the data directory.
    func daemon() throws -> DaemonClient {
        try DaemonClient(dataDirectory: directory(), option: option())
    }
}

/// The options of every command that prints information.
struct CommonOptions: ParsableArguments {
    @OptionGroup var data: DataOption

    @Flag(name: .customLong("json"), help: "Print JSON, for programs.")
    var json = false

    /// Sends a GET request to the node, and prints the answer: as JSON with --json, otherwise with `lines`.
    func show<Value: Codable & Sendable>(
        _ path: String, _ parameters: [String: String] = [:], lines: (Value) -> Void
    ) async throws {
        try show(try await data.daemon().ask(path, parameters), lines: lines)
    }

    /// Prints an answer: as JSON with --json, otherwise with `lines`.
    func show<Value: Encodable>(_ value: Value, lines: (Value) -> Void) throws {
        if json {
            try Terminal.printJSON(value)
        } else {
            lines(value)
        }
    }
}

extension Terminal {
    /// Prints indented JSON with sorted keys.
    static func printJSON(_ value: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted]
        let text = String(decoding: try encoder.encode(value), as: UTF8.self)
        for line in text.split(separator: "\n") { print(Self.escaping(String(line))) }
    }

    /// Escapes the control characters in JSON, so that it is safe to print on a terminal.
    static func escaping(_ json: String) -> String {
        guard !json.isPrintable else { return json }
        return json.unicodeScalars.map { scalar in
            guard !scalar.isPrintable else { return String(scalar) }
            return String(scalar).utf16.map { unit in
                let digits = String(unit, radix: 16)
                return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            }.joined()
        }.joined()
    }
}

/// Why a command failed, and what to do about it, in one sentence.
struct CommandError: Error, CustomStringConvertible, Equatable {
    var description: String
    /// The exit status of the program.
    var status: Int32
    /// Whether the user cancelled the command. The message is then not shown as an error.
    var isCancellation: Bool

    init(_ sentence: String, status: Int32 = 1, isCancellation: Bool = false) {
        description = sentence
        self.status = status
        self.isCancellation = isCancellation
    }
}
