import NIOCore
import Transport

/// Makes the kernel delay its acknowledgements on new connections while strangers get no answers (`StrangerBudget`).
/// The node then resets a stranger's connection before the request is acknowledged, which saves one of three packets.
///
/// Connections inherit the option from the listening socket. Setting it on each connection would be too late, because
/// the request usually arrives before the connection is accepted. Delayed acknowledgements add packets to the downloads
/// of slow readers, so `Connection` switches the delay off at the first request that is not a POST.
final class DelayedAcknowledgementHandler: ChannelInboundHandler {
    typealias InboundIn = any Channel

    private let allowance: LockedAllowance
    private var isDelaying = false

    init(allowance: LockedAllowance) {
        self.allowance = allowance
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if isDelaying != (allowance.strangerShortage != nil) {
            isDelaying.toggle()
            try? context.channel.syncOptions?.setOption(.tcpOption(.quickAcknowledgements), value: isDelaying ? 0 : 1)
        }
        context.fireChannelReadComplete()
    }
}

extension NIOBSDSocket.Option {
    /// `TCP_QUICKACK`: whether the kernel acknowledges a request at once, in a packet of its own. Otherwise, the kernel
    /// waits up to 40 ms for a response that can carry the acknowledgement.
    static let quickAcknowledgements = NIOBSDSocket.Option(rawValue: 12)
}
