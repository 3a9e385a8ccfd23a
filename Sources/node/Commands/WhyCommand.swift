import ArgumentParser
import Operations
import Primitives

struct WhyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "why",
        abstract: "Explain to which node a reader would be sent, and why not to the others.",
        discussion: """
            Example:
              \(program) why holiday.mp4 --from 198.51.100.7

            SCORE says how good a node is for that reader. 1 is the best; a long distance or a nearly spent share lowers it. \
            ROUND TRIP is how long a message from the reader to the node and back is likely to take. SPENT is how much of its \
            share a node has used; for other nodes, this is known only roughly. LOAD is how busy the node is, from 0 (idle) to \
            7. If several nodes in one place have scores within 2 %, each download may be sent to any of them.

            If one address has received a large part of what a node has left, the node sends that reader to another \
            node, or answers 429 with the time to come back. This command says whether this node would do so now, and \
            until when. It cannot tell for other nodes, nor for readers behind a web server that is missing from \
            trustedProxies in node.yaml.
            """)

    @OptionGroup var file: PostedFileArgument

    @Option(help: ArgumentHelp("The IP address of the reader.", valueName: "address"))
    var from: String

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        guard let address = IPAddress(from) else {
            throw CommandError(
                "“\(from.printable)” is not an IP address; give one such as 192.0.2.7 or 2001:db8::7 with --from.")
        }
        let file = try await file.id(at: commonOptions.data.daemon())
        let parameters = ["file": file.description, "from": address.description]
        let option = try commonOptions.data.option()
        try await commonOptions.show(AdminAPI.Path.why, parameters) { (decision: DecisionView) in
            for line in Self.lines(decision, width: Terminal.resultWidth, option: option) { Terminal.print(line) }
        }
    }

    static func lines(_ decision: DecisionView, width: Int? = nil, option: String = "") -> [String] {
        let place = decision.place.map { "at \($0)" } ?? "at an unknown place"
        var lines = [
            "A reader from \(decision.from) (\(place)) \(DataOption.adding(option, to: outcome(decision)))."
        ]
        if let equals = decision.equals {
            let names = HumanReadable.list(equals.map(\.shown))
            lines.append("\(names) are equally good; \(equals.count == 2 ? "either" : "any") may be chosen.")
        }
        if let end = decision.refusedHereUntil, decision.choice != .here {
            lines.append("This node does not serve that reader until \(HumanReadable.time(end)): \(overuse).")
        }
        if !decision.candidates.isEmpty {
            lines += ["", "Nodes that could serve it, best first:"]
            lines += candidates(decision.candidates).lines(width: width)
        }
        if !decision.exclusions.isEmpty {
            lines += ["", "Nodes that could not:"]
            let rows = decision.exclusions.map { [$0.node.shown, $0.reason] }
            lines += Table(["NODE", "REASON"], rows: rows).lines(width: width)
        }
        return lines
    }

    private static let overuse = "that address has reached this node's limit for one reader"

    /// Says what happens to the reader, as the second part of a sentence.
    private static func outcome(_ decision: DecisionView) -> String {
        if let end = decision.unansweredUntil {
            return "gets no answer until \(HumanReadable.time(end)): this node has nothing left to send, not even for "
                + "redirects and errors; `\(program) allowance` says how to change that"
        }
        if let end = decision.refusedHereUntil, decision.choice == .here {
            let others = decision.candidates.filter { !$0.isThisNode }
            let other = others.count == 1 ? others[0].node.shown : "another node"
            return "\(others.isEmpty ? "gets 429" : "is sent to \(other)") until \(HumanReadable.time(end)): \(overuse)"
        }
        let verb = decision.equals == nil ? "is" : "may be"
        return switch decision.choice {
        case .here: "\(verb) served here"
        case .redirect:
            "\(verb) sent to \(decision.redirect?.shown ?? "another node")"
                + (decision.location.map { ", \($0)" } ?? "")
        case .unknown: "gets 404: no member knows this file"
        case .gone:
            "gets \(decision.isDeniedForLegalReasons == true ? 451 : 410): "
                + (decision.absence ?? "this file is no longer offered")
        case .nobody: "gets 503, because \(decision.shortage ?? "no node can serve it now")"
        }
    }

    private static func candidates(_ candidates: [CandidateView]) -> Table {
        // Sorts by score, because the node's answer lists the chosen node first, even if others score slightly better.
        let rows = candidates.sorted { $0.score > $1.score }.map { candidate in
            [
                candidate.node.shown + (candidate.isThisNode ? " (this node)" : ""),
                "\((candidate.score * 1000).rounded() / 1000)",
                HumanReadable.milliseconds(candidate.roundTripMilliseconds),
                candidate.distanceKilometres.map { "\(Int($0.rounded())) km" } ?? "–",
                candidate.remaining.shown(isExact: false), "\(Int((candidate.spent * 100).rounded())) %",
                "\(candidate.load)",
            ]
        }
        return Table(
            [
                .flexible("NODE"), .right("SCORE"), .right("ROUND TRIP"),
                .right("DISTANCE"), .right("TO SPARE"), .right("SPENT"), .right("LOAD"),
            ], rows: rows)
    }
}
