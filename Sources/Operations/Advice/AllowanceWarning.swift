import Allowance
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
    /// What counts as used, if a restore has only estimated it.
    var estimate: ByteCount?

    var problem: Problem? {
        guard isUsedUp || outlook.unaffordable > 0 || silence != nil else {
            return Problem(Problem.runningOut, sentence, end: "At the present pace, the share lasts.", page: .settings)
        }
        // Raising the share is no remedy for what a restore has only assumed.
        let isBoundByShare = today?.isBinding != true && outlook.limitedBy == nil
        let doubt = (isBoundByShare ? estimate : nil).map {
            "Too little is left for readers: \($0) of the share of \(share) count as used. After a restore, that may be "
                + "too high, so enter your provider's figure with `\(program) allowance\(option) --used …`. If it is "
                + "right, `\(program) allowance\(option)` says how to offer more."
        }
        return Problem(
            Problem.usedUp, doubt ?? sentence, end: "This node has allowance for its readers again.", page: .settings)
    }

    var reassurance: String? {
        guard sentence == nil, share < BillingTerms.unlimited else { return nil }
        return outlook.isTooEarly.map {
            $0 ? "too early to say; so far, the share is enough" : "at this pace, the share lasts"
        }
    }

    /// The advice; nil as long as the allowance is sufficient.
    var sentence: String? {
        let end = HumanReadable.time(periodEnds)
        if let silence { return silence }
        if let today, today.isBinding, isUsedUp || outlook.unaffordable > 0 {
            let left = isUsedUp ? "Today's limit of \(today.limit) is used up" : "Only \(remaining) is left for today"
            return "\(left) until \(HumanReadable.time(today.ends)): \(consequence); to offer more, raise the daily "
                + "limit with `\(program) allowance\(option) --daily …`."
        }
        if let cause = outlook.limitedBy, isUsedUp || outlook.unaffordable > 0 {
            let left = remaining == .zero ? "Nothing" : "Only \(remaining)"
            return "\(left) is left for readers at present, because \(cause.phrase): \(consequence); \(remedy)."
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
            + (outlook.kept.map { " The last \($0) are kept for readers of your own files." } ?? "")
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
            + "node does not answer readers at all. To answer them again, use `\(program) allowance\(option) "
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
    private var isUsedUp: Bool { outlook.isUsedUp(with: remaining) }

    private var period: String {
        outlook.period
            ?? HumanReadable.period(seconds: Int((periodEnds - outlook.periodStarts).wholeMilliseconds / 1000))
    }

    private var consequence: String {
        outlook.isSilent == true
            ? "this node does not answer readers at all"
            : "readers are sent to other nodes that have the file, or told to come back later if there is none"
    }

    private var remedy: String {
        let command = "`\(program) allowance\(option)"
        switch outlook.limitedBy {
        case .machine:
            return
                "if your provider shows less, enter that with \(command) --provider-shows …`, and if it grants more, "
                + "raise the allowance with --set"
        case .accrual:
            return "more is granted every hour, or after \(command) --set … --share …` if your provider lets you"
        case .spentBefore:
            return "correct that amount with \(command) --spent …`, or raise the limits with --set and --share"
        case nil: break
        }
        return share < outlook.allowance
            ? "to offer more, raise the share (now \(share) of the \(outlook.allowance) allowed) with `\(program) "
                + "allowance\(option) --share …`"
            : "to offer more, raise the allowance and the share (now both \(share)) with `\(program) allowance\(option) --set … "
                + "--share …`, if your provider lets you"
    }
}

extension Problem {
    /// The keys of the forecast that the share runs out, and of the problem that follows it.
    public static let runningOut = "shareRunningOut"
    public static let usedUp = "shareUsedUp"
}

extension AllowanceView {
    /// Advice if the allowance will not last until its period ends.
    public func advice(option: String = "") -> String? { warning(option)?.sentence }

    /// The forecast if there is no `advice`.
    public var reassurance: String? { warning("")?.reassurance }

    private func warning(_ option: String) -> AllowanceWarning? {
        outlook.map {
            AllowanceWarning(
                share: share, remaining: remaining, periodEnds: periodEnds, outlook: $0, option: option, today: today)
        }
    }
}
