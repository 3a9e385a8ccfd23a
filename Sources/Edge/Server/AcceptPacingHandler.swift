import NIOCore

/// Accepts connections only as fast as slots become free. The others wait in the kernel's backlog, where they take little
/// memory.
final class AcceptPacingHandler: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias OutboundIn = Never

    /// The most connections that are accepted at once.
    static let batch = 8
    private static let pause = TimeAmount.milliseconds(2)

    private let shared: SharedServerState
    private var isPausing = false

    init(shared: SharedServerState) { self.shared = shared }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        shared.expect(unwrapInboundIn(data))
        context.fireChannelRead(data)
    }

    func read(context: ChannelHandlerContext) {
        guard !isPausing else { return }
        guard !shared.makeRoom(for: Self.batch) else { return context.read() }
        isPausing = true
        context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) {
            self.isPausing = false
            if context.channel.isActive { self.read(context: context) }
        }
    }
}
