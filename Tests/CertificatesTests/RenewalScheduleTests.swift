import Primitives
import Testing

@testable import Certificates

@Suite struct RenewalScheduleTests {
    private let start = WallTime(milliseconds: 1_790_000_000_000)

    private func certificate(validFor validity: Duration) -> IssuedCertificate {
        IssuedCertificate(chain: "", key: "", subjects: [], notBefore: start, notAfter: start + validity)
    }

    @Test(arguments: [90, 10, 6, 1])
    func `a certificate is renewed when a third is left, or half of a short one`(days: Int) {
        let part = days < 10 ? 1.0 / 2 : 2.0 / 3
        let validity = Duration.seconds(days * 86_400)
        var generator = SeededGenerator(seed: 1)
        let times = (0..<200).map { _ in
            RenewalSchedule(using: &generator).next(certificate(validFor: validity), at: start) - start
        }
        let (earliest, latest) = (validity * part - Duration.seconds(1), validity * (part + 0.05))
        #expect(times.allSatisfy { (earliest...latest).contains($0) })
        // The renewals of many nodes are spread over a twentieth of the validity.
        #expect((times.max() ?? .zero) - (times.min() ?? .zero) > validity / 25)
    }

    @Test func `without a certificate, one is requested at once`() {
        let schedule = RenewalSchedule()
        #expect(schedule.isDue(nil, at: start))
        #expect(!schedule.isDue(certificate(validFor: .seconds(86_400)), at: start))
        #expect(schedule.isDue(certificate(validFor: .seconds(86_400)), at: start + .seconds(86_400)))
    }

    @Test func `a restart forgets no failure`() {
        var schedule = RenewalSchedule()
        #expect(schedule.text.isEmpty)
        for number in 0..<7 {
            schedule.failed(
                because: .checkFailed(.name("a.example"), .http01, "nobody"), at: start + .seconds(number * 60))
            let restored = RenewalSchedule(text: schedule.text)
            #expect(restored.next(nil, at: start) == schedule.next(nil, at: start))
            #expect(restored.text == schedule.text)
        }
        for text in ["", "x", "-1 2 3", "1 2", "9999999999999999 1 1"] {
            #expect(RenewalSchedule(text: text).isDue(nil, at: start))
        }
    }

    @Test func `a name of several machines is tried again within half an hour, and later once a day`() {
        var schedule = RenewalSchedule()
        schedule.hasSeveralMachines = true
        for pause in [1_800, 86_400] {
            for _ in 0..<10 { schedule.failed(because: .unreachable("x"), at: start) }
            #expect(schedule.next(nil, at: start) == start + .seconds(pause))
        }
    }

    @Test func `pauses double from five minutes to a day`() {
        var schedule = RenewalSchedule()
        var minutes: [Int64] = []
        var now = start
        for _ in 0..<12 {
            schedule.failed(because: .unreachable("no answer came in time"), at: now)
            let next = schedule.next(nil, at: now)
            minutes.append((next - now).wholeMilliseconds / 60_000)
            now = next
        }
        #expect(minutes == [5, 10, 20, 40, 80, 160, 320, 640, 1280, 1440, 1440, 1440])
        schedule.succeeded()
        #expect(schedule.isDue(nil, at: now))
    }

    @Test func `a failure in the future, when the clock was wrong, does not count`() {
        var schedule = RenewalSchedule()
        schedule.failed(because: .unreachable("no answer came in time"), at: start + .seconds(1_000_000))
        #expect(schedule.isDue(nil, at: start))
    }

    /// A node whose requests fail for one random reason after another, around the end of a certificate.
    @Test(arguments: 1...200)
    func `the limits hold in all cases`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let certificate = certificate(validFor: .seconds(Int64.random(in: 1...90 * 86_400, using: &generator)))
        var schedule = RenewalSchedule(using: &generator)
        var now = schedule.next(certificate, at: start)
        var checks: [WallTime] = []
        for _ in 0..<200 {
            let seconds = Int.random(in: 0...90_000, using: &generator)
            let wait = Bool.random(using: &generator) ? Duration.seconds(seconds) : nil
            let error: CertificateError =
                switch Int.random(in: 0..<4, using: &generator) {
                case 0: .rateLimited("too many", retryAfter: wait)
                case 1: .unreachable("no answer came in time")
                default: .checkFailed(.name("a.example.org"), .http01, "timeout")
                }
            schedule.failed(because: error, at: now)
            if case .checkFailed = error { checks.append(now) }
            let next = schedule.next(certificate, at: now)
            let pause = next - now
            #expect(pause >= max(.seconds(300), error.retryAfter ?? .zero))
            #expect(pause <= max(.seconds(86_400), error.retryAfter ?? .zero))
            let isFull = checks.count >= 5 && next <= checks[checks.count - 5] + .seconds(3600)
            if now < certificate.notAfter, !isFull {
                let quarter = (certificate.notAfter - now) / 4
                #expect(pause <= max(quarter, .seconds(300), error.retryAfter ?? .zero))
            }
            now = next
        }
        // Six checks take more than an hour.
        for (first, sixth) in zip(checks, checks.dropFirst(5)) { #expect(sixth - first >= .seconds(3600)) }
    }

    @Test func `a restart leads to one early attempt, unless the authority has named a time`() {
        var schedule = RenewalSchedule()
        for _ in 0..<12 { schedule.failed(because: .unreachable("x"), at: start) }
        schedule.hasJustStarted = true
        #expect(schedule.next(nil, at: start) == start + .seconds(10))
        schedule.failed(because: .rateLimited("x", retryAfter: .seconds(500)), at: start)
        #expect(schedule.next(nil, at: start) == start + .seconds(86_400))
        schedule.hasJustStarted = true
        #expect(schedule.next(nil, at: start) == start + .seconds(500))
    }
}
