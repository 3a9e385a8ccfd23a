import Glibc
import NIOCore

/// Handles errors of the listening socket. When a connection cannot be accepted because file descriptors or memory have
/// run out, this handler closes idle connections and stops accepting for a moment. Otherwise the socket would stay
/// readable and the event loop would spin.
final class AcceptBackoffHandler: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias InboundOut = any Channel
    typealias OutboundIn = Never
    typealias OutboundOut = Never

    /// How long the server stops accepting: long enough to close idle connections, and short enough that clients do not
    /// notice.
    static let pause: TimeAmount = .milliseconds(100)
    /// The shortage is over when no accept has failed for this time.
    static let quiet: TimeAmount = .seconds(10)

    private let shared: SharedServerState
    private let quiet: TimeAmount
    private var isPausing = false
    private var isReadWanted = false
    /// The time of the last failure; nil when there is no shortage. During a shortage, one scheduled task (`watch`)
    /// checks regularly how long ago the last failure was.
    private var lastShortage: NIODeadline?

    init(shared: SharedServerState, quiet: TimeAmount = AcceptBackoffHandler.quiet) {
        self.shared = shared
        self.quiet = quiet
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? IOError, Self.isShortage(error.errnoCode) else {
            return context.fireErrorCaught(error)
        }
        // Report every failure, not only the first. Each report renews the operator's alert, so the alert stays while
        // the failures continue.
        shared.services.shortage(error.errnoCode)
        let isFirst = lastShortage == nil
        lastShortage = .now()
        if isFirst { watch(context) }
        shared.shed()
        guard !isPausing else { return }
        isPausing = true
        let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        context.eventLoop.scheduleTask(in: Self.pause) { bound.value.0.resume(bound.value.1) }
    }

    func read(context: ChannelHandlerContext) {
        if isPausing { isReadWanted = true } else { context.read() }
    }

    private func resume(_ context: ChannelHandlerContext) {
        isPausing = false
        guard isReadWanted else { return }
        isReadWanted = false
        context.read()
    }

    /// Reports the end of the shortage once no accept has failed for the time `quiet`.
    private func watch(_ context: ChannelHandlerContext) {
        let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        context.eventLoop.scheduleTask(in: quiet) {
            let (keeper, context) = bound.value
            guard let last = keeper.lastShortage else { return }
            guard NIODeadline.now() - last >= keeper.quiet else { return keeper.watch(context) }
            keeper.lastShortage = nil
            keeper.shared.services.shortage(nil)
        }
    }

    private static func isShortage(_ number: CInt) -> Bool {
        number == EMFILE || number == ENFILE || number == ENOBUFS || number == ENOMEM
    }
}
