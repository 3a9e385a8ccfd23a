import Allowance
import Catalogue
import Overlay
import Primitives
import Routing

extension NodeSnapshot {
    func decision(_ decision: Decision, file: FileID, from address: IPAddress, place: Place?) -> DecisionView {
        let posting = overlay.catalogue.route(of: file)?.posting
        var view = DecisionView(
            file: file, name: posting?.name, from: address.description, place: place, choice: .here,
            candidates: decision.candidates.map { self.view($0, score: decision.score(of: $0)) },
            exclusions: decision.exclusions.map { ExclusionView(node: name(of: $0.node), reason: $0.reason.sentence) })
        let equals = decision.candidates.prefix(decision.equals)
        if equals.count > 1 { view.equals = equals.map { name(of: $0.node.id) } }
        if decision.choice != .here { view.unansweredUntil = silentUntil }
        switch decision.choice {
        case .here: break
        case .unknown: view.choice = .unknown
        case .gone(let absence):
            view.choice = .gone
            view.absence = sentence(absence, of: file)
            view.isDeniedForLegalReasons = absence == .blocked ? true : nil
        case .redirect(let node):
            view.choice = .redirect
            view.redirect = name(of: node.id)
            view.location = link(to: file, name: posting?.name ?? "", at: node.url)?.description
        case .nobody(let shortage):
            view.choice = .nobody
            view.shortage = shortage.sentence
        }
        return view
    }

    /// The largest size on the wire of a redirect, or of an error response without the operator's contact details.
    private static let answerCost = ByteCount(1000 as Int64)

    /// The time at which this node will again have enough allowance for a redirect or an error response; nil if it has
    /// enough now.
    private var silentUntil: WallTime? {
        let (limits, used) = (usage.limits, usage.spent + usage.reserved)
        guard limits.room(for: .answers, beside: used) < Self.answerCost else { return nil }
        let isOfDay = limits.roomInPeriod(for: .answers, beside: used) >= Self.answerCost
        return isOfDay ? facts.dayEnds ?? facts.period.ends : facts.period.ends
    }

    /// Why the file is no longer offered, worded as the end of a sentence.
    private func sentence(_ absence: GoneReason, of file: FileID) -> String {
        switch absence {
        case .withdrawn: "its publisher has withdrawn this file"
        case .expired: "this file has expired"
        case .denied where overlay.catalogue.ending(of: file) == .banned:
            "its publisher is banned; `\(program) ban --list` shows who banned it"
        case .denied: "this node denies it; \(lifting(of: file))"
        case .blocked: "this node denies it for legal reasons; \(lifting(of: file))"
        }
    }

    /// Says how the operator can allow a denied file again.
    func lifting(of file: FileID) -> String {
        let publishers = overlay.catalogue.ended.compactMap { ended -> NodeID? in
            guard ended.file == file, case .posting(let posting) = ended.knownDetails else { return nil }
            return posting.publisher
        }
        let words = overlay.catalogue.denials.compactMap { denial -> String? in
            switch denial {
            case .file(file): String(file.description.prefix(ItemLookup.shownLetters))
            case .publisher(let node) where publishers.contains(node): node.short.description
            case .file, .publisher: nil
            }
        }
        guard !words.isEmpty else { return "remove its publisher from “deny” in node.yaml to allow it" }
        return words.map { "`\(program) deny --undo \($0)`" }.joined(separator: " and ")
            + (words.count == 1 ? " allows it again" : " allow it again")
    }

    private func view(_ candidate: Candidate, score: Double) -> CandidateView {
        let isThisNode = candidate.node.id == facts.id
        return CandidateView(
            node: name(of: candidate.node.id), isThisNode: isThisNode, score: score,
            roundTripMilliseconds: candidate.roundTrip?.milliseconds, distanceKilometres: candidate.kilometres,
            spent: isThisNode ? usage.spent.sum.fraction(of: usage.limits.share) : candidate.spent,
            load: Int(candidate.node.load), remaining: candidate.node.remaining,
            speed: SpeedView(candidate.node.line.speed), downloads: candidate.node.line.report.load.downloads,
            seconds: candidate.seconds, isDoubtful: candidate.reach == .sure ? nil : true,
            comesLater: candidate.lacks?.lack ?? (candidate.isLow ? "it has less allowance to spare" : nil))
    }
}

extension Unavailability {
    /// Why no node serves the file, worded to follow "gets 503, because".
    var sentence: String {
        switch self {
        case .exhausted: "the nodes that have it have used up their allowance for now"
        case .redirectedEnough: "the nodes that can send it would need a third redirect"
        case .filling: "the nodes that have it are still receiving it themselves"
        case .unproven: "the nodes that have it have not proved yet that they can be reached at their URLs"
        case .passedOver: "the nodes that have it do not answer now, and are asked again until they do"
        case .withoutHTTPS: "the nodes that have it have no valid certificate for https"
        case .unreachable: "no node that has it and may serve it can be reached from there"
        }
    }
}

extension Exclusion.Reason {
    /// The reason, worded to follow a node's name.
    var sentence: String {
        switch self {
        case .notMember: "is not a member that this node knows"
        case .dead, .suspected: "does not answer"
        case .passedOver: "does not answer now, and is asked again until it does"
        case .silent: "does not answer over HTTP, and is asked again until it does"
        case .outdated: "runs a version older than \(PotluckVersion.oldestMember), and needs an update"
        case .notPermitted: "is not among the nodes that the publisher allows to serve it"
        case .incomplete: "does not have all of it yet"
        case .unproven: "has not proved yet that it can be reached at its URL"
        case .unreached: "cannot be reached at its URL"
        case .cannotAfford(let remaining) where LendingSignal.lent(remaining) == .zero:
            "has nothing to spare for this file now"
        case .cannotAfford(let remaining): "has only \(remaining) left to send for now"
        case .alreadyTried: "was already tried for this download"
        case .onlyHTTPS: "can be reached only over https"
        case .withoutHTTPS: "has no valid certificate for https"
        case .redirectedEnough: "would be a third redirect"
        }
    }
}
