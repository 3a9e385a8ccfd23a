import Synchronization

/// Stops the node in order to run it again in the same process, with records that only a start can change.
final class InnerRestart: Sendable {
    private let state = Mutex<(isWanted: Bool, stop: @Sendable () -> Void)>((false, {}))

    var isWanted: Bool { state.withLock(\.isWanted) }

    func begin(stop: @escaping @Sendable () -> Void) { state.withLock { $0.stop = stop } }

    func request() { state.withLock { exchange(&$0.isWanted, with: true) ? nil : $0.stop }?() }
}
