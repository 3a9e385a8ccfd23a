import Allowance
import NodeSettings
import Operations
import Primitives
import Workers

/// What the operator is told about the count of the machine.
extension Bill {
    /// Nil if all is well.
    func advice(_ settings: Settings, _ terms: BillingTerms, at now: WallTime) -> String? {
        guard settings.interface != nil else { return nil }
        if let doubt { return doubt.sentence(isMetering: !cards.isEmpty) }
        guard expectedExcess(terms, at: now) > .zero else { return nil }
        return "At their present pace, this machine's other programs will use more than is left of the allowance. The "
            + "node lends nothing more, but still sends your own files; to stop that too, lower its share with "
            + "`\(program) allowance --share …`."
    }
}

extension Bill.Doubt {
    /// - Parameter isMetering: whether some card is counted all the same.
    func sentence(isMetering: Bool) -> String {
        let command = "`\(program) allowance"
        let consequence = isMetering ? "so the count may be too low" : "so only Potluck's own traffic counts"
        switch self {
        case .noCard:
            return "No network interface of this machine leads outside, \(consequence); \(Self.choices)."
        case .missing(let names):
            let subject = names.count == 1 ? "The interface" : "The interfaces"
            return "\(subject) \(names.map { "“\($0)”" }.inSentence) cannot be read, \(consequence); \(Self.choices)."
        case .elsewhere(let card):
            return "This node's traffic leaves through “\(card.excerpt)”, which is not counted; if your provider bills "
                + "it, use \(command) --interface auto`."
        case .gaps(let time):
            return "The machine's traffic of \(HumanReadable.span(time)) is missing from the count, because its "
                + "counters started again while this node was not running; enter your provider's figure with "
                + "\(command) --provider-shows …`."
        }
    }

    private static var choices: String {
        let cards = NetworkInterfaces().read(at: SystemClock.wallTime)?.cards.filter { $0.kind != .loopback } ?? []
        let names = cards.prefix(5).map(\.name) + ["none"]
        return "use `\(program) allowance --interface …` with \(names.joined(separator: " or "))"
    }
}
