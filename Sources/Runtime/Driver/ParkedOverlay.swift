import Overlay
import Synchronization

/// Has the overlay before and after the driver runs. A copy that was kept meanwhile would double the memory for files.
final class ParkedOverlay: Sendable {
    private let overlay: Mutex<OverlayNode?>

    init(_ overlay: OverlayNode) { self.overlay = Mutex(overlay) }

    /// Only before the driver runs.
    var initial: OverlayNode {
        guard let overlay = overlay.withLock({ $0 }) else { preconditionFailure("the driver has not started") }
        return overlay
    }

    func take() -> OverlayNode {
        defer { overlay.withLock { $0 = nil } }
        return initial
    }

    func putBack(_ last: OverlayNode) { overlay.withLock { $0 = last } }

    /// Only after the inbox has closed. Waits while the driver handles its last events.
    func final() async -> OverlayNode {
        while true {
            if let last = overlay.withLock({ $0 }) { return last }
            await Task.yield()
        }
    }
}
