import CLinux
import Edge
import Foundation
import Glibc
import NodeSettings
import Operations
import Primitives
import Storage
import Synchronization

/// Starts the node's program again in a new process, while this process finishes the downloads that are in progress. So
/// a restart for an update or a new setting does not interrupt downloads, and the public port stays open.
///
/// This works only under systemd, which can follow a service from one process to another. The node tells systemd which
/// process is now the main one.
final class ProcessReplacement: Sendable {
    private struct State {
        var isWanted = false
        var stop: @Sendable () -> Void = {}
        var remaining: PublicServer.RemainingResponses?
        var inheritedPort: Int32?
    }

    private let state = Mutex(State())
    private let notificationSocket = ProcessInfo.processInfo.environment["NOTIFY_SOCKET"]

    /// Whether this process has to start a new one after the node has stopped.
    var isWanted: Bool { state.withLock(\.isWanted) }

    /// The downloads that this process still has to finish.
    var remaining: PublicServer.RemainingResponses? {
        get { state.withLock(\.remaining) }
        set { state.withLock { $0.remaining = newValue } }
    }

    /// Takes the public port if an earlier process has kept it open.
    func inheritPort(in data: String) {
        let port = PortHandover.take(in: data)
        state.withLock { $0.inheritedPort = port }
    }

    /// Returns its descriptor only once.
    func takeInheritedPort() -> Int32? { state.withLock { $0.inheritedPort.take() } }

    /// From now on, `request` calls `stop`.
    func begin(stop: @escaping @Sendable () -> Void) { state.withLock { $0.stop = stop } }

    /// Stops the node, and starts it again in a new process.
    func request() throws(AdminError) {
        guard notificationSocket != nil else {
            throw AdminError(
                .conflict,
                "Only a systemd service can be restarted like this, with `NotifyAccess=main` in its settings; stop this node, "
                    + "and start it with `\(program) run`.")
        }
        let stop = state.withLock { state in
            state.isWanted = true
            return state.stop
        }
        stop()
    }

    /// Starts the new process, and makes it the service's main process. Call this only after the lock of the data
    /// directory has been released.
    func start(in data: String) async throws {
        let handover = remaining?.port.flatMap { PortHandover($0, in: data) }
        var process = pid_t()
        let arguments = CommandLine.arguments.map { strdup($0) } + [nil]
        defer { for argument in arguments { free(argument) } }
        let code = clinux_spawn(&process, arguments)
        guard code == 0 else {
            throw SettingsError(sentence: "The node cannot start again: \(String(cString: strerror(code))).")
        }
        notify("MAINPID=\(process)")
        await handover?.complete()
    }

    /// Sends a message to systemd (sd_notify(3)).
    private func notify(_ message: String) {
        guard let path = notificationSocket, let socket = UnixSocket(isForDatagrams: true),
            socket.connect(to: path.hasPrefix("@") ? "\0" + path.dropFirst() : path)
        else { return }
        withExtendedLifetime(socket) { _ = send(socket.descriptor, message, message.utf8.count, 0) }
    }
}
