import Operations
import Primitives

/// The progress of work with a known size, shown as one line.
struct Progress: Equatable, Sendable {
    var label: String
    var done: ByteCount
    var total: ByteCount
    var unit = Unit.bytes
    /// Bytes a second over the last few seconds. Nil until the measurements cover half a second.
    var rate: Double?

    /// Chooses which figures are shown next to the percentage.
    enum Unit: Equatable, Sendable {
        /// The bytes done and in total, the rate, and the time left.
        case bytes
        /// The bytes done, of an unknown total. There is no bar.
        case stream
        /// A count of items, with the word for them, such as "worlds". One item takes `each` steps, so the line divides
        /// `done` and `total` by `each`. For example, a simulated world that runs twice takes two steps.
        case items(String, each: Int64 = 1)
        /// How many copies are complete, and how many there will be. The percentage also counts the bytes of incomplete
        /// copies.
        case complete(Int, of: Int)
        /// Virtual days. `done` and `total` are in virtual milliseconds.
        case days
    }

    /// The largest and the smallest width of the bar, in columns. If there is less room, the line has no bar.
    private static let widestBar = 30
    private static let narrowestBar = 8

    /// From 0 to 1. If the total is zero, everything is done.
    var fraction: Double { total.bytes <= 0 ? 1 : min(1, max(0, done.fraction(of: total))) }

    /// The line for a terminal. It is at most `width` columns wide.
    func line(width: Int, isUnicode: Bool) -> String {
        let figures = figures
        let room = width - DisplayWidth.of(figures) - 4
        let barWidth = min(Self.widestBar, room / 2)
        guard barWidth >= Self.narrowestBar, unit != .stream else {
            let short = DisplayWidth.clip(label, to: max(0, room + 2))
            return DisplayWidth.clip(short.isEmpty ? figures : "\(short)  \(figures)", to: width)
        }
        let name = DisplayWidth.clip(label, to: room - barWidth)
        let bar = isUnicode ? Self.blocks(fraction, width: barWidth) : Self.hashes(fraction, width: barWidth)
        return "\(name)  \(bar)  \(figures)"
    }

    /// The line for a log or a pipe, without a bar.
    var plainLine: String { "\(label): \(figures)" }

    private var figures: String {
        switch unit {
        case .bytes: "\(percent)  \(done) of \(total)\(pace { "\(ByteCount(Int64($0)))" })"
        case .stream: "\(done)"
        case .items(let name, let each): "\(percent)  \(done.bytes / each) of \(total.bytes / each) \(name)"
        case .complete(let count, let all): "\(percent)  \(count) of \(HumanReadable.count(all, "copy", "copies"))"
        case .days:
            "\(percent)  \(Self.days(done)) of \(Self.days(total)) days\(pace { "\(HumanReadable.decimal($0 / 86_400_000)) days" })"
        }
    }

    private static func days(_ milliseconds: ByteCount) -> String {
        HumanReadable.decimal(Double(milliseconds.bytes) / 86_400_000)
    }

    /// The rate and the time left, if they are known.
    private func pace(_ amount: (Double) -> String) -> String {
        guard let rate, rate >= 1 else { return "" }
        return "  \(amount(rate))/s\(timeLeft(rate))"
    }

    private func timeLeft(_ rate: Double) -> String {
        let left = Double((total - done).bytes) / rate
        return done < total && left < 360_000 ? "  \(HumanReadable.clock(seconds: Int(left.rounded(.up)))) left" : ""
    }

    /// Rounded down, so that 100 % appears only when everything is done.
    private var percent: String {
        let text = "\(Int(fraction * 100)) %"
        return String(repeating: " ", count: max(0, 5 - text.count)) + text
    }

    private static func blocks(_ fraction: Double, width: Int) -> String {
        let eighths = Int(fraction * Double(width * 8))
        let parts: [Character] = ["▏", "▎", "▍", "▌", "▋", "▊", "▉"]
        var bar = String(repeating: "█", count: eighths / 8)
        if eighths % 8 > 0 { bar.append(parts[eighths % 8 - 1]) }
        return bar + String(repeating: "░", count: width - bar.count)
    }

    private static func hashes(_ fraction: Double, width: Int) -> String {
        let inner = width - 2
        let filled = Int(fraction * Double(inner))
        return "[" + String(repeating: "#", count: filled) + String(repeating: "-", count: inner - filled) + "]"
    }
}

/// Measures the rate in bytes a second over the last few seconds.
struct RateMeter: Sendable {
    private var samples: [(at: Instant, done: ByteCount)] = []

    /// The time over which the rate is measured: long enough for a steady figure, short enough to show a stall.
    private static let window = Duration.seconds(5)
    /// If several samples arrive within this time, only the first and the last are kept.
    private static let spacing = Duration.milliseconds(100)

    mutating func record(_ done: ByteCount, at now: Instant) {
        if samples.count >= 2, let last = samples.last, now - samples[samples.count - 2].at < Self.spacing {
            samples[samples.count - 1] = (max(now, last.at), done)
        } else {
            samples.append((now, done))
        }
        samples.removeAll { now - $0.at > Self.window }
    }

    /// In bytes a second. Nil until the measurements cover half a second.
    var rate: Double? {
        guard let first = samples.first, let last = samples.last else { return nil }
        let nanoseconds = (last.at - first.at).wholeNanoseconds
        guard nanoseconds >= 500_000_000 else { return nil }
        return Double((last.done - first.done).bytes) / (Double(nanoseconds) / 1e9)
    }
}
