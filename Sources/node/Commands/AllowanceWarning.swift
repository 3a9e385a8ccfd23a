import Operations
import Primitives

/// The advice of `node status` and `node allowance`, if the allowance does not last until the end of its period.
struct AllowanceWarning {
    let share: ByteCount
    let remaining: ByteCount
    let periodEnds: WallTime
    let outlook: AllowanceOutlook
    /// The `--data` option that is added to suggested commands, from `DataOption.option()`.
    var option = ""
    /// The daily limit, if there is one.
    var today: DailyLimitView?

    /// The advice; nil as long as the allowance is sufficient.
    var sentence: String? {
        let end = HumanReadable.time(periodEnds)
        if let silence { return silence }
        if let today, today.isBinding, isUsedUp || outlook.unaffordable > 0 {
            let left = isUsedUp ? "Today's limit of \(today.limit) is used up" : "Only \(remaining) is left for today"
            return "\(left) until \(HumanReadable.time(today.ends)): \(consequence); to offer more, raise the daily "
                + "limit with `\(program) allowance\(option) --daily …`."
        }
        if isUsedUp {
            return "This \(period)'s share is used up until \(end): \(consequence); \(remedy)."
        }
        if outlook.unaffordable > 0 {
            let files = HumanReadable.count(outlook.unaffordable, "file here is", "files here are")
            return "Only \(remaining) is left for readers until \(end), and \(files) larger: \(consequence); \(remedy)."
        }
        guard let moment = outlook.usedUpAt else { return nil }
        return "At this rate, this \(period)'s share will be used up around \(HumanReadable.time(moment)). From then "
            + "until \(end), \(consequence); \(remedy)."
    }

    /// Advice for a node that has too little allowance even for redirects, for example because the operator set a limit
    /// below the number of bytes already sent.
    private var silence: String? {
        let least = outlook.leastToAnswer.map(Self.roundedUp)
        let leastToday = today?.leastToAnswer.map(Self.roundedUp)
        var (options, ends) = ([String](), periodEnds)
        if let least {
            // The share cannot be larger than the allowance, so the allowance may have to be raised too.
            if least > outlook.allowance { options.append("--set \(Self.typed(least))/\(period)") }
            options.append("--share \(Self.typed(least))")
        }
        if let today, let leastToday {
            options.append("--daily \(Self.typed(leastToday))")
            if least == nil { ends = today.ends }
        }
        guard !options.isEmpty else { return nil }
        let what = least == nil ? "Today's limit" : "This \(period)'s share"
        return "\(what) is used up until \(HumanReadable.time(ends)), even for redirects and errors: until then, this "
            + "node does not answer readers at all. To send them to other nodes, use `\(program) allowance\(option) "
            + "\(options.joined(separator: " "))` or a higher limit."
    }

    /// Rounds a suggested limit up to two significant digits. This leaves a margin for the bytes that the node sends
    /// until the operator sets the limit.
    private static func roundedUp(_ size: ByteCount) -> ByteCount {
        var step: Int64 = 1
        while size.bytes / step >= 100 { step *= 10 }
        return ByteCount((size.bytes + step - 1) / step * step)
    }

    /// The size as a command-line argument: `"830MB"`.
    private static func typed(_ size: ByteCount) -> String {
        let units: [(Int64, String)] = [
            (1_000_000_000_000, "TB"), (1_000_000_000, "GB"), (1_000_000, "MB"), (1000, "kB"),
        ]
        guard let (unit, name) = units.first(where: { size.bytes >= $0.0 }) else { return "\(size.bytes)" }
        let (whole, tenths) = (size.bytes / unit, size.bytes % unit / (unit / 10))
        return "\(whole)\(tenths == 0 ? "" : ".\(tenths)")\(name)"
    }

    /// Whether this node can no longer serve any of its files.
    private var isUsedUp: Bool {
        remaining == .zero || (outlook.files > 0 && outlook.unaffordable == outlook.files)
    }

    private var period: String {
        HumanReadable.period(seconds: Int((periodEnds - outlook.periodStarts).wholeMilliseconds / 1000))
    }

    private var consequence: String {
        "readers are sent to other nodes that have the file, or told to come back later if there is none"
    }

    private var remedy: String {
        share < outlook.allowance
            ? "to offer more, raise the share (now \(share) of the \(outlook.allowance) allowed) with `\(program) "
                + "allowance\(option) --share …`"
            : "to offer more, raise the allowance and the share (now both \(share)) with `\(program) allowance\(option) --set … "
                + "--share …`, if your provider lets you"
    }
}
