import Catalogue
import Overlay
import Primitives
import ServiceLifecycle
import Workers

/// The event loop, and the only code that changes the overlay (the node's state machine). Takes events from the inbox,
/// passes each to the overlay, performs the resulting actions, and wakes the overlay at its deadline.
struct Driver: Service {
    let parked: ParkedOverlay
    let inbox: Inbox
    let executor: ActionExecutor
    let clock: SystemClock

    /// Runs until shutdown. The driver is stopped after all other services, so it still handles their last events.
    func run() async {
        await withGracefulShutdownHandler {
            await drive()
        } onGracefulShutdown: {
            inbox.close()
        }
    }

    private func drive() async {
        var overlay = parked.take()
        defer { parked.putBack(overlay) }
        var actions: [OverlayNode.Action] = []
        var alarm = Alarm(inbox: inbox, clock: clock)
        for await _ in inbox.arrivals {
            handle(&overlay, &actions)
            inbox.checkConditions(of: overlay)
            executor.fileStore.manifests.followIfDue(overlay.catalogue.entries, at: clock.now)
            alarm.set(overlay.nextDeadline)
        }
        alarm.set(nil)
        // The loop also ends if the task is cancelled. The inbox is then still open, so it is closed here. Callers that
        // are still waiting for answers to their questions get them now.
        inbox.close()
        handle(&overlay, &actions)
    }

    private func handle(_ event: OverlayNode.Event, _ overlay: inout OverlayNode, _ actions: inout [OverlayNode.Action])
    {
        overlay.handle(event, at: clock.now, into: &actions)
        executor.perform(actions)
        actions.removeAll(keepingCapacity: true)
    }

    private func handle(_ overlay: inout OverlayNode, _ actions: inout [OverlayNode.Action]) {
        // While files are being restored, readers are already served, but no question must see only a part of them.
        var postponed: [@Sendable (borrowing OverlayNode) -> Void] = []
        while true {
            for item in inbox.drain() {
                switch item {
                case .event(let event): handle(event, &overlay, &actions)
                case .question(let question):
                    if overlay.catalogue.isRestoring { postponed.append(question) } else { question(overlay) }
                }
            }
            guard overlay.catalogue.isRestoring else { break }
            handle(.wake, &overlay, &actions)
            executor.fileStore.manifests.follow(overlay.catalogue.entries)
        }
        for question in postponed { question(overlay) }
    }
}

/// Delivers `.wake` at the deadline that was set last.
private struct Alarm {
    let inbox: Inbox
    let clock: SystemClock
    var deadline: Instant?
    var sleeper: Task<Void, Never>?

    mutating func set(_ next: Instant?) {
        // If the same deadline is set again after it has passed, another wake-up is needed.
        let isNew = next != deadline
        deadline = next
        guard let next else {
            sleeper?.cancel()
            return
        }
        guard isNew || next <= clock.now else { return }
        sleeper?.cancel()
        sleeper = Task { [inbox, clock] in
            guard (try? await clock.sleep(until: next)) != nil else { return }
            inbox.post(.wake)
        }
    }
}
