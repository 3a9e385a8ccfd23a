public import Primitives

/// Formats numbers for people and programs, with the same result on every machine.
public enum NumberFormat {
    /// A number with exactly this many decimals, rounded half away from zero: `"1.250"`. Infinite and invalid numbers
    /// become 0.
    public static func fixed(_ number: Double, _ decimals: Int) -> String {
        guard number.isFinite, number.magnitude < 1e15 else { return "0" }
        let scale = (0..<decimals).reduce(1.0) { scale, _ in scale * 10 }
        let scaled = Int64((number.magnitude * scale).rounded())
        let unit = Int64(scale)
        let sign = number < 0 && scaled > 0 ? "-" : ""
        guard decimals > 0 else { return "\(sign)\(scaled)" }
        return "\(sign)\(scaled / unit).\(String(unit + scaled % unit).dropFirst())"
    }

    /// A number with at most this many decimals, without trailing zeros: `"1.25"`, `"3"`.
    public static func short(_ number: Double, _ decimals: Int) -> String {
        withoutTrailingZeros(fixed(number, decimals))
    }

    private static func withoutTrailingZeros(_ number: some StringProtocol) -> String {
        var number = String(number)
        guard number.contains(".") else { return number }
        while number.last == "0" { number.removeLast() }
        if number.last == "." { number.removeLast() }
        return number
    }

    /// A whole number with thin spaces between thousands: `"12 345"`.
    public static func count(_ number: Int) -> String {
        let digits = String(number.magnitude)
        var text = ""
        for (place, digit) in digits.enumerated() {
            if place > 0, (digits.count - place) % 3 == 0 { text += "\u{202F}" }
            text.append(digit)
        }
        return number < 0 ? "−" + text : text
    }

    public static func count(_ number: Int, _ one: String, _ many: String) -> String {
        "\(count(number)) \(number == 1 ? one : many)"
    }

    /// A fraction as a percentage, with up to three significant digits: `"98.7 %"`, `"0.052 %"`.
    public static func percent(_ part: Double) -> String {
        let percent = part * 100
        switch percent.magnitude {
        case 100...: return "\(fixed(percent, 0)) %"
        case 99.95...: return percent == 100 ? "100 %" : "99.9 %"
        case 10...: return "\(fixed(percent, 1)) %"
        case 1...: return "\(short(percent, 2)) %"
        case 0: return "0 %"
        default: return "\(short(percent, 3)) %"
        }
    }

    /// A duration in a suitable unit: `"850 µs"`, `"12.5 ms"`, `"3.2 s"`, `"4 min 10 s"`, `"2 h 5 min"`, `"30 d"`.
    public static func duration(_ duration: Duration) -> String {
        let nanoseconds = Double(duration.wholeNanoseconds)
        let seconds = Int((nanoseconds / 1e9).rounded())
        switch nanoseconds.magnitude {
        case 0: return "0 s"
        case ..<999_500: return "\(significant(nanoseconds / 1e3)) µs"
        case ..<999_500_000: return "\(significant(nanoseconds / 1e6)) ms"
        case ..<120_000_000_000: return "\(significant(nanoseconds / 1e9)) s"
        case ..<7_200_000_000_000: return parts(seconds / 60, "min", seconds % 60, "s")
        case ..<172_800_000_000_000: return parts(seconds / 3600, "h", seconds % 3600 / 60, "min")
        default: return parts(seconds / 86_400, "d", seconds % 86_400 / 3600, "h")
        }
    }

    /// A duration in words: `"30 days"`, `"a day"`, `"2 hours and 5 minutes"`.
    public static func span(_ duration: Duration) -> String {
        let seconds = Int((Double(duration.wholeNanoseconds) / 1e9).rounded())
        let units = [(86_400, "a day", "days"), (3600, "an hour", "hours"), (60, "a minute", "minutes")]
        var rest = seconds
        var words: [String] = []
        for (length, one, many) in units where rest >= length && words.count < 2 {
            words.append(rest / length == 1 ? one : "\(rest / length) \(many)")
            rest %= length
        }
        return words.isEmpty ? "\(seconds) seconds" : words.joined(separator: " and ")
    }

    /// A size without trailing zeros: `"21 MB"`, `"1.5 GB"`.
    public static func size(_ size: ByteCount) -> String {
        let parts = "\(size)".split(separator: " ")
        return "\(withoutTrailingZeros(parts[0])) \(parts[1])"
    }

    private static func parts(_ large: Int, _ unit: String, _ small: Int, _ smaller: String) -> String {
        small == 0 ? "\(large) \(unit)" : "\(large) \(unit) \(small) \(smaller)"
    }

    /// Formats a number below a thousand with up to three significant digits.
    public static func significant(_ number: Double) -> String {
        switch number.magnitude {
        case 99.95...: fixed(number, 0)
        case 9.995...: short(number, 1)
        default: short(number, 2)
        }
    }
}
