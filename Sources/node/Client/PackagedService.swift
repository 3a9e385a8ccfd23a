import CDispatch
import CoreFoundation
import Foundation
import Glibc
import Operations
import Runtime

/// The system service of the Debian package. It runs the node in `Settings.packagedData` once that node is created.
enum PackagedService {
    private static let unit = "/lib/systemd/system/potluck.service"
    private static let patience = Duration.seconds(20)

    /// Whether systemd runs the node of this directory.
    static func runs(_ data: String) -> Bool {
        data == Settings.packagedData && access(unit, F_OK) == 0 && access("/run/systemd/system", F_OK) == 0
    }

    /// Switches this process to the service's user, since only that user may read the node's secret keys.
    static func becomeUser(of data: String) throws(CommandError) {
        var facts = stat()
        guard data == Settings.packagedData, stat(data, &facts) == 0, facts.st_uid != geteuid() else { return }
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
        var facts = stat()
        guard data == Settings.packagedData, geteuid() == 0, stat(data, &facts) == 0 else { return try work() }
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
                throw CommandError(
                    "The service has not started; `systemctl status potluck` says why, and `systemctl start potluck` "
                        + "starts it.")
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}
