import Edge
import Operations
import Primitives
import ServiceLifecycle
import Transport
import Workers

/// Checks whether the proxy in front of this node forwards requests and responses correctly. If it does not, tells the
/// operator which line of the proxy's configuration to change. Only a proxy on the same machine is checked.
struct ProxySetupCheck: Service {
    let httpClient: HTTPClient
    let advertised: @Sendable () -> AdvertisedAddressSnapshot
    let mark: OwnRequestToken
    let alerts: ActiveAlerts
    let worker: Worker

    private static let firstPause = Duration.seconds(3)
    private static let pause = Duration.seconds(600)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var hasTestedBuffers = false
            await worker.run(after: Self.firstPause) {
                let isAnswered = await check()
                if isAnswered, !hasTestedBuffers || alerts.current.contains(where: { $0.kind == .proxyBuffering }) {
                    await testBuffers()
                    hasTestedBuffers = true
                }
                return Self.pause
            }
        }
    }

    private func request(_ path: String) -> HTTPClientRequest? { advertised().requestThroughProxy(for: path, mark) }

    /// Reads a large answer slowly through the proxy. The public server notices whether the proxy buffers the answer on
    /// disk, and reports the result.
    private func testBuffers() async {
        guard var request = request(ProxyEcho.largePath) else { return }
        request.answerLimit = .mebibytes(64)
        request.mostBytesPerSecond = 1024
        _ = try? await httpClient.send(request)
    }

    /// Returns whether the proxy has passed the request on to this node.
    private func check() async -> Bool {
        // If nobody answers, `ReachabilityCheck` tells the operator.
        guard let request = request(ProxyEcho.requestedPath), let answer = try? await httpClient.send(request) else {
            return false
        }
        let echo = ProxyEcho(String(decoding: answer.body, as: UTF8.self))
        let server = answer.head.fields.first { $0.name.lowercased() == "server" }?.value ?? ""
        alerts.update(.proxyPaths, Self.complaint(echo, server))
        guard let echo else { return false }
        alerts.raise(echo.namesClient ? .named(echo.proxy) : .unnamed(echo.proxy))
        return true
    }

    /// Tells the operator how the proxy changes paths, and which line of its configuration to correct.
    /// - Parameter server: the value of the `Server` header in the proxy's response.
    static func complaint(_ echo: ProxyEcho?, _ server: String) -> String? {
        guard let echo, echo.path != ProxyEcho.requestedPath else { return nil }
        let remedy =
            switch server.lowercased() {
            case let name where name.contains("nginx"):
                "in its configuration, write `proxy_pass` without a slash or path at the end"
            case let name where name.contains("apache"):
                "in its configuration, add `nocanon` to the line with `ProxyPass`"
            default: "configure it so that it passes paths on as they are"
            }
        return
            "The web server in front of this node changes the paths of requests, so some links and requests of other "
            + "nodes fail; \(remedy)."
    }
}
