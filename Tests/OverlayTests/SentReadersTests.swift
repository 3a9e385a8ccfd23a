import Primitives
import Routing
import Testing

@testable import Overlay

@Suite("The readers that are sent to a holder") struct SentReadersTests {
    private var readers = SentReaders()
    private var counts = ReaderCounts()
    private var now = Instant.zero

    private mutating func note(_ events: [ReaderNews.Event]) {
        readers.take(events.reduce(into: ReaderNews(of: ShortID(1))) { $0.note($1) }, at: now)
    }

    /// Sends four readers, and returns the number of trials that follow.
    @discardableResult
    private mutating func send(
        _ fate: ReaderCounts?, trials outcome: SampleTiming.Outcome = .arrived, isSending: Bool = false
    ) -> Int {
        note([.sent, .sent, .sent, .sent])
        if let fate {
            counts += fate
            readers.take(counts)
        }
        var (need, trials) = (SentReaders.Need?.none, 0)
        while let due = readers.reviewAt { (now, need) = (due, readers.review(isSending: isSending, at: due)) }
        while case .trial = need {
            now = now + SampleRequest.stallLimit
            (need, trials) = (readers.take(outcome, at: now), trials + 1)
        }
        return trials
    }

    @Test mutating func `cause no trial while they finish or are still downloading`() {
        #expect(send(ReaderCounts(arrived: 4, finished: 3)) + send(ReaderCounts(arrived: 4), isSending: true) == 0)
        #expect(readers.standing == .complete && readers.counts == ReaderCounts(arrived: 8, finished: 3))
    }

    @Test(arguments: [ReaderCounts(), ReaderCounts(arrived: 4, broken: 4)])
    mutating func `cannot condemn it by ignoring redirects or cancelling`(fate: ReaderCounts) {
        for _ in 0..<100 {
            send(fate)
            note([.cameBack])
            #expect(readers.standing == .suspected)
        }
    }

    @Test(arguments: [nil, ReaderCounts(arrived: 4)])
    mutating func `leave it within a minute if downloads fail there, and return when they work`(fate: ReaderCounts?) {
        #expect(send(fate, trials: .broken) == 2)
        #expect(readers.standing == .failing && now < .zero + .seconds(30))
        #expect(readers.retry(canSample: true, at: now + .seconds(29)) == nil)
        #expect(readers.retry(canSample: true, at: now + .seconds(30)) == .trial(isFirst: false))
        _ = readers.take(.arrived, at: now + .seconds(31))
        #expect(readers.standing <= .sound)
    }

    @Test(
        arguments: [(ReaderCounts(), true), (ReaderCounts(arrived: 1, finished: 1), false), (nil, false)]
            as [(ReaderCounts?, Bool)])
    mutating func `prove a fault that members do not see only if it reports that none finish`(
        fate: ReaderCounts?, isFailing: Bool
    ) {
        send(fate)
        note([.witnessed(network: 1), .witnessed(network: 1), .witnessed(network: 2)])
        #expect(readers.standing != .failing)
        note([.witnessed(network: 3)])
        #expect((readers.standing == .failing) == isFailing)
    }

    @Test mutating func `are counted across the holder's restart`() {
        send(ReaderCounts(arrived: 4, finished: 4))
        counts = ReaderCounts()
        send(ReaderCounts(arrived: 3, finished: 2))
        #expect(readers.counts == ReaderCounts(arrived: 7, finished: 6))
    }
}
