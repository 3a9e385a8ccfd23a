/// The median, the 90 % and 99 % quantiles, and the maximum of some observations.
struct Quantiles<Value: Sendable> {
    var count: Int
    var p50: Value
    var p90: Value
    var p99: Value
    var max: Value

    /// The four values in ascending order.
    var values: [Value] { [p50, p90, p99, max] }
}

extension Quantiles where Value: Comparable {
    /// Calculates exact quantiles; nil if there are no values. The values need not be sorted.
    init?(of values: some Sequence<Value>) {
        let sorted = values.sorted()
        guard let last = sorted.last else { return nil }
        func quantile(_ part: Double) -> Value {
            sorted[Swift.min(sorted.count, Swift.max(1, Int((part * Double(sorted.count)).rounded(.up)))) - 1]
        }
        self.init(count: sorted.count, p50: quantile(0.5), p90: quantile(0.9), p99: quantile(0.99), max: last)
    }
}

extension Distribution {
    /// The quantiles, converted by `make`; nil if there are no observations.
    func quantiles<Value: Sendable>(_ make: (Int64) -> Value) -> Quantiles<Value>? {
        guard count > 0 else { return nil }
        return Quantiles(
            count: count, p50: make(quantile(0.5)), p90: make(quantile(0.9)), p99: make(quantile(0.99)),
            max: make(largest))
    }

    /// The quantiles of observations in nanoseconds; nil if there are none.
    var durations: Quantiles<Duration>? { quantiles { .nanoseconds($0) } }

    /// The mean of observations in nanoseconds; nil if there are none.
    var meanDuration: Duration? { count > 0 ? .nanoseconds(Int64(mean.rounded())) : nil }
}
