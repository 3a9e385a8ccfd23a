import Allowance
import Primitives
import Testing

@testable import Console
@testable import Operations

struct MetricsTests {
    private func classes(_ serving: Int64, _ overlay: Int64) -> [TrafficClassView] {
        [("serving", serving), ("overlay", overlay)].map {
            TrafficClassView(
                name: $0, spent: ByteCount($1), reserved: .zero, leased: .zero, guaranteed: .zero, ceiling: .zero)
        }
    }

    @Test func `are written with labels that Prometheus reads`() {
        var text = PrometheusText()
        text.add("sent_total", "Sent.", by: "to", [("a \"b\"\\\n", 1), ("c", 2)])
        text.add("left", "Left.", 3)
        text.add("none", "Nothing.", [])
        #expect(
            text.text == """
                # HELP potluck_sent_total Sent.
                # TYPE potluck_sent_total counter
                potluck_sent_total{to="a \\"b\\"\\\\\\n"} 1
                potluck_sent_total{to="c"} 2
                # HELP potluck_left Left.
                # TYPE potluck_left gauge
                potluck_left 3

                """)
    }

    @Test func `count what was sent since the start, also over the end of a period, and never fall`() {
        let counter = SentByteCounter(after: Sample.usage)
        let (first, start, second): (Int64, Int64, Int64) = (0, 500, 1_000)
        let before = Sample.usage.spent.serving.bytes
        func totals(_ serving: Int64, _ period: Int64) -> [Int64] {
            counter.count(
                classes(serving, 7), since: WallTime(milliseconds: period), startedAt: WallTime(milliseconds: start)
            ).map(\.1)
        }
        #expect(totals(before + 100, first) == [100, 7])
        // Some bytes that were paid in advance are given back.
        #expect(totals(before + 90, first) == [100, 7])
        #expect(totals(before + 110, first) == [110, 7])
        #expect(totals(5, second) == [115, 14])
    }
}
