import Primitives
import Routing
import Testing

@testable import Edge

struct LentLineTests {
    private let crowd = LentRate.Conditions(speed: .measured(.megabits(100)), yielding: 20, isQueueing: false)

    /// The limit in Mbit/s after some tenths of a second under each of the conditions.
    private func limit(after steps: (tenths: Int, LentRate.Conditions)...) -> Int? {
        var (rate, now, limit) = (LentRate(), Instant.zero, BitRate?.none)
        for (tenths, conditions) in steps {
            for _ in 0..<tenths {
                now = now + .milliseconds(100)
                limit = rate.limit(under: conditions, at: now)
            }
        }
        return limit.map { Int((Double($0.bitsPerSecond) / 1e6).rounded()) }
    }

    @Test func `a crowd gives way to a queue within half a second, and gets the line back afterwards`() {
        var queueing = crowd
        queueing.isQueueing = true
        #expect(limit(after: (100, crowd)) ?? 0 >= 100)
        #expect(limit(after: (100, crowd), (5, queueing)) == 25)
        #expect(limit(after: (5, queueing), (20, crowd)) ?? 0 >= 90)
        queueing.hasOwn = true
        #expect(limit(after: (10, queueing)) == 8)
    }

    @Test func `slow readers on a nearly idle line leave the limit up`() {
        var slow = crowd
        (slow.isQueueing, slow.isBinding, slow.used) = (true, false, .megabits(6))
        #expect(limit(after: (50, slow)) ?? 0 >= 90)
    }

    @Test func `queues that end when the node gives way are the readers' own, until somebody takes the line`() {
        var (queueing, drained) = (crowd, crowd)
        (queueing.isQueueing, queueing.used, drained.used) = (true, .megabits(75), .megabits(40))
        var rival = queueing
        rival.used = .megabits(35)
        #expect(limit(after: (4, queueing), (1, drained), (50, queueing)) ?? 0 >= 100)
        #expect(limit(after: (4, queueing), (1, drained), (50, queueing), (12, rival)) == 25)
    }

    @Test func `two connections give way only to the node's own readers`() {
        var few = LentRate.Conditions(speed: crowd.speed, yielding: 2, isQueueing: true)
        #expect(limit(after: (10, few)) == 125)
        few.hasOwn = true
        #expect(limit(after: (10, few)) == 8)
    }

    @Test func `a line that nothing has filled has no limit, and one that cannot be watched a fixed one`() {
        #expect(limit(after: (10, LentRate.Conditions(speed: .unknown, yielding: 20, isQueueing: false))) == nil)
        #expect(limit(after: (10, LentRate.Conditions(speed: crowd.speed, yielding: 20, isQueueing: nil))) == 60)
    }

    @Test(arguments: [([200, 1, 2], false), ([40, 60, 200], true), ([], false)] as [([Int], Bool)])
    func `a queue counts only if it delays most readers`(delays: [Int], isQueueing: Bool) {
        let sockets = delays.map { SendingSocket(id: UInt64($0), delivered: 100_000, delay: .milliseconds($0)) }
        #expect(LineTraffic(sockets, since: [:], after: .milliseconds(100)).isQueueing == isQueueing)
    }

    @Test func `the queues of many slow readers do not hold a fast one back`() {
        let before = (1...6).map {
            SendingSocket(id: $0, delivered: 0, queued: 60_000, unsent: 50_000, delay: .seconds(1))
        }
        var sockets = before + [SendingSocket(id: 0, delivered: 100_000)]
        for index in before.indices { sockets[index].delivered = 10_000 }
        let earlier = Dictionary(uniqueKeysWithValues: before.map { ($0.id, $0) })
        let traffic = LineTraffic(sockets, since: earlier, after: .milliseconds(100))
        #expect(traffic.moving == 7 && !traffic.isQueueing)
    }

    @Test(arguments: ["", ".", "5", "-1.a", "5.a.b", "99999999999.a", "5.fffffffffffffffff", "5.%20"])
    func `a malformed way back is ignored`(text: String) {
        #expect(WayBack(text) == nil)
        #expect(WayBack("700.23") == WayBack(node: ShortID(35), milliseconds: 700))
    }

    @Test func `a reader who takes its time is no load`() {
        let socket = SendingSocket(id: 1, delivered: 100_000, queued: 900_000, receiverLimited: .milliseconds(90))
        let traffic = LineTraffic([socket], since: [:], after: .milliseconds(100))
        #expect(traffic.delivered == 100_000 && traffic.moving == 0 && traffic.waiting == .idle)
    }

    @Test func `traffic to a web server or within the house does not use the line`() {
        let behind = LinePorts(own: 8080, advertised: 443, isPrivate: false)
        #expect(behind.usesLine(from: 443, to: IPAddress("91.0.0.1")))
        #expect(!behind.usesLine(from: 443, to: IPAddress("192.168.1.2")))
        #expect(!behind.usesLine(from: 8080, to: IPAddress("127.0.0.1")))
        #expect(!LinePorts(own: 8080, advertised: 80, isPrivate: true).usesLine(from: 8080, to: IPAddress("127.0.0.1")))
    }
}
