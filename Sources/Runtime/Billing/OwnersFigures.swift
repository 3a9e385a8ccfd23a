import Allowance
import NodeSettings
import Operations
import Primitives

/// The owner's corrections of the bill. They are entered like limits, but hold only for one period.
struct OwnersFigures {
    static let spentKey = "spent"
    static let shownKey = "providerShows"

    /// For `Bill.declared`; the inner nil stands for `auto`.
    private let spent: ByteCount??
    let shown: ByteCount?

    /// Nil if the values have no such figure.
    init?(_ values: [String: String]) throws(AdminError) {
        spent = try values[Self.spentKey].map { text throws(AdminError) in
            SettingValueParser.typed(text).lowercased() == "auto"
                ? nil : try Self.amount(text, of: "--spent", examples: "3.2GB, 0, or auto")
        }
        shown = try values[Self.shownKey].map { text throws(AdminError) in
            try Self.amount(text, of: "--provider-shows", examples: "3.2GB or 0")
        }
        guard spent == nil || shown == nil else {
            throw AdminError(.unusable, "The provider's figure includes what was spent before; enter only one of them.")
        }
        if spent == nil, shown == nil { return nil }
    }

    func enter(into bill: inout Bill, at now: WallTime) {
        if let spent { bill.declared = spent }
        if let shown { bill.show(shown, at: now) }
    }

    static func amount(_ text: String, of flag: String, examples: String) throws(AdminError) -> ByteCount {
        let typed = SettingValueParser.typed(text)
        let ambiguity = ByteCount.ambiguity(of: typed)
        guard ambiguity == nil, let amount = ByteCount(typed), !(1..<1000).contains(amount.bytes) else {
            let complaint = ambiguity ?? "is not an amount with a unit; write for example \(examples)"
            throw AdminError(.unusable, "\(flag): “\(text.excerpt)” \(complaint).")
        }
        guard amount <= BillingTerms.unlimited else {
            throw AdminError(.unusable, "\(flag): “\(text.excerpt)” is more than any server sends; check the unit.")
        }
        return amount
    }
}
