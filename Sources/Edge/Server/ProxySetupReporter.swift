import Primitives
import Synchronization

/// Tells the operator about proxies that are not set up well. Each problem is reported only once.
final class ProxySetupReporter: Sendable {
    /// The operator is told about at most this many proxies. No node is behind more proxies than this.
    private static let limit = 8
    /// After a proxy has begun to send client addresses, it gets no new notice about missing addresses for this long.
    /// Another program may share the proxy's IP address and send no client addresses. Without the pause, that program's
    /// requests would raise the notice and the proxy's requests would withdraw it, again and again.
    private static let pause = Duration.seconds(60)

    private struct State {
        var unconfirmed: Set<IPAddress> = []
        /// Proxies that do not send their clients' addresses, in the order in which the operator was told about them.
        var unnamed: [IPAddress] = []
        /// Proxies that were removed from `unnamed`, with the time at which they began to send their clients'
        /// addresses.
        var named: [IPAddress: Instant] = [:]
    }

    private let state = Mutex(State())
    /// The number of `unnamed` proxies. Atomic, since every request reads it.
    private let unnamedCount = Atomic(0)
    private let services: EdgeServices

    init(_ services: EdgeServices) {
        self.services = services
    }

    func tell(unconfirmed proxy: IPAddress) {
        let all: [IPAddress]? = state.withLock { state in
            guard state.unconfirmed.count < Self.limit, state.unconfirmed.insert(proxy).inserted else { return nil }
            return state.unconfirmed.sorted()
        }
        if let all { services.reportProxies(.unconfirmed(all)) }
    }

    func tell(unnamed proxy: IPAddress) {
        let now = services.now()
        let isNew = state.withLock { state in
            guard state.unnamed.count < Self.limit, !state.unnamed.contains(proxy),
                state.named[proxy].map({ now - $0 >= Self.pause }) ?? true
            else { return false }
            state.unnamed.append(proxy)
            unnamedCount.store(state.unnamed.count, ordering: .relaxed)
            return true
        }
        if isNew { services.reportProxies(.unnamed(proxy)) }
    }

    /// Whether the operator has been told about a proxy that does not send its clients' addresses.
    var hasUnnamed: Bool { unnamedCount.load(ordering: .relaxed) > 0 }

    /// Withdraws the notice that this proxy does not send its clients' addresses, if there is one.
    func tell(named proxy: IPAddress) {
        let now = services.now()
        let notice: ProxySetupNotice? = state.withLock { state in
            guard let index = state.unnamed.firstIndex(of: proxy) else { return nil }
            state.unnamed.remove(at: index)
            if state.named.count >= Self.limit { state.named = [:] }
            state.named[proxy] = now
            unnamedCount.store(state.unnamed.count, ordering: .relaxed)
            return state.unnamed.last.map { .unnamed($0) } ?? .named(proxy)
        }
        if let notice { services.reportProxies(notice) }
    }
}
