import ArgumentParser
import Operations
import Overlay
import Primitives
import Routing

struct WhyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "why",
        abstract: "Explain to which node a reader would be sent, and why not to the others.",
        discussion: """
            Example:
              \(program) why holiday.mp4 --from 198.51.100.7

            A reader is sent to the node at which the download will end first. Among nodes that are about equally fast, \
            the nearest is chosen; if several of them are in one place, any may be. A node whose allowance will not last \
            counts as slower, and this node sends small files itself.

            TIME is how long the download is likely to take for a reader with a fast line; it counts as longer at a node \
            that often vanishes. SPEED is how fast the node can send; “≥” means that nothing has filled its line yet, and \
            such a line counts as fast, like an unknown one (“–”). DOWNLOADS is how many were running there at its last \
            report. ROUND TRIP is how long a message from the reader to the node and back is likely to take. SPENT is how \
            much of its share a node has used; for other nodes, this is known only roughly.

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
        let daemon = try commonOptions.data.daemon()
        var parameters = try await ["file": file.id(at: daemon).description, "from": address.description]
        if FileLink.file(in: file.text) == nil {
            // A path on this machine looks like a stable name too.
            let isStable = await StableNameLookup.file(named: file.text, at: daemon) != nil
            let name = StableName(link: file.text) ?? (isStable ? try? StableName(checking: file.text) : nil)
            parameters["name"] = name?.description
        }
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
        if case let names = decision.candidates.dropFirst().filter({ $0.isDoubtful == true }).map(\.node.shown),
            !names.isEmpty
        {
            lines.append(
                "This reader may not reach \(HumanReadable.names(names)), so other nodes come first; `\(program) status` says why."
            )
        }
        if let first = decision.candidates.first, first.isDoubtful == true {
            lines.append(
                "This reader may not reach \(first.node.shown), but no other node has room and allowance for it.")
        }
        lines += decision.candidates.filter { $0.isDoubtful != true }.compactMap { candidate in
            candidate.comesLater.map { "\(candidate.node.shown) comes later, because \($0)." }
        }
        if let sentence = nearerButSlower(decision.candidates) { lines.append(sentence) }
        if let end = decision.refusedHereUntil {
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

    /// Explains why the nearest holder is not the first; nil if it is, or if its time is not the reason.
    private static func nearerButSlower(_ candidates: [CandidateView]) -> String? {
        func roundTrip(_ candidate: CandidateView) -> Double { candidate.roundTripMilliseconds ?? .infinity }
        guard let best = candidates.first?.seconds, let nearest = candidates.min(by: { roundTrip($0) < roundTrip($1) }),
            let seconds = nearest.seconds, seconds > best * clearlyLonger
        else { return nil }
        return "\(nearest.node.shown) is nearer, but the download would take "
            + "\(HumanReadable.estimate(seconds: seconds)) there instead of \(HumanReadable.estimate(seconds: best))."
    }

    private static let clearlyLonger = 1.25

    /// Says what happens to the reader, as the second part of a sentence.
    private static func outcome(_ decision: DecisionView) -> String {
        if let end = decision.unansweredUntil {
            return "gets no answer until \(HumanReadable.time(end)): this node has nothing left to send, not even for "
                + "redirects and errors; `\(program) allowance` says how to change that"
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
        case .nobody:
            "gets \(decision.refusal?.status ?? 503)"
                + (decision.refusal.map { ": “\($0.sentence.dropLast())”" }
                    ?? ", because \(decision.shortage ?? "no node can serve it now")")
        }
    }

    private static func candidates(_ candidates: [CandidateView]) -> Table {
        let rows = candidates.map { candidate -> [String] in
            let time = candidate.seconds.map { HumanReadable.estimate(seconds: $0) } ?? "–"
            let speed = candidate.speed?.shown ?? "–"
            let downloads = candidate.downloads?.description ?? "–"
            return [
                candidate.node.shown + (candidate.isThisNode ? " (this node)" : ""), time, speed, downloads,
                HumanReadable.milliseconds(candidate.roundTripMilliseconds),
                candidate.distanceKilometres.map { "\(Int($0.rounded())) km" } ?? "–",
                candidate.remaining == MirrorAmount.plenty
                    || candidate.remaining.map(LendingSignal.lent) != candidate.remaining
                    ? "–" : candidate.remaining.shown(isExact: false),
                "\(Int((candidate.spent * 100).rounded())) %",
            ]
        }
        return Table(
            [
                .flexible("NODE"), .right("TIME"), .right("SPEED"), .right("DOWNLOADS"), .right("ROUND TRIP"),
                .right("DISTANCE"), .right("TO SPARE"), .right("SPENT"),
            ], rows: rows)
    }
}
