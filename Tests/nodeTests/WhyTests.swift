import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct WhyTests {
    @Test func `a decision reads as a story`() {
        let attic = NodeReference(id: NodeID(Bytes32(1, 0, 0, 0)), name: "attic")
        let decision = DecisionView(
            file: FileID(.zero), name: "a.mp4", from: "192.0.2.7", place: Place("52.52,13.40"), choice: .redirect,
            redirect: attic, location: "http://192.0.2.1:8080/f/x/a.mp4", shortage: nil,
            candidates: [
                CandidateView(
                    node: attic, isThisNode: false, score: 0.61234, roundTripMilliseconds: 12.34,
                    distanceKilometres: 433.2, spent: 0.125, load: 2, remaining: .gigabytes(3),
                    speed: SpeedView(bitsPerSecond: 40_200_000, isMeasured: true), downloads: 3, seconds: 8.14)
            ],
            exclusions: [
                ExclusionView(node: NodeReference(id: NodeID(.zero), name: "cellar"), reason: "does not answer")
            ])
        #expect(
            WhyCommand.lines(decision) == [
                "A reader from 192.0.2.7 (at 52.52,13.40) is sent to attic, http://192.0.2.1:8080/f/x/a.mp4.",
                "", "Nodes that could serve it, best first:",
                "NODE    TIME      SPEED  DOWNLOADS  ROUND TRIP  DISTANCE   TO SPARE  SPENT",
                "attic  8.1 s  40 Mbit/s          3       12 ms    433 km  ≥ 3.00 GB   13 %",
                "", "Nodes that could not:", "NODE    REASON", "cellar  does not answer",
            ])
        var tied = decision
        tied.equals = [attic, NodeReference(id: NodeID(.zero), name: "cellar")]
        #expect(
            WhyCommand.lines(tied).prefix(2) == [
                "A reader from 192.0.2.7 (at 52.52,13.40) may be sent to attic, http://192.0.2.1:8080/f/x/a.mp4.",
                "attic and cellar are equally good; either may be chosen.",
            ])
        let overuse = "that address has reached this node's limit for one reader."
        var limited = decision
        limited.refusedHereUntil = WallTime(milliseconds: 1_700_000_000_000)
        #expect(
            WhyCommand.lines(limited).prefix(2) == [
                "A reader from 192.0.2.7 (at 52.52,13.40) is sent to attic, http://192.0.2.1:8080/f/x/a.mp4.",
                "This node does not serve that reader until 2023-11-14 22:13:20Z: " + overuse,
            ])
        (limited.choice, limited.refusal) = (.nobody, RefusalView(status: 429, sentence: "You have had enough."))
        #expect(
            WhyCommand.lines(limited)[0] == "A reader from 192.0.2.7 (at 52.52,13.40) gets 429: “You have had enough”.")
        var gone = decision
        (gone.choice, gone.candidates, gone.exclusions) = (.gone, [], [])
        let place = "A reader from 192.0.2.7 (at 52.52,13.40) gets 410: "
        #expect(WhyCommand.lines(gone) == [place + "this file is no longer offered."])
        gone.absence = "this node denies it; `node deny --undo aeaqcaqb` allows it again"
        #expect(WhyCommand.lines(gone) == [place + "this node denies it; `node deny --undo aeaqcaqb` allows it again."])
        gone.isDeniedForLegalReasons = true
        #expect(WhyCommand.lines(gone)[0].contains(" gets 451: this node denies it; "))
    }

    @Test func `a node that can send nothing at all says so first, and not which error there would be`() {
        var decision = DecisionView(
            file: FileID(.zero), from: "192.0.2.7", choice: .nobody,
            shortage: "the nodes that have it have used up their allowance", candidates: [], exclusions: [])
        #expect(
            WhyCommand.lines(decision)[0].contains(
                " gets 503, because the nodes that have it have used up their allowance."))
        decision.unansweredUntil = WallTime(milliseconds: 1_700_000_000_000)
        #expect(
            WhyCommand.lines(decision, option: " --data /srv") == [
                "A reader from 192.0.2.7 (at an unknown place) gets no answer until 2023-11-14 22:13:20Z: this node has "
                    + "nothing left to send, not even for redirects and errors; `node allowance --data /srv` says how to "
                    + "change that."
            ])
    }

    @Test func `a nearer holder that is passed over is named with its time`() {
        func candidate(_ name: String, roundTrip: Double, seconds: Double) -> CandidateView {
            CandidateView(
                node: NodeReference(id: NodeID(.zero), name: name), isThisNode: false, score: 1,
                roundTripMilliseconds: roundTrip, spent: 0, load: 0, seconds: seconds)
        }
        let attic = candidate("attic", roundTrip: 30, seconds: 0.7)
        var decision = DecisionView(
            file: FileID(.zero), from: "192.0.2.7", choice: .redirect,
            candidates: [attic, candidate("cellar", roundTrip: 10, seconds: 8)], exclusions: [])
        #expect(
            WhyCommand.lines(decision)[1] == "cellar is nearer, but the download would take 8 s there instead of 0.7 s."
        )
        decision.candidates[1].roundTripMilliseconds = 50
        #expect(WhyCommand.lines(decision)[1] == "")
    }
}
