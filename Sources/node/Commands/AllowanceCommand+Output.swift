import Allowance
import Operations
import Primitives

extension AllowanceCommand {
    /// Returns `advice` if there is any. Otherwise says how much of the allowance is left for readers.
    static func summary(_ view: AllowanceView, option: String = "") -> String {
        let end = view.today.flatMap { $0.isBinding ? $0.ends : nil } ?? view.periodEnds
        if view.isUnlimited, view.today == nil { return "The allowance is unlimited." }
        return view.advice(option: option)
            ?? "\(view.remaining) is left for readers until \(HumanReadable.time(end))."
    }

    static func sheet(_ view: AllowanceView) -> FactSheet {
        var sheet = FactSheet()
        if view.allowance >= BillingTerms.unlimited {
            sheet.append("Share", view.isUnlimited ? "unlimited" : "\(view.share) of an unlimited allowance")
            sheet.append("Spent", "\(view.spent)")
        } else {
            sheet.append(
                "Share",
                "\(view.share) of \(view.allowance) allowed (\(HumanReadable.percent(view.share, of: view.allowance)))"
            )
            sheet.append("Spent", "\(view.spent) (\(HumanReadable.percent(view.spent, of: view.share)))")
        }
        sheet.append("Reserved", "\(view.reserved) for responses under way")
        sheet.append(
            "Left",
            Self.left(
                view.remaining, of: view.share, used: view.spent + view.reserved, today: view.today,
                parts: view.outlook?.parts))
        if let kept = view.kept, let lendable = view.lendable, !view.isUnlimited {
            sheet.append("Kept", "\(kept) for readers of the files posted here; \(lendable) can be lent")
        }
        lending(view.outlook, in: &sheet)
        bill(view, in: &sheet)
        if let forecast = view.reassurance { sheet.append("Forecast", forecast) }
        limits(view.today, view.rateBitsPerSecond, in: &sheet)
        sheet.append(
            "Period",
            "\(HumanReadable.time(view.periodStarts)) to \(HumanReadable.time(view.periodEnds)), "
                + "\(HumanReadable.span(view.periodEnds - view.now)) to go")
        return sheet
    }

    private static func bill(_ view: AllowanceView, in sheet: inout FactSheet) {
        if let counts = view.counts, counts != "out" {
            sheet.append("Counts", counts == "max" ? "the larger direction" : "both directions")
        }
        guard let parts = view.outlook?.parts else { return }
        if view.interface != nil || parts.usedByOthers > .zero {
            let source = view.interface.map { "on \($0)" } ?? "earlier"
            let more = view.outlook?.notLent.map { "; \($0) more is not lent, since they will probably need it" }
            sheet.append(
                "Machine",
                "\(parts.usedByOthers) used by other programs \(source), \(parts.forOthers) left for them\(more ?? "")")
        }
        if view.outlook?.isEstimate == true {
            sheet.append("Estimate", "a part of that is guessed; --provider-shows enters your provider's figure")
        } else if let moment = view.outlook?.providerShowedAt {
            sheet.append("Provider", "its figure was entered on \(HumanReadable.time(moment))")
        }
        if view.accrues == true { sheet.append("Granted", "hour by hour; \(parts.notGranted) more can be used later") }
    }

    /// Adds a line while lending is paused.
    static func lending(_ outlook: AllowanceOutlook?, in sheet: inout FactSheet) {
        guard let end = outlook?.lendsAgainAt else { return }
        let until = end == .latest ? "" : " until \(HumanReadable.time(end))"
        sheet.append("Lending", "off\(until); `\(program) allowance --lend on` ends the pause")
    }

    /// Adds the daily limit and the speed limit, if there are any.
    static func limits(_ today: DailyLimitView?, _ rateBitsPerSecond: Int64?, in sheet: inout FactSheet) {
        if let today {
            sheet.append(
                "Today",
                "\(today.used) of \(today.limit) used (\(HumanReadable.percent(today.used, of: today.limit))), until "
                    + HumanReadable.time(today.ends))
        }
        if let rateBitsPerSecond {
            sheet.append("Speed", "at most \(BitRate(bitsPerSecond: rateBitsPerSecond)), all downloads together")
        }
    }

    /// How much is left for readers, and how much for other nodes. A part of the share is kept for other nodes, so
    /// readers do not get all that is left.
    static func left(
        _ remaining: ByteCount, of share: ByteCount, used: ByteCount, today: DailyLimitView? = nil,
        parts: AllowanceParts? = nil
    ) -> String {
        guard share < BillingTerms.unlimited || today != nil else { return "unlimited" }
        var others = parts?.forNodes ?? max(.zero, share - used - remaining)
        var readers = "readers"
        if let today, today.isBinding {
            others = min(others, max(.zero, today.limit - today.used - remaining))
            readers += " today"
        }
        return "\(remaining) for \(readers), \(others) for copies and messages to other nodes"
    }

    static func table(_ view: AllowanceView) -> Table {
        Table(
            [
                "TRAFFIC", .right("SPENT"), .right("RESERVED"), .right("LEASED"), .right("GUARANTEED"),
                .right("AT MOST"),
            ],
            rows: view.classes.map { traffic in
                let sizes = [traffic.spent, traffic.reserved, traffic.leased, traffic.guaranteed, traffic.ceiling]
                return [traffic.name] + sizes.enumerated().map { view.isUnlimited && $0 > 2 ? "unlimited" : "\($1)" }
            })
    }
}

extension ExchangeView {
    private static let barWidth = 30

    var table: Table {
        let own: [Table.Column] = by == .member ? [] : [.right("OWN READERS")]
        return Table(
            [.flexible(by.rawValue.uppercased())] + own + [.right("GIVEN"), .right("RECEIVED")],
            rows: rows.map { [$0.name] + (by == .member ? [] : ["\($0.own)"]) + ["\($0.given)", "\($0.received)"] })
    }

    /// A bar for each day: what this node has spent, and what other nodes have saved it.
    var chart: Table {
        let most = rows.map { ($0.spent ?? .zero) + $0.received }.max() ?? .zero
        func bar(_ size: ByteCount, _ sign: String) -> String {
            String(repeating: sign, count: Int((size.fraction(of: most) * Double(Self.barWidth)).rounded()))
        }
        return Table(
            ["DAY (UTC)", .right("SPENT █"), .right("SAVED ░"), ""],
            rows: rows.map {
                [
                    $0.name, "\($0.spent ?? .zero)", "\($0.received)",
                    bar($0.spent ?? .zero, "█") + bar($0.received, "░"),
                ]
            })
    }
}
