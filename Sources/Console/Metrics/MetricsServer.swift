import Hummingbird
import HummingbirdCore
public import Logging
public import Operations
public import Primitives
public import ServiceLifecycle

/// Answers `GET /metrics` on a loopback port, for a Prometheus that cannot read the operator's socket.
public struct MetricsServer: Service {
    private let node: NodeOperations
    private let endpoint: Endpoint
    private let logger: Logger
    private let onFailure: @Sendable (_ sentence: String) -> Void

    public init(
        of node: NodeOperations, on endpoint: Endpoint, logger: Logger,
        onFailure: @escaping @Sendable (String) -> Void
    ) {
        self.node = node
        self.endpoint = endpoint
        self.logger = logger
        self.onFailure = onFailure
    }

    public func run() async throws {
        let router = Router()
        AdminRoutes(node: node, logger: logger).addMetrics(to: router)
        var quiet = logger
        quiet.logLevel = .critical
        let application = Application(
            router: router,
            configuration: ApplicationConfiguration(
                address: .hostname(endpoint.address.description, port: Int(endpoint.port)),
                availableConnectionsDelegate: MaximumAvailableConnections(AdminServer.connectionLimit)),
            logger: quiet)
        do {
            try await application.run()
        } catch {
            // If this service ended, the node would stop. So the service waits for the shutdown, and the node keeps
            // running without metrics.
            onFailure("No metrics are available at \(endpoint): \(error); choose another port with “metrics”.")
            try? await gracefulShutdown()
        }
    }
}
