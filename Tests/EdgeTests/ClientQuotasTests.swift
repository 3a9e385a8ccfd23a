import Primitives
import Testing

@testable import Edge

@Suite("What one reader may have")
struct ClientQuotasTests {
    private static let daySeconds: Int64 = 86_400
    private let day = WallTime(milliseconds: 86_400_000 * 20_000 + 5000)
    private let file = FileID(Bytes32(1, 2, 3, 4))
    private let length = ByteCount.megabytes(10)
    private let quotas = ClientQuotas()

    private func client(_ number: UInt32 = 0) -> ClientQuotas.Client {
        let address = IPAddress.v4(0x0808_0800 + number)
        return ClientQuotas.Client(address: address.household, prefix: address.sitePrefix)
    }

    private func allowance(_ remaining: ByteCount, _ isScarce: Bool, days: Int64 = 0) -> ClientQuotas.AllowanceState {
        ClientQuotas.AllowanceState(
            remaining: remaining, ofPeriod: remaining, scarceFor: isScarce ? .max : nil,
            time: day + .seconds(days * Self.daySeconds), untilPeriodEnds: (31 - days) * Self.daySeconds)
    }

    private enum Answer: Equatable { case taken, held, served(Int64) }

    /// Asks for bytes and returns the reservation, if there is one, and the answer.
    private func take(
        _ size: Int64, of file: FileID? = nil, for client: ClientQuotas.Client,
        _ allowance: ClientQuotas.AllowanceState
    ) -> (reservation: ClientQuotas.Reservation?, answer: Answer) {
        switch quotas.take(size, of: file ?? self.file, length, for: client, allowance) {
        case .taken(let reservation): (reservation, .taken)
        case .held: (nil, .held)
        case .served(let pause): (nil, .served(pause))
        }
    }

    /// Downloads a whole file. False if the client's limits do not permit it.
    private func download(
        _ file: FileID? = nil, for client: ClientQuotas.Client, _ allowance: ClientQuotas.AllowanceState
    ) -> Bool {
        guard let reservation = take(length.bytes, of: file, for: client, allowance).reservation else { return false }
        quotas.settle(reservation, sent: length.bytes, at: allowance.time)
        return true
    }

    @Test
    func `a hundred neighbours each get a file, however little is left; a second copy only while there is plenty`() {
        let (scarce, plenty) = (allowance(.megabytes(100), true), allowance(.megabytes(100), false))
        let received = (0..<100 as Range<UInt32>).count { download(for: client($0), scarce) }
        #expect(received == 100)
        #expect(!download(for: client(7), scarce))
        #expect(download(for: client(100), scarce))
        #expect(download(for: client(7), plenty))
    }

    @Test
    func `one address gets a file twice, and of small ones a part of what is left; it is told when there is more`() {
        let scarce = allowance(.megabytes(100), true)
        #expect(download(for: client(), scarce) && download(for: client(), scarce))
        #expect(take(1, for: client(), scarce).answer == .served(86_395 + 3 * Self.daySeconds), "20 MB fade to 1.25")
        #expect(download(for: client(1), scarce), "other addresses are not affected")
        // A fiftieth of 2 GB is 40 MB. A quarter of 200 MB is 50 MB.
        #expect(take(20_000_000, for: client(), allowance(.gigabytes(2), true)).answer == .taken)
        #expect(take(20_000_001, for: client(), allowance(.gigabytes(2), true)).answer != .taken)
        #expect(take(10_000_000, for: client(), allowance(.megabytes(200), false)).answer == .taken)
    }

    @Test
    func `who had its part of a day's limit is told to come back when the next day begins`() {
        var scarce = allowance(.megabytes(40), true)
        #expect(download(for: client(), scarce) && download(for: client(), scarce))
        #expect(take(length.bytes, for: client(), scarce).answer == .served(31 * Self.daySeconds), "a new period")
        // A fiftieth of 1 GB is 20 MB. The client was sent 20 MB: another 10 MB fit only when half of these are
        // forgotten.
        scarce.renewal = ClientQuotas.Renewal(pause: 3600, remaining: .gigabytes(1), isScarce: true)
        #expect(take(length.bytes, for: client(), scarce).answer == .served(86_395))
        scarce.renewal = ClientQuotas.Renewal(pause: 3600, remaining: .gigabytes(2), isScarce: true)
        #expect(take(length.bytes, for: client(), scarce).answer == .served(3600))
        scarce.renewal = ClientQuotas.Renewal(pause: 90_000, remaining: .gigabytes(2), isScarce: true)
        #expect(take(length.bytes, for: client(), scarce).answer == .served(90_000))
        // A quarter of 120 MB is 30 MB.
        scarce.renewal = ClientQuotas.Renewal(pause: 3600, remaining: .megabytes(120), isScarce: false)
        #expect(take(length.bytes, for: client(), scarce).answer == .served(3600))
    }

    @Test
    func `who had a large file twice may have it again after a day, and is told the first moment at which that is so`()
    {
        let length = ByteCount.megabytes(500)
        func wait(_ allowance: ClientQuotas.AllowanceState) -> Int64? {
            quotas.pause(for: length.bytes, of: file, length, for: client(), allowance)
        }
        var (waits, remaining, now) = ([Int64](), ByteCount.gigabytes(8), allowance(.gigabytes(8), true))
        for _ in 0..<5 {
            if let pause = wait(now) {
                waits.append(pause)
                var early = now
                early.time = now.time + .seconds(pause - 1)
                early.untilPeriodEnds -= pause - 1
                #expect(wait(early) == 1, "not a second earlier")
                now.time = now.time + .seconds(pause)
                now.untilPeriodEnds -= pause
            }
            guard case .taken(let reservation) = quotas.take(length.bytes, of: file, length, for: client(), now) else {
                Issue.record("refused at the moment that was told")
                return
            }
            quotas.settle(reservation, sent: length.bytes, at: now.time)
            remaining -= length
            (now.remaining, now.ofPeriod) = (remaining, remaining)
        }
        #expect(waits == [86_395, 2 * Self.daySeconds, 4 * Self.daySeconds])
        #expect(wait(now) == now.untilPeriodEnds, "eleven more copies are all that is left")
    }

    @Test
    func `what is left of the period counts for further copies, not what is left of the day`() {
        var today = allowance(.megabytes(40), true)
        today.ofPeriod = .gigabytes(5)
        #expect(download(for: client(), today) && download(for: client(), today))
        #expect(take(length.bytes, for: client(), today).answer == .served(86_395))
    }

    @Test
    func `a new period begins with nothing counted`() {
        var last = allowance(.megabytes(40), true)
        last.untilPeriodEnds = 60
        #expect(download(for: client(), last) && download(for: client(), last))
        #expect(take(length.bytes, for: client(), last).answer == .served(60))
        var next = last
        (next.time, next.untilPeriodEnds) = (last.time + .seconds(60), 30 * Self.daySeconds)
        #expect(download(for: client(), next) && download(for: client(), next))
        // The new period is also recognised after a request in the last second of the old one, whose pause was rounded
        // up.
        last = next
        (last.time, last.untilPeriodEnds) = (next.time + .seconds(30 * Self.daySeconds) + .milliseconds(-200), 1)
        #expect(take(length.bytes, for: client(), last).answer == .served(1))
        (next.time, next.untilPeriodEnds) = (last.time + .milliseconds(400), 30 * Self.daySeconds)
        #expect(download(for: client(), next))
    }

    @Test
    func `the allowance is not scarce for ever if nothing is sent`() {
        var scarce = allowance(.megabytes(119), true)
        #expect(download(for: client(), scarce) && download(for: client(), scarce))
        scarce.scarceFor = 100_000
        #expect(take(length.bytes, for: client(), scarce).answer == .served(100_000))
    }

    @Test
    func `a greedy address does not take a scarce node's month`() {
        for length in [10, 100, 300, 500].map({ ByteCount.megabytes($0) }) {
            let quotas = ClientQuotas()
            var remaining = ByteCount.gigabytes(8)
            for day in 0..<30 as Range<Int64> {
                while remaining >= length {
                    let allowance = allowance(remaining, true, days: day)
                    let outcome = quotas.take(length.bytes, of: file, length, for: client(), allowance)
                    guard case .taken(let reservation) = outcome else { break }
                    quotas.settle(reservation, sent: length.bytes, at: allowance.time)
                    remaining -= length
                }
            }
            #expect(remaining > .gigabytes(5), "with files of \(length)")
        }
    }

    @Test
    func `what is under way is set aside, and what was not sent is free again`() throws {
        let scarce = allowance(.megabytes(100), true)
        let first = try #require(take(10_000_000, for: client(), scarce).reservation)
        let second = try #require(take(10_000_000, for: client(), scarce).reservation)
        #expect(take(1, for: client(), scarce).answer == .held)
        quotas.settle(first, sent: 0, at: day)
        quotas.settle(second, sent: 1000, at: day)
        #expect(quotas.holding == 0)
        #expect(take(19_999_000, for: client(), scarce).answer == .taken)
    }

    @Test
    func `a window slides as far as the address's part goes`() throws {
        let scarce = allowance(.megabytes(100), true)
        var reservation = try #require(take(4_000_000, for: client(), scarce).reservation)
        func slide(_ sent: Int64) -> Bool {
            quotas.slide(&reservation, sent: sent, next: 1_000_000, ahead: 4_000_000, scarce)
        }
        #expect(slide(3_000_000))
        let other = try #require(take(13_000_000, for: client(), scarce).reservation)
        #expect(take(1, for: client(), scarce).answer == .held, "3 are sent, 4 ahead, and 13 of somebody else's")
        #expect(slide(6_000_000), "1 is left, which is what it needs next")
        #expect(!slide(7_000_000))
        quotas.settle(other, sent: 0, at: day)
        #expect(slide(7_000_000))
    }

    @Test
    func `a hundred thousand addresses hardly hurt another, hide none, and leave nothing set aside`() throws {
        let scarce = allowance(.zero, true)
        let (count, size) = (100_000, Int64(10_000))
        for number in 0..<UInt32(count) {
            let one = IPAddress.v4(number << 8)
            let client = ClientQuotas.Client(address: one.household, prefix: one.sitePrefix)
            quotas.settle(try #require(take(size, for: client, scarce).reservation), sent: size, at: day)
        }
        #expect(quotas.holding == 0)
        // Three times the average error of a counter: no address has that much in all four of its counters.
        let noise = 3 * 2 * Int64(count) * size / Int64(ClientQuotas.columns)
        let most = length.bytes * ClientQuotas.copies - noise
        let reservation = try #require(take(most, for: client(), scarce).reservation)
        #expect(take(noise + 1, for: client(), scarce).answer == .held)
        quotas.settle(reservation, sent: most, at: day)
        #expect(take(noise + 1, for: client(), scarce).answer != .taken)
    }

    @Test func `one address gets 10 GB of a small file, although terabytes are left`() {
        #expect((0..<2000).count { _ in download(for: client(), allowance(.gigabytes(20_000), false)) } == 1000)
    }
}
