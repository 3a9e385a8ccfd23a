import Allowance
import NIOCore
import Primitives
import Transport

/// Lets the kernel drop the connections that the allowance cannot pay for. Accepting and resetting one costs two packets, which nothing
/// else would limit. See Sources/Design/Allowance.md#answers-and-silence.
final class SilenceHandler: ChannelInboundHandler {
    typealias InboundIn = any Channel

    /// How soon a change takes effect while nobody connects.
    private static let pause = TimeAmount.milliseconds(250)

    private let shared: SharedServerState
    /// Nil at first, since an earlier process may have left its filter on the socket.
    private var applied: Callers?
    private var review: Scheduled<Void>?

    init(shared: SharedServerState) { self.shared = shared }

    func channelActive(context: ChannelHandlerContext) {
        follow(context)
        context.fireChannelActive()
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        follow(context)
        context.fireChannelReadComplete()
    }

    func channelInactive(context: ChannelHandlerContext) {
        review.take()?.cancel()
        context.fireChannelInactive()
    }

    private func follow(_ context: ChannelHandlerContext) {
        guard context.channel.isActive else { return }
        let callers = shared.services.allowance.usage.callers
        if callers != .everybody, review == nil {
            review = context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) {
                // Members may have new addresses.
                (self.review, self.applied) = (nil, nil)
                self.follow(context)
            }
        }
        guard exchange(&applied, with: callers) != callers else { return }
        try? context.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) { socket in
            guard callers != .everybody else { return CallerFilter.detach(from: socket) }
            let members = callers == .members ? shared.services.statementVerifier.memberAddresses : []
            CallerFilter(admitting: webServers + members.map(\.household)).attach(to: socket)
        }
    }

    /// A web server whose connections were dropped would keep the readers of its whole site waiting.
    private var webServers: [AddressRange] {
        let proxies = shared.settings.trustedProxies
        return proxies.isAssumed ? TrustedProxies.localNetworks : proxies.blocks.filter(\.first.isPrivate)
    }
}
