import ArgumentParser
import Operations
import Primitives

struct ReportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report",
        abstract: "Tell the nodes that have a file that it is illegal, harmful or wrong.",
        discussion: """
            The report goes to the node that posted the file, and to all nodes that hold it. Their operators see the \
            name of your node and the reason, and decide for themselves what they serve.

            To keep the file off your own node, use `\(program) deny`. Report it first: your node soon forgets who has \
            a file that it denies.

            Example:
              \(program) report holiday.mp4 --reason "It shows people who did not agree to that."
            """)

    @OptionGroup var file: PostedFileArgument

    @Option(help: ArgumentHelp("What is wrong with the file, in up to 500 bytes.", valueName: "text"))
    var reason: String

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        // If the reason is not in quotes, the parser treats all but its first word as part of the file's name.
        guard file.furtherWords.isEmpty || FileLink(typed: file.word) == nil else {
            throw ValidationError("Put the reason into quotes, as in --reason \"It is illegal here\".")
        }
    }

    func run() async throws {
        let daemon = try commonOptions.data.daemon()
        let file = try await file.id(at: daemon)
        let report: SentReportView = try await daemon.tell(
            AdminAPI.Path.reports, ReportRequest(file: file.description, reason: reason))
        guard report.recipients.contains(where: { $0.outcome == .told }) else {
            throw CommandError("No node has received the report: \(Self.failures(report)); try again later.")
        }
        try commonOptions.show(report) { report in
            for line in Self.lines(report, option: daemon.option) { Terminal.print(line) }
        }
    }

    /// Says which nodes have received the report, which have not, and what else the user can do.
    static func lines(_ report: SentReportView, option: String = "") -> [String] {
        let told = names(.told, in: report)
        let failures = failures(report)
        let letters = report.id.description.prefix(ItemLookup.shownLetters)
        return ["“\(report.name)” was reported to \(HumanReadable.list(told)). Each node decides for itself."]
            + (failures.isEmpty ? [] : ["\(failures); you can report the file again later."])
            + ["To keep the file off this node, use `\(program) deny\(option) \(letters)`."]
    }

    /// Which nodes have not received the report, and why. Empty if all have.
    static func failures(_ report: SentReportView) -> String {
        let reasons: [(ReportRecipientView.Outcome, String)] = [
            (.unreached, "could not be reached"),
            (.refused, "will not take another report from this node today"),
        ]
        let failures = reasons.compactMap { outcome, reason -> String? in
            let names = names(outcome, in: report)
            return names.isEmpty ? nil : "\(HumanReadable.list(names)) \(reason)"
        }
        return failures.joined(separator: ", and ")
    }

    private static func names(_ outcome: ReportRecipientView.Outcome, in report: SentReportView) -> [String] {
        report.recipients.filter { $0.outcome == outcome }.map(\.node.shown)
    }

    // MARK: Reports of other members

    /// The reports that this node has received about a file, and what its operator can do.
    static func received(_ detail: FileDetailView, option: String = "") -> [String] {
        guard let reports = detail.reports, !reports.isEmpty else { return [] }
        let lines = reports.map { report in
            "\(report.reporter.shown), \(HumanReadable.time(report.at)): \(report.reason)"
        }
        let letters = detail.file.id.description.prefix(ItemLookup.shownLetters)
        let deny = "\(program) deny\(option)"
        let advice =
            detail.file.isOwn
            ? "`\(program) unpost\(option) \(letters)` withdraws the file from all nodes, and `\(deny) --legal \(letters)` "
                + "only stops serving it here."
            : "`\(deny) \(letters)` refuses the file, and `\(deny) --legal \(letters)` also tells readers that this is "
                + "for legal reasons."
        return ["", "Reported by \(HumanReadable.count(reports.count, "member", "members")):"] + lines
            + ["You decide what this node serves: \(advice)"]
    }
}
