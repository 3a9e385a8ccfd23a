import ArgumentParser
import Foundation
import Indexes
import Operations
import Primitives
import Runtime

/// The options of `restore` that say where a node's vault is.
struct VaultOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Any member, or the node's store as s3://<bucket>/<folder>/.", valueName: "url"))
    var from: String?

    @Option(help: ArgumentHelp("The store's server, unless that is Amazon's.", valueName: "url"))
    var endpoint: String?

    @Option(help: ArgumentHelp("The store's region.", valueName: "name"))
    var region: String?

    @Option(
        help: ArgumentHelp(
            "The file with the store's keys. Default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.", valueName: "file"),
        completion: .file())
    var keys: String?

    @Option(help: ArgumentHelp("Further certificate authorities to trust.", valueName: "file"), completion: .file())
    var tlsAuthority: String?

    @Flag(help: "Only list the versions of the node's records.")
    var list = false

    @Option(help: ArgumentHelp("Go back to a version from that list.", valueName: "version"))
    var choose: String?

    func printVersions() async throws {
        let versions = try await LocalNode.versions(
            at: place(), with: Self.readKey(), authority: tlsAuthority, environment: ProcessInfo.processInfo.environment
        )
        let columns: [Table.Column] = ["VERSION", "SAVED", .right("SIZE"), "STATE"]
        Terminal.print(
            Table(
                columns,
                rows: versions.map { [$0.id, HumanReadable.time($0.savedAt), "\($0.size)", $0.standing.rawValue] }))
    }

    func restoring() throws -> RestoreCommand.Restoring {
        let (place, key) = (try place(), try Self.readKey())
        return { [tlsAuthority, choose] directory, used in
            var shown = ContinuousClock.now
            let (node, savedAt) = try await LocalNode.restore(
                from: place, with: key, choosing: choose?.trimmingCharacters(in: .whitespacesAndNewlines),
                to: directory, used: used, authority: tlsAuthority,
                environment: ProcessInfo.processInfo.environment
            ) { fetched, all in
                guard .now - shown > .seconds(2) || fetched == all else { return }
                shown = .now
                Terminal.remark(
                    "Fetched \(fetched) of the node's records (\(HumanReadable.percent(fetched, of: all))).")
            }
            return (node, ["Its records are those of \(HumanReadable.time(savedAt))."])
        }
    }

    private static func readKey() throws -> RecoveryKey {
        guard let key = try RecoveryKey.read() else {
            throw CommandError("No recovery key was given; type it, or pass its file as standard input.")
        }
        return key
    }

    private func place() throws -> LocalNode.VaultOrigin {
        let text = (from ?? "").trimmingCharacters(in: .whitespacesAndNewlines)
        guard !text.lowercased().hasPrefix("s3://") else {
            var bucket = BucketSettings(text)
            (bucket.endpoint, bucket.region) = (endpoint, region)
            bucket.keys = keys.map { URL(filePath: $0).standardizedFileURL.path }
            return .bucket(bucket)
        }
        guard let url = URL(string: text.contains("://") ? text : "http://" + text),
            let scheme = url.scheme?.lowercased(),
            ["http", "https"].contains(scheme), let host = url.host(), !host.isEmpty
        else {
            throw CommandError(
                "“\(text.excerpt)” is not the URL of a member or of a store; write for example https://ben.example.")
        }
        return .member("\(scheme)://\(host.contains(":") ? "[\(host)]" : host)\(url.port.map { ":\($0)" } ?? "")")
    }
}
