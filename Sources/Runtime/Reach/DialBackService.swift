import Membership
import Overlay
import Primitives
import Synchronization
import Transport
import Workers

/// Lets a member find out whether others can reach it. The member sends its own contact card, and this node calls back:
/// it contacts the URL and endpoints on that card. This node refuses cards of other nodes and limits the rate of its
/// calls, so that members cannot use it to flood another host.
final class DialBackService: Sendable {
    /// The shortest time between two calls to one member. If the member asks again sooner, it gets the result of the
    /// last call. It gets no result if its card has changed since that call.
    static let pause = Duration.seconds(10)
    /// The most calls in a minute, to all members together.
    static let limit = 30

    private struct State {
        var minute = Int64.min
        var count = 0
        /// The latest call to each member.
        var last: [NodeID: Call] = [:]
    }

    private struct Call {
        let at: WallTime
        /// The version of the card with the addresses that were tried.
        let version: UInt64
        let dialBack: Task<DialBackResult, Never>
    }

    private let client: PeerClient
    private let datagrams = Mutex<DatagramTransport?>(nil)
    private let state = Mutex(State())

    init(client: PeerClient) {
        self.client = client
    }

    /// Contacts a member at the addresses on its card. Returns nil if the card is another node's, or if the limits do
    /// not allow a call now.
    func reach(_ card: ContactCard, for asker: NodeID) async -> DialBackResult? {
        guard card.nodeID == asker else { return nil }
        return await call(card, at: SystemClock.wallTime)?.value
    }

    /// Sets the transport with which this service also contacts members by datagram. The initialiser cannot take the
    /// transport, because its socket is opened only after the public server has begun to accept requests.
    func attach(_ datagrams: DatagramTransport) { self.datagrams.withLock { $0 = datagrams } }

    private func call(_ card: ContactCard, at now: WallTime) -> Task<DialBackResult, Never>? {
        state.withLock { state in
            let minute = now.milliseconds / 60_000
            if minute != state.minute {
                state.minute = minute
                state.count = 0
                state.last = state.last.filter { $0.value.at <= now && now - $0.value.at < Self.pause }
            }
            if let last = state.last[card.nodeID], last.at <= now, now - last.at < Self.pause {
                return last.version == card.version ? last.dialBack : nil
            }
            guard state.count < Self.limit else { return nil }
            state.count += 1
            let dialBack = Task { await ask(card) }
            state.last[card.nodeID] = Call(at: now, version: card.version, dialBack: dialBack)
            return dialBack
        }
    }

    private func ask(_ card: ContactCard) async -> DialBackResult {
        async let url = client.prove(card)
        async let endpoints =
            datagrams.withLock(\.self)?.probe(card)
            ?? card.endpoints.map { DialBackResult.EndpointResult($0, .untried) }
        return DialBackResult(url: await url, endpoints: await endpoints)
    }
}
