import Glibc
import Primitives
import Testing

@testable import Membership
@testable import Runtime

@Suite struct DuplicateIdentityEvidenceTests {
    private let pulse = Duration.seconds(60)

    private func at(_ seconds: Int) -> Instant { .zero + .seconds(seconds) }

    /// The seconds at which members are asked.
    private func questions(
        _ doubts: inout DuplicateIdentityEvidence, in seconds: Range<Int>, isCutOff: Bool,
        _ twin: (Int) -> DuplicateIdentity? = { _ in nil }
    ) -> [Int] {
        seconds.filter { doubts.look(isCutOff: isCutOff, twin($0), at: at($0)) }
    }

    @Test func `who is not cut off and hears of no twin asks nobody`() {
        var doubts = DuplicateIdentityEvidence(pulse: pulse)
        #expect(questions(&doubts, in: 0..<10_000, isCutOff: false) == [])
        #expect(doubts.twin == nil)
    }

    @Test func `who is cut off asks at once, then ever more rarely`() {
        var doubts = DuplicateIdentityEvidence(pulse: pulse)
        #expect(doubts.quiet == .seconds(600))
        #expect(questions(&doubts, in: 100..<3000, isCutOff: true) == [100, 250, 550, 1150, 1750, 2350, 2950])
        #expect(questions(&doubts, in: 3000..<3010, isCutOff: false) == [])
        #expect(questions(&doubts, in: 3010..<3200, isCutOff: true) == [3010, 3160])
    }

    @Test func `a twin is asked after at once and steadily, until none was heard for long`() {
        var doubts = DuplicateIdentityEvidence(pulse: pulse)
        #expect(questions(&doubts, in: 0..<10, isCutOff: true) == [0])
        let first = DuplicateIdentity(url: "http://192.0.2.1:80", heardAt: at(10))
        #expect(questions(&doubts, in: 10..<500, isCutOff: false) { _ in first } == [10, 160, 310, 460])
        #expect(doubts.twin == first)
        // The twin is heard from again, so the wait starts anew.
        let again = DuplicateIdentity(url: "http://192.0.2.1:80", heardAt: at(500))
        #expect(questions(&doubts, in: 500..<1100, isCutOff: false) { _ in again } == [610, 760, 910, 1060])
        #expect(doubts.twin == again)
        #expect(questions(&doubts, in: 1100..<3000, isCutOff: false) { _ in again } == [])
        #expect(doubts.twin == nil)
        // The twin returns after all.
        let later = DuplicateIdentity(url: nil, heardAt: at(3000))
        #expect(questions(&doubts, in: 3000..<3100, isCutOff: false) { _ in later } == [3000])
        #expect(doubts.twin == later)
    }

    @Test func `a twin that answered and where nothing listens any more is waited for half a minute`() {
        var doubts = DuplicateIdentityEvidence(pulse: pulse)
        let first = DuplicateIdentity(url: "http://192.0.2.1:80", heardAt: at(0))
        // If nothing has ever answered there, the twin may be behind a firewall, so the full wait applies.
        #expect(questions(&doubts, in: 0..<5, isCutOff: false) { _ in first } == [0])
        doubts.contacted(answers: false, at: at(5))
        #expect(questions(&doubts, in: 5..<100, isCutOff: false) { _ in first } == [])
        #expect(doubts.twin == first && doubts.remaining(at: at(100)) == .seconds(500))
        doubts.contacted(answers: true, at: at(100))
        #expect(doubts.remaining(at: at(100)) == nil)
        doubts.contacted(answers: false, at: at(110))
        // Members are asked at once, and one of them still holds the twin's last card.
        #expect(questions(&doubts, in: 111..<113, isCutOff: false) { _ in first } == [111])
        let leftover = DuplicateIdentity(url: "http://192.0.2.1:80", heardAt: at(113))
        #expect(questions(&doubts, in: 113..<143, isCutOff: false) { _ in leftover } == [])
        #expect(doubts.twin == leftover && doubts.remaining(at: at(142)) == .seconds(1))
        #expect(questions(&doubts, in: 143..<3000, isCutOff: false) { _ in leftover } == [])
        #expect(doubts.twin == nil)
        // The twin returns at another address, where nothing has answered yet.
        let back = DuplicateIdentity(url: "http://192.0.2.2:80", heardAt: at(3000))
        #expect(questions(&doubts, in: 3000..<3100, isCutOff: false) { _ in back } == [3000])
        #expect(doubts.twin == back && doubts.remaining(at: at(3100)) == .seconds(500))
    }

    @Test func `a twin that answers again after a pause is there`() {
        var doubts = DuplicateIdentityEvidence(pulse: pulse)
        let twin = DuplicateIdentity(url: "http://192.0.2.1:80", heardAt: at(0))
        #expect(questions(&doubts, in: 0..<20, isCutOff: false) { _ in twin } == [0])
        for (answers, second) in [(true, 20), (false, 25), (true, 40)] {
            doubts.contacted(answers: answers, at: at(second))
        }
        _ = questions(&doubts, in: 40..<599, isCutOff: false) { _ in twin }
        #expect(doubts.twin == twin)
    }

    @Test func `two that signal in turn never lose sight of one another, though every second question fails`() {
        // The longest chain: one asks, and the other hears of it at its own question after the next.
        for pulse in [1, 5, 60, 600] as [Int] {
            let doubts = DuplicateIdentityEvidence(pulse: .seconds(pulse))
            #expect(
                doubts.quiet >= .seconds(pulse) * DuplicateIdentityEvidence.quietPulses
                    && doubts.quiet >= DuplicateIdentityEvidence.leastQuiet)
            #expect(doubts.quiet / DuplicateIdentityEvidence.questions * 4 <= doubts.quiet)
        }
    }

    @Test func `the operator is told where the other one is and what to do`() {
        #expect(
            DuplicateIdentityDetector.sentence(about: DuplicateIdentity(url: "http://192.0.2.1:80", heardAt: .zero))
                == "Another process runs with this node's identity at http://192.0.2.1:80, so neither serves files; "
                + "stop one of them (this one is process \(getpid())). A second node needs a new data directory, not a "
                + "copy. If the other process is not yours, the key was stolen: `node renew-identity` excludes it."
        )
    }
}
