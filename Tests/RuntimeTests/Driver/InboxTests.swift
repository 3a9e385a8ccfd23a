import Allowance
import Catalogue
import Logging
import Membership
import Operations
import Overlay
import Primitives
import Testing
import Transport

@testable import Runtime
@testable import Workers

@Suite struct InboxTests {
    private let wake = OverlayNode.Event.wake

    private func events(_ items: [Inbox.Item]) -> [OverlayNode.Event] {
        items.compactMap { item in
            switch item {
            case .event(let event): event
            case .question: nil
            }
        }
    }

    @Test func `events come out in their order once`() {
        let inbox = Inbox()
        let times = (1...3).map { OverlayNode.Event.wallClock(WallTime(milliseconds: $0)) }
        for event in times { inbox.post(event) }
        #expect(events(inbox.drain()) == times)
        #expect(inbox.drain().isEmpty)
    }

    @Test func `what is dropped is trouble while it goes on`() {
        let inbox = Inbox()
        let alerts = ActiveAlerts(logger: Logger(label: "test"))
        var seen: UInt64 = 0
        PeriodicTasks.check(inbox, &seen, alerts)
        #expect(alerts.current.isEmpty)
        for _ in 0..<Inbox.limit + 3 { inbox.offer(wake) }
        PeriodicTasks.check(inbox, &seen, alerts)
        #expect(seen == 3 && alerts.current.map(\.kind) == [.overloaded])
        #expect(alerts.current.first?.sentence.contains("3 were dropped since the start") == true)
        let view = DatagramsView(DatagramCounts(), inboxFull: inbox.dropped, disbelieved: 0)
        #expect(view.dropped["inboxFull"] == 3)
    }

    @Test func `a full inbox drops datagrams and nothing else`() {
        let inbox = Inbox()
        for _ in 0..<Inbox.limit { inbox.post(wake) }
        inbox.offer(wake)
        inbox.post(wake)
        #expect(inbox.dropped == 1)
        #expect(inbox.drain().count == Inbox.limit + 1)
    }

    @Test func `what is put after a drain rings the bell`() async {
        let inbox = Inbox()
        var arrivals = inbox.arrivals.makeAsyncIterator()
        inbox.post(wake)
        inbox.post(wake)
        #expect(await arrivals.next() != nil)
        #expect(inbox.drain().count == 2)
        inbox.post(wake)
        #expect(await arrivals.next() != nil)
        #expect(inbox.drain().count == 1)
    }

    @Test func `a closed inbox takes nothing and answers nobody`() async {
        let inbox = Inbox()
        inbox.close()
        inbox.post(wake)
        #expect(inbox.drain().isEmpty)
        #expect(await inbox.ask { _ in 1 } == nil)
        var arrivals = inbox.arrivals.makeAsyncIterator()
        #expect(await arrivals.next() == nil)
    }
}
