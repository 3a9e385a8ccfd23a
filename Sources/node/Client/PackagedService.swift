import CDispatch
import CoreFoundation
import Foundation
import Glibc
import NodeSettings
import Primitives
import Runtime

/// The system service of the Debian package. It runs the node in `Settings.packagedData` once that node is created.
enum PackagedService {
    private static let unit = "/lib/systemd/system/potluck.service"
    private static let patience = Duration.seconds(20)

    static let advice =
        "`sudo systemctl start potluck` starts it. If it does not stay running, `sudo journalctl --unit potluck --grep Error` says why."

    /// Whether systemd runs the node of this directory.
    static func runs(_ data: String) -> Bool {
        data == Settings.packagedData && access(unit, F_OK) == 0 && access("/run/systemd/system", F_OK) == 0
    }

    /// The command that starts the node of this directory, in backticks.
    static func start(_ data: String, option: String) -> String {
        runs(data) ? "`sudo systemctl start potluck`" : "`\(program) run\(option)`"
    }

    /// Lets the service wait for a node that root is about to create. Its folder may have been lost with the earlier node,
    /// and `systemctl stop` ends the waiting too. If a step fails, `waitUntilItRuns` says so later.
    static func expectNode(in data: DataOption) throws {
        let folder = Settings.packagedData
        guard geteuid() == 0, runs(folder) else { return }
        if let user = getpwnam("potluck")?.pointee, mkdir(folder, 0o700) == 0,
            chown(folder, user.pw_uid, user.pw_gid) == 0
        {
            chmod(folder, 0o2750)
        }
        guard try data.directory() == folder, !LocalNode.exists(in: folder) else { return }
        try? Process.run(URL(filePath: "/bin/systemctl"), arguments: ["start", "potluck.path"]).waitUntilExit()
    }

    /// The status of a file that belongs to the service's user; nil if this process need not act as another user.
    /// The container image has no unit. Its node belongs to whoever has created it, who need not own the volume.
    private static func otherOwner(of data: String) -> stat? {
        var facts = stat()
        guard data == Settings.packagedData, stat(data, &facts) == 0 else { return nil }
        if access(unit, F_OK) != 0, access(data, W_OK) == 0 {
            let hasNode = stat(data + "/identity.key", &facts) == 0
            guard hasNode || geteuid() == 0 else { return nil }
        }
        return facts.st_uid == geteuid() ? nil : facts
    }

    /// Switches this process to the service's user, since only that user may read the node's secret keys.
    static func becomeUser(of data: String) throws(CommandError) {
        guard let facts = otherOwner(of: data) else { return }
        guard geteuid() == 0 else {
            throw CommandError("Only root can do this in \(data); use `sudo`, or another directory with --data.")
        }
        guard setgroups(0, nil) == 0, setgid(facts.st_gid) == 0, setuid(facts.st_uid) == 0 else {
            throw CommandError(
                "This command cannot switch to the owner of \(data) (\(String(cString: strerror(errno)))).")
        }
    }

    /// Calls `work`. If this process is root, it switches to the service's user for the call. Otherwise, files that
    /// `work` creates in the data directory would belong to root, and the service could not use them.
    static func acting<Value>(asUserOf data: String, _ work: () throws -> Value) throws -> Value {
        guard geteuid() == 0, let facts = otherOwner(of: data) else { return try work() }
        guard setegid(facts.st_gid) == 0, seteuid(facts.st_uid) == 0 else {
            throw CommandError(
                "This command cannot switch to the owner of \(data) (\(String(cString: strerror(errno)))).")
        }
        defer {
            _ = seteuid(0)
            _ = setegid(0)
        }
        return try work()
    }

    /// Waits until the service answers. Throws if it has not answered within `patience`.
    static func waitUntilItRuns(_ daemon: DaemonClient) async throws {
        let end = ContinuousClock.now + patience
        while try await !daemon.answers() {
            guard .now < end else {
                throw CommandError("The service has not started; \(advice)")
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}
