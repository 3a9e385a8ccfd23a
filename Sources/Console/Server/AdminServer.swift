import Foundation
import Hummingbird
import HummingbirdCore
public import Logging
public import Operations
public import ServiceLifecycle

/// The operator's server: the JSON API on `<data>/node.sock`.
///
/// The server replaces an existing socket file. Lock the data directory before you run the server, so that the file
/// cannot belong to another running node. The daemon's user and its group may write to the socket, so they can operate
/// the node.
public struct AdminServer: Service {
    private let node: NodeOperations
    private let accounts: (any AccountAdministration)?
    private let statistics: (any ExchangeStatistics)?
    private let path: String
    private let logger: Logger
    private let onReady: @Sendable () -> Void

    /// The most concurrent connections. Further ones wait in the socket's queue.
    static let connectionLimit = 64
    /// The socket's name until it has its permissions. It is as long as its later name, so it fits wherever that does.
    private static let earlyName = "node.part"

    /// - Parameter onReady: called once the socket accepts requests.
    /// - Throws: `AdminError` if the directory's path is too long for a socket.
    public init(
        operator node: NodeOperations, accounts: (any AccountAdministration)? = nil,
        statistics: (any ExchangeStatistics)? = nil, dataDirectory: String,
        logger: Logger, onReady: @escaping @Sendable () -> Void
    ) throws(AdminError) {
        self.node = node
        self.accounts = accounts
        self.statistics = statistics
        path = try AdminAPI.socketPath(dataDirectory: dataDirectory)
        self.logger = logger
        self.onReady = onReady
    }

    /// Serves until the service group shuts down or the task is cancelled, then removes the socket.
    public func run() async throws {
        // The umask shuts the group out at first. Under the final name, its commands would take that for a refusal.
        let early = String(path.dropLast(AdminAPI.socketName.count)) + Self.earlyName
        guard unlink(path) == 0 || errno == ENOENT else { throw failure() }
        var logger = logger
        // Hides the framework's messages, since they are of no use to an operator. Examples are "listening on", and
        // errors of connections that close when the server stops.
        logger.logLevel = max(logger.logLevel, .critical)
        let application = Application(
            router: AdminRoutes(node: node, accounts: accounts, statistics: statistics, logger: self.logger).router(),
            configuration: ApplicationConfiguration(
                address: .unixDomainSocket(path: early),
                availableConnectionsDelegate: MaximumAvailableConnections(Self.connectionLimit)),
            onServerRunning: { _ in
                // Only users who may write to the socket can connect.
                chmod(early, 0o660)
                guard rename(early, path) == 0 else { return self.logger.error("\(failure().sentence)") }
                onReady()
            },
            logger: logger)
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await application.run()
    }

    private func failure() -> AdminError {
        let reason = String(cString: strerror(errno))
        return AdminError(.unusable, "The socket \(path) cannot be made (\(reason)); remove it, and start again.")
    }
}
