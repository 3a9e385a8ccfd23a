import Membership
import Primitives
import Testing

@testable import Overlay

/// Checks whether a member with a proven URL still answers there.
@Suite struct AddressCheckTests {
    private let id = NodeID(Bytes32(1, 2, 3, 4))
    private let start = Instant.zero + .seconds(1_000)

    private func proven() -> URLProofs {
        var proofs = URLProofs()
        proofs.want(
            ContactCard(
                nodeID: id, agreementKey: .zero, network: id, version: 1, name: "a node",
                endpoints: [Endpoint(address: .v4(0xC000_0201), port: 8080)], url: "http://192.0.2.1:8080", place: nil,
                share: .zero, period: .month, certificate: nil), at: start)
        _ = proofs.takeAsked()
        _ = proofs.ended(id, .answered, at: start)
        return proofs
    }

    @Test func `a member is trusted for a moment after an answer, and silent when the next one is late`() {
        var proofs = proven()
        #expect(proofs.isTrusted(id, at: start + .seconds(9)))
        let later = start + .seconds(60)
        #expect(!proofs.isTrusted(id, at: later) && !proofs.isSilent(id))
        proofs.check(id, unlessHeardSince: later - URLProofs.spacing, isDoubted: false, at: later)
        #expect(proofs.takeAsked() == [id])
        #expect(proofs.pending.first?.lateAt == later + URLProofs.answerPatience)
        #expect(proofs.takeLate(at: later + .seconds(1)).isEmpty)
        #expect(proofs.takeLate(at: later + .seconds(2)) == [id])
        #expect(proofs.isSilent(id) && proofs.isProven(id))
        // A late answer counts too.
        _ = proofs.ended(id, .answered, at: later + .seconds(3))
        #expect(!proofs.isSilent(id) && proofs.isTrusted(id, at: later + .seconds(4)))
    }

    @Test func `that somebody else answers at a member's URL is told apart from silence`() {
        var proofs = proven()
        #expect(proofs.silence(of: id) == nil)
        let later = start + .seconds(60)
        func ask(at now: Instant) {
            proofs.check(id, unlessHeardSince: now, isDoubted: true, at: now)
            #expect(proofs.takeAsked() == [id])
        }
        ask(at: later)
        _ = proofs.ended(id, .someoneElse, at: later + .seconds(1))
        #expect(proofs.silence(of: id) == UnansweredURL(since: later, leadsElsewhere: true))
        ask(at: later + .seconds(60))
        _ = proofs.ended(id, .silent, at: later + .seconds(61))
        #expect(proofs.silence(of: id) == UnansweredURL(since: later, leadsElsewhere: false))
        ask(at: later + .seconds(200))
        _ = proofs.ended(id, .answered, at: later + .seconds(201))
        #expect(proofs.silence(of: id) == nil)
    }

    @Test func `a silent member is asked with growing pauses, and within a minute for a quarter of an hour`() {
        var proofs = proven()
        var (now, asked) = (start + .seconds(60), [Instant]())
        proofs.check(id, unlessHeardSince: now, isDoubted: true, at: now)
        while now < start + .seconds(800) {
            for id in proofs.takeAsked() {
                asked.append(now)
                _ = proofs.ended(id, .silent, at: now)
            }
            now = max(now, proofs.nextDeadline ?? now + .seconds(1_000))
            _ = proofs.wake(holders: [id], present: [id], at: now)
        }
        let pauses = zip(asked.dropFirst(), asked).map { $0 - $1 }
        #expect(pauses.prefix(3) == [.seconds(1), .seconds(5), .seconds(10)])
        #expect(pauses.allSatisfy { $0 <= .seconds(60) })
        #expect(asked.count < 20)
    }

    @Test func `what checks cost is bounded, whatever speaks against a member and however many readers come`() {
        for isDoubted in [true, false] {
            var proofs = proven()
            var asked = 0
            for second in 1...86_400 {
                let now = start + .seconds(second)
                proofs.check(id, unlessHeardSince: now - URLProofs.spacing, isDoubted: isDoubted, at: now)
                for id in proofs.takeAsked() {
                    asked += 1
                    _ = proofs.ended(id, .answered, at: now)
                }
                // Without a budget for checks, readers are sent there as before.
                #expect(proofs.isTrusted(id, at: now))
            }
            #expect((280...320).contains(asked), "\(asked)")
        }
    }

    @Test func `checks take a third of a small allowance for gossip`() {
        var proofs = proven()
        proofs.budget(for: .megabytes(9))
        var asked = 0
        for minute in 1...30 * 1_440 {
            let now = start + .seconds(minute * 60)
            proofs.check(id, unlessHeardSince: now - URLProofs.spacing, isDoubted: true, at: now)
            for id in proofs.takeAsked() {
                asked += 1
                _ = proofs.ended(id, .answered, at: now)
            }
        }
        #expect(asked == 1_000 + URLProofs.highestRate.burst - 1)
    }
}
