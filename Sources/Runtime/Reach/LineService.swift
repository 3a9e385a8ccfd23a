import Edge
import NodeSettings
import Overlay
import Primitives
import ServiceLifecycle
import Synchronization
import Workers

/// Tells the overlay what this node's line carries.
struct LineService: Service {
    private let monitor: LineMonitor

    init(server: PublicServer, card: OwnContactCard, urls: OwnURLs, settings: Settings, inbox: Inbox) {
        monitor = LineMonitor(of: server) {
            let (own, advertised) = (server.endpoint.port, NodeURL(card.url)?.authority)
            // A node behind a web server listens on loopback, and so counts as private although its readers are not.
            let isPrivate =
                advertised?.address?.isPrivate
                ?? (advertised?.host == "localhost" || settings.isPrivate && !settings.listen.address.isLoopback)
            var ports = LinePorts(own: own, advertised: advertised?.port ?? own, isPrivate: isPrivate)
            ports.further = urls.ways.withLock(\.ports)
            return ports
        } report: {
            inbox.post(.line(.read($0)))
        }
    }

    func run() async { await cancelWhenGracefulShutdown { await monitor.run() } }
}
