public import Primitives

/// One axis of a plot: it maps values to positions, and has the ticks.
public struct PlotAxis {
    public struct Tick {
        public let value: Double
        public let label: String

        public init(value: Double, label: String) {
            self.value = value
            self.label = label
        }
    }

    public var range: ClosedRange<Double>
    public var isLogarithmic: Bool
    public var ticks: [Tick]

    public init(range: ClosedRange<Double>, isLogarithmic: Bool = false, ticks: [Tick]) {
        self.range = range
        self.isLogarithmic = isLogarithmic
        self.ticks = ticks
    }

    /// 0 at the lower end of the range, 1 at the upper end. Values outside the range give less than 0 or more than 1.
    public func position(of value: Double) -> Double {
        let (low, high) = (scaled(range.lowerBound), scaled(range.upperBound))
        return high > low ? (scaled(value) - low) / (high - low) : 0
    }

    private func scaled(_ value: Double) -> Double {
        isLogarithmic ? Self.logarithm(max(value, 1e-9)) : value
    }

    /// An approximate logarithm to base 2. A plot only needs a monotonic curve without a visible kink.
    private static func logarithm(_ value: Double) -> Double {
        // The mantissa is between 1 and 2. A power series gives its natural logarithm.
        let mantissa = value.significand
        let ratio = (mantissa - 1) / (mantissa + 1)
        let square = ratio * ratio
        let series = 1 + square * (1 / 3.0 + square * (1 / 5.0 + square * (1 / 7.0 + square / 9)))
        return Double(value.exponent) + 2 * ratio * series * 1.442_695_040_888_963_4
    }

    // MARK: Kinds of axes

    /// Numbers from 0, in steps of 1, 2 or 5 times a power of ten.
    public static func numbers(upTo largest: Double, label: (Double) -> String) -> PlotAxis {
        let step = niceStep(largest > 0 ? largest : 1)
        let count = max(1, Int((largest / step).rounded(.up)))
        return PlotAxis(
            range: 0...(Double(count) * step),
            ticks: (0...count).map { Tick(value: Double($0) * step, label: label(Double($0) * step)) })
    }

    private static func niceStep(_ largest: Double) -> Double {
        var power = 1.0
        while power * 10 <= largest { power *= 10 }
        while power > largest { power /= 10 }
        for part in [0.2, 0.5, 1, 2] where largest / (power * part) <= 5 { return power * part }
        return power * 2
    }

    /// A time axis from 0 to `length`, in seconds.
    public static func time(_ length: Duration) -> PlotAxis {
        let seconds = max(1, Double(length.wholeNanoseconds) / 1e9)
        let units: [(seconds: Double, name: String, steps: [Double])] = [
            (86_400, "d", [1, 2, 5, 7, 10, 30, 60]), (3600, "h", [1, 2, 3, 6, 12]), (60, "min", [1, 2, 5, 10, 20, 30]),
            (1, "s", [1, 2, 5, 10, 20, 30]),
        ]
        let unit = units.first { seconds >= 3 * $0.seconds } ?? units[3]
        let step =
            unit.steps.first { seconds / ($0 * unit.seconds) <= (unit.name == "min" ? 4.5 : 6.5) }
            ?? unit.steps[unit.steps.count - 1]
        var ticks: [Tick] = []
        var value = 0.0
        while value <= seconds * 1.0001, ticks.count < 20 {
            ticks.append(
                Tick(
                    value: value,
                    label: value == 0 ? "0" : "\(NumberFormat.short(value / unit.seconds, 1)) \(unit.name)"))
            value += step * unit.seconds
        }
        return PlotAxis(range: 0...seconds, ticks: ticks)
    }

    /// Sizes on a logarithmic scale.
    public static func sizes(_ range: ClosedRange<ByteCount>) -> PlotAxis {
        var low = 1.0
        while low * 10 <= Double(max(1, range.lowerBound.bytes)) { low *= 10 }
        var high = low * 10
        while high < Double(range.upperBound.bytes) { high *= 10 }
        var ticks: [Tick] = []
        var value = low
        while value <= high * 1.0001 {
            ticks.append(Tick(value: value, label: NumberFormat.size(ByteCount(Int64(value)))))
            value *= 10
        }
        return PlotAxis(range: low...high, isLogarithmic: true, ticks: ticks)
    }

    public static func percent() -> PlotAxis {
        PlotAxis(range: 0...1, ticks: [0, 0.25, 0.5, 0.75, 1].map { Tick(value: $0, label: "\(Int($0 * 100)) %") })
    }
}
