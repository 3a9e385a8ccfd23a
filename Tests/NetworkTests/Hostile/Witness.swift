import Foundation
import Glibc
import Primitives
import Transport

/// Records what the operators of the honest nodes can see of an attack: changes in the counts of `node status --json`,
/// in the members and in the reported troubles, and new lines in the log.
struct Witness: Sendable {
    private let targets: [Target]
    private let httpClient: HTTPClient

    init(_ targets: [Target], _ httpClient: HTTPClient) {
        self.targets = targets
        self.httpClient = httpClient
    }

    struct Sight: Sendable {
        /// The values of the status, by node and by path.
        var values: [String: [String: String]] = [:]
        /// The length of each log that was already read.
        var logs: [String: Int] = [:]
    }

    /// The beginnings of paths whose values also change without an attack.
    private static let everyday = [
        "remaining", "used", "freeDisk", "stored", "startedAt", "periodEnds", "door.connections",
        "door.memberConnections", "door.responses", "datagrams.sent", "datagrams.received", "datagrams.bytesSent",
        "datagrams.bytesReceived", "files.", "line.speed.", "line.downloads", "savings.medianBitsPerSecond",
    ]

    /// Reads the status of every honest node, and throws if one does not answer.
    func look() async throws -> Sight {
        var sight = Sight()
        for target in targets {
            let name = target.node.name
            var request = HTTPClientRequest("GET", "http://node/v1/status")
            request.unixSocket = target.node.directory.appending(path: "node.sock").path(percentEncoded: false)
            request.timeLimit = .seconds(15)
            let answer = try await httpClient.send(request)
            var values: [String: String] = [:]
            let answered = try JSONSerialization.jsonObject(with: Data(answer.body)) as? [String: Any]
            Self.flatten(answered?["value"] as Any, "", into: &values)
            sight.values[name] = values.filter { key, _ in !Self.everyday.contains { key.hasPrefix($0) } }
            sight.logs[name] = (try? Data(contentsOf: target.node.log).count) ?? 0
        }
        return sight
    }

    /// The differences between two observations, in words.
    func differences(from before: Sight, to after: Sight) -> String {
        var sums: [String: Int] = [:]
        var changes: [String] = []
        for target in targets {
            let name = target.node.name
            let (old, new) = (before.values[name] ?? [:], after.values[name] ?? [:])
            for key in Set(old.keys).union(new.keys).sorted() where old[key] != new[key] {
                if key.hasPrefix("troubles") {
                    if let value = new[key], key.hasSuffix("sentence") { changes.append("trouble: \(value)") }
                } else if let value = Int(new[key] ?? "0"), let earlier = Int(old[key] ?? "0") {
                    sums[key, default: 0] += value - earlier
                }
            }
        }
        let counts = sums.sorted { $0.key < $1.key }.filter { $0.value != 0 }
            .map { "\($0.key) \($0.value > 0 ? "+" : "")\($0.value)" }
        let lines = targets.flatMap { Self.lines(of: $0.node.log, after: before.logs[$0.node.name] ?? 0) }
        var seen: [String] = []
        for line in lines where !seen.contains(line) { seen.append(line) }
        let log = seen.prefix(3).map { "log: \($0)" } + (seen.count > 3 ? ["log: … \(seen.count - 3) more"] : [])
        let all = counts + changes + log
        return all.isEmpty ? "nothing" : all.joined(separator: "; ")
    }

    /// The new lines of a log, without times and identities.
    private static func lines(of log: URL, after offset: Int) -> [String] {
        guard let data = try? Data(contentsOf: log), data.count > offset else { return [] }
        return String(decoding: data.dropFirst(offset), as: UTF8.self).split(separator: "\n").map { line in
            let text = line.split(separator: " ", omittingEmptySubsequences: true).dropFirst()
                .filter { !$0.hasPrefix("node=") && $0 != "potluck:" && $0 != "potluck" }.joined(separator: " ")
            return String(text.prefix(140))
        }
    }

    private static func flatten(_ value: Any, _ path: String, into values: inout [String: String]) {
        switch value {
        case let object as [String: Any]:
            for (key, inner) in object { flatten(inner, path.isEmpty ? key : "\(path).\(key)", into: &values) }
        case let list as [Any]:
            for (index, inner) in list.enumerated() { flatten(inner, "\(path).\(index)", into: &values) }
        default: values[path] = "\(value)"
        }
    }

    // MARK: The processes

    /// The resident memory of a process, in bytes.
    static func memory(of process: Int32) -> Int {
        let text = (try? String(contentsOfFile: "/proc/\(process)/status", encoding: .utf8)) ?? ""
        let line = text.split(separator: "\n").first { $0.hasPrefix("VmRSS:") }
        return (line?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0) << 10
    }
}
