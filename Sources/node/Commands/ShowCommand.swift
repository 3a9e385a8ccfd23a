import ArgumentParser
import Operations
import Primitives

struct ShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show one file: its size and digest, its names, holders and trackers, and what members have reported."
    )

    @OptionGroup var file: PostedFileArgument

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let file = try await file.id(at: commonOptions.data.daemon())
        let option = try commonOptions.data.option()
        try await commonOptions.show("\(AdminAPI.Path.files)/\(file)") { (detail: FileDetailView) in
            for line in Self.sheet(detail, option: option).lines { Terminal.print(line) }
            Terminal.print("")
            if let claims = detail.claims {
                Terminal.print(Self.table(claims: claims))
                Terminal.print("")
            }
            Terminal.print(Self.table(detail.holders, outside: detail.outsideCopies ?? []))
            for line in ReportCommand.received(detail, option: option) { Terminal.print(line) }
        }
    }

    static func sheet(_ detail: FileDetailView, option: String = "") -> FactSheet {
        let file = detail.file
        var sheet = FactSheet()
        sheet.append("Name", file.name)
        sheet.append("Link", file.link.isEmpty ? missingLink(file) : file.link)
        for link in file.otherLinks { sheet.append("Also linked as", link.description) }
        for claim in (detail.claims ?? []).filter({ FileLink($0.link)?.account != nil && $0.link != file.link }) {
            sheet.append("Also linked as", claim.link)
        }
        for (name, link) in detail.formats?.named ?? [] { sheet.append(name, link) }
        sheet.append("Type", file.mediaType)
        let pieces = HumanReadable.count(detail.pieceCount, "piece", "pieces")
        sheet.append("Size", "\(file.length) (\(file.length.bytes) bytes, \(pieces))")
        sheet.append("SHA-256", detail.sha256 ?? "not verified here yet")
        sheet.append("Posted", "\(HumanReadable.time(file.postedAt)) at \(ListCommand.publisher(file))")
        if let expires = file.expires { sheet.append("Expires", HumanReadable.time(expires)) }
        if let budget = detail.budget { sheet.append("Budget", budget.summary) }
        sheet.append("Here", ListCommand.here(file))
        sheet.append("Copies", copies(detail, option: option))
        if !detail.trackers.isEmpty {
            sheet.append("Tracked by", detail.trackers.map(\.shown).joined(separator: ", "))
        }
        return sheet
    }

    /// Says why this node does not know the link of a private file.
    private static func missingLink(_ file: FileView) -> String {
        file.isOwn
            ? "lost, because the database was damaged; links that you have given out still work, and for a new one you need the file itself"
            : "private; only \(ListCommand.publisher(file)) knows it"
    }

    /// Says how many copies there are, and when more will be made.
    static func copies(_ detail: FileDetailView, option: String = "") -> String {
        let file = detail.file
        guard detail.isUntold == nil else {
            return detail.claims?.allSatisfy { $0.kind == .source } == true
                ? "none; members learn of a source's small file only when this node cannot afford its readers"
                : "none; this small file is replaced often, so members learn of it only when it has lasted five minutes"
        }
        let returning = MissingCopiesForecast.returning(detail).map { "; \($0)" } ?? ""
        let outside = (detail.outsideCopies ?? []).count { $0.state == .complete }
        let copies =
            (outside > 0 ? "\(outside) at supporters or mirrors; at members, " : "")
            + "\(file.replicas) of \(file.replicasWanted) wanted" + returning
        switch MissingCopiesForecast(detail) {
        case .complete: return "\(copies) besides the publisher's own"
        case .everywhere: return "\(copies); more as members join"
        case .stuck(let members): return "\(copies); \(MissingCopiesForecast.reasons(members, option: option))"
        case .growing:
            return detail.withoutCopy.map { "\(copies); \(MissingCopiesForecast.prospects($0, option: option))" }
                ?? "\(copies) besides the publisher's own"
        }
    }

    static func table(claims: [ClaimView]) -> Table {
        let rows = claims.map { claim in
            let holders = claim.holders.map { "a list of \($0.count)" } ?? "all members"
            return [
                claim.name, claim.shownKind,
                claim.expires.map { HumanReadable.time($0) } ?? "never",
                claim.isDraft == true ? "nobody yet" : holders, claim.budget?.description ?? "–",
            ]
        }
        return Table([.flexible("PUBLISHED AS"), "KIND", "EXPIRES", "COPIES AT", .right("BUDGET")], rows: rows)
    }

    static func table(_ holders: [HolderView], outside: [OutsideCopyView] = []) -> Table {
        let rows = holders.map { holder in
            [
                holder.node.shown + (holder.isPublisher ? " (publisher)" : "")
                    + (holder.isThisNode ? " (this node)" : ""),
                holder.isComplete ? "complete" : "filling", holder.isAlive ? "alive" : "not answering",
                holder.place?.description ?? "–", holder.remaining.shown(isExact: holder.isThisNode),
            ]
        }
        let further = outside.map {
            [
                "\($0.node.shown) (\($0.kind.rawValue))", $0.state.rawValue, $0.isAlive ? "alive" : "not answering",
                $0.place?.description ?? "–", $0.remaining?.description ?? "–",
            ]
        }
        return Table([.flexible("HOLDER"), "COPY", "STATE", "PLACE", .right("TO SPARE")], rows: rows + further)
    }
}

extension FileBudgetView {
    var summary: String { "\(limit) until \(HumanReadable.time(periodEnds)), of which about \(sent) are spent" }
}
