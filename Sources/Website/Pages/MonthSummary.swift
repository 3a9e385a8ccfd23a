import Drawing
import Operations
import Primitives

/// Answers a publisher's first two questions: whether the network helps, and whether the allowance lasts.
struct MonthSummary {
    /// For each of `AllowanceParts.named`.
    private static let colours = ["blue", "ink", "pale", "grey", "faint", "open"]

    let allowance: AllowanceView
    let savings: SavingsView
    let hasMembers: Bool
    let isForOwner: Bool

    var markup: Markup {
        let invitation: Markup = isForOwner ? #" <a href="/-/network">Invite one.</a>"# : ""
        let saved = savings.sentence(period: allowance.outlook?.period, size: \.shown)?.replacing(" %", with: "\u{A0}%")
        let help: Markup =
            hasMembers || savings.downloadsByOthers > 0
            ? "\(saved ?? "No downloads yet. Other nodes are ready to help.")"
            : "No other node helps with your downloads.\(markup: invitation)"
        let remedy: Markup =
            isForOwner
            ? #" <a href="/-/settings">Raise the limits</a>, or <a href="/-/network">invite more nodes</a>."#
            : " The node’s owner can raise the limits."
        let consequence =
            hasMembers
            ? "Readers whom this node cannot serve go to other nodes, if these have the file."
            : "Readers whom this node cannot serve have to come back later."
        let verdict = allowance.verdict
        return """
            <div class="month"><p class="saved">\(markup: help)</p>
            <p class="\(verdict.isGood ? "lasts" : "short")"><b>\(verdict.sentence)</b>\
            \(if: !verdict.isGood, " \(consequence)\(markup: remedy)")</p>\(markup: isForOwner ? bar : nil)</div>
            """
    }

    /// Rounds to what three digits can show, so that the shown parts add up too.
    private static func rounded(_ parts: [(size: ByteCount, meaning: String)]) -> [(size: ByteCount, meaning: String)] {
        var (step, sum, shown) = (Int64(1), ByteCount.zero, ByteCount.zero)
        while parts.contains(where: { $0.size.bytes / step >= 1000 }) { step *= 10 }
        return parts.map { size, meaning in
            sum += size
            let rounded = (sum + ByteCount(step / 2)) / step * step - shown
            shown += rounded
            return (rounded > .zero ? rounded : size, meaning)
        }
    }

    private var bar: Markup? {
        guard let named = allowance.outlook?.parts?.named else { return nil }
        let parts = zip(Self.rounded(named), Self.colours).filter { part, _ in part.size > .zero }
        let whole = parts.reduce(ByteCount.zero) { $0 + $1.0.size }
        var start = 0.0
        let boxes: [Markup] = parts.map { part, colour in
            let width = 100 * part.size.fraction(of: whole)
            defer { start += width }
            let (x, length) = (NumberFormat.fixed(start, 1), NumberFormat.fixed(width, 1))
            return #"<rect class="bar \#(colour)" x="\#(x)%" width="\#(length)%" height="100%"/>"#
        }
        return """
            <small>The allowance of \(allowance.allowance.shown)</small>\
            <svg class="parts" aria-hidden="true">\(each: boxes)</svg>\
            \(markup: .key(parts.map { (.swatch($1), "\($0.size.shown) \($0.meaning)") }))
            """
    }
}

extension AllowanceView {
    /// Whether the share lasts, in a sentence.
    var verdict: (isGood: Bool, sentence: String) {
        let offset = Duration.seconds(outlook?.utcOffsetSeconds ?? 0)
        let end = (periodEnds + offset).shownDate
        if outlook?.isUsedUp(with: remaining) == true {
            if today?.isBinding == true { return (false, "Today’s limit is used up.") }
            guard let cause = outlook?.limitedBy else { return (false, "The share is used up until \(end).") }
            return (false, "Too little is left for readers at present, because \(cause.phrase).")
        }
        if let time = outlook?.usedUpAt {
            let soon = time - now < .seconds(600) ? "within minutes" : "in about \(HumanReadable.span(time - now))"
            let when = time - now < .seconds(86_400) ? soon : "on \((time + offset).shownDate)"
            return (false, "At this pace, the share is used up \(when).")
        }
        if isUnlimited { return (true, "The allowance is unlimited.") }
        guard outlook?.isTooEarly == false else {
            return (true, "So far, the share is enough. It is renewed on \(end).")
        }
        return (true, "At this pace, the share lasts until it is renewed on \(end).")
    }
}
