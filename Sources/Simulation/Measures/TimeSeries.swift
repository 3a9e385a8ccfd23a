internal import Primitives

/// A time series of a simulation's state, with a limited number of samples. If there are too many samples, they are
/// merged in pairs, and the interval between samples doubles.
struct TimeSeries: Sendable {
    struct Sample: Sendable {
        var at: Duration
        /// `agreement` is the fraction of running nodes whose member table is completely correct. `entries` is the
        /// fraction of correct entries in the tables of all running nodes. Both are from 0 to 1.
        var agreement: Double
        var entries: Double
        /// The quantiles and the maximum, over all nodes, of the fraction of its share that a node has spent in its
        /// current period.
        var spent: Spent
        /// The spent fraction of each of the first `followed` nodes; nil for a node that was down.
        var each: [Float?]
    }

    struct Spent: Sendable {
        var p10 = 0.0
        var p50 = 0.0
        var p90 = 0.0
        var max = 0.0

        init(_ values: [Double?]) {
            let sorted = values.compactMap(\.self).sorted()
            guard let last = sorted.last else { return }
            func quantile(_ part: Double) -> Double {
                sorted[min(sorted.count - 1, Int(part * Double(sorted.count)))]
            }
            (p10, p50, p90, max) = (quantile(0.1), quantile(0.5), quantile(0.9), last)
        }
    }

    private(set) var samples: [Sample] = []
    private(set) var due = Instant.zero
    private var interval = Duration.seconds(30)

    /// The number of nodes whose spending is recorded individually.
    static let followed = 64
    private static let limit = 960

    mutating func add(agreement: Double, entries: Double, spent: [Double?], at now: Instant) {
        samples.append(
            Sample(
                at: now - .zero, agreement: agreement, entries: entries, spent: Spent(spent),
                each: spent.prefix(Self.followed).map { $0.map { Float($0) } }))
        due = now + interval
        if samples.count >= Self.limit { thin() }
    }

    /// Merges samples in pairs. Keeps the later sample of each pair, but with the pair's lowest `agreement` and
    /// `entries`, and its highest `spent.max`.
    private mutating func thin() {
        samples = stride(from: 1, to: samples.count, by: 2).map { index in
            var sample = samples[index]
            sample.agreement = min(sample.agreement, samples[index - 1].agreement)
            sample.entries = min(sample.entries, samples[index - 1].entries)
            sample.spent.max = max(sample.spent.max, samples[index - 1].spent.max)
            return sample
        }
        interval = interval * 2
    }
}
