import Primitives
import Testing

@testable import Overlay

struct LineGaugeTests {
    private static let later = Instant.zero + .seconds(100)

    private func gauge(_ speed: LineSpeed, carrying megabits: Int64, downloads: Int = 1) -> LineGauge {
        var gauge = LineGauge(speed)
        let load = LineLoad(downloads: downloads, backlog: .megabytes(100))
        for step in 0...30 {
            gauge.read(LineReading(rate: .megabits(megabits), load: load, ownLoad: load), at: .zero + .seconds(step))
        }
        return gauge
    }

    @Test func `slow readers raise a doubt, and leave the speed alone`() {
        let gauge = gauge(.measured(.megabits(100)), carrying: 6, downloads: 3)
        #expect(gauge.speed == .measured(.megabits(100)) && gauge.isInDoubt && gauge.heldReadersBackAt == nil)
    }

    @Test func `what paused players have yet to get is no backlog`() {
        var (line, fast) = (
            LineTransfers(), LineTransfers.Transfer(of: FileID(.zero), size: .megabytes(12), for: .reader, isOwn: false)
        )
        for _ in 0..<16 { line.begin(fast) }
        line.beginInterval()
        for rest: Int64 in [5, 2] { line.advance(&fast, leaving: .megabytes(rest)) }
        let reading = line.reading(rate: .megabits(100), connections: LineLoad(downloads: 1, backlog: .megabytes(1)))
        #expect(reading.load == LineLoad(downloads: 1, backlog: .megabytes(3)))
    }

    @Test(arguments: [(30, false), (120, true)])
    func `a distant sample contradicts the holder only if it flows for long`(packetsWithoutPause: Int, isMeasured: Bool)
    {
        var (timing, time) = (SampleTiming(), Duration.milliseconds(240))
        for packet in 1...120 {
            time += .milliseconds(packet.isMultiple(of: packetsWithoutPause) ? 100 : 10)
            timing.note(.kibibytes(16), after: time)
        }
        #expect(timing.speed(roundTrip: .milliseconds(120), reported: .megabits(50))?.isMeasured == isMeasured)
    }

    @Test(arguments: [(240, false), (320, true), (1000, true)])
    func `a distant server that pauses for longer than a round trip has a limit`(pause: Int, isMeasured: Bool) {
        var (timing, time) = (SampleTiming(), Duration.milliseconds(480))
        for packet in 1...128 {
            time += .milliseconds(packet.isMultiple(of: 4) ? pause : 1)
            timing.note(.kibibytes(16), after: time)
        }
        #expect(timing.speed(ofServerAt: .milliseconds(240))?.isMeasured == isMeasured)
    }

    @Test func `fast transfers raise the speed`() {
        #expect(gauge(.measured(.megabits(100)), carrying: 110).speed == .measured(.megabits(110)))
        #expect(gauge(.unknown, carrying: 900).speed == .atLeast(.megabits(900)))
    }

    @Test(
        arguments: [
            (true, .sendersLine, 8), (false, .sendersLine, 100), (true, .eitherLine, 100), (true, .length, 100),
        ] as [(Bool, LineSample.Limit, Int64)])
    func `only a wanted sample that has filled this line lowers the speed`(
        wasWanted: Bool, limit: LineSample.Limit, megabits: Int64
    ) {
        var gauge = gauge(.measured(.megabits(100)), carrying: 8)
        gauge.take(LineSample(rate: .megabits(8), limit: limit), wasWanted: wasWanted, at: Self.later)
        #expect(gauge.speed == .measured(.megabits(megabits)))
    }

    @Test func `a sample beside readers counts with them`() {
        var gauge = gauge(.unknown, carrying: 20, downloads: 3)
        gauge.take(LineSample(rate: .megabits(5), limit: .sendersLine), wasWanted: true, at: .zero + .seconds(30))
        #expect(gauge.speed == .measured(.megabits(20)))
    }

    @Test(arguments: [(40, 40), (1_000, 100)] as [(Int64, Int64)])
    func `a setting is only an upper bound`(bound: Int64, megabits: Int64) {
        var gauge = LineGauge(.measured(.megabits(100)))
        gauge.bound = .megabits(bound)
        #expect(gauge.speed == .measured(.megabits(megabits)))
    }

    @Test func `a crowd on a full line is held back`() {
        let gauge = gauge(.measured(.megabits(20)), carrying: 19, downloads: 5)
        #expect(gauge.heldReadersBackAt == .zero + .seconds(30) && gauge.loadClass == 7)
    }

    @Test(arguments: [(0, 0), (7, 0), (8, 1), (15, 1), (16, 2), (511, 6), (512, 7), (1_000_000, 7)] as [(Int, UInt8)])
    func `the load class rises as downloads double`(downloads: Int, load: UInt8) {
        #expect(gauge(.unknown, carrying: 1, downloads: downloads).loadClass == load)
    }

    /// A sample of twenty parts of 100 kB.
    private func speed(roundTrip: Int = 10, milliseconds: (Int) -> Int) -> LineSpeed? {
        var (timing, time) = (SampleTiming(), Duration.milliseconds(2 * roundTrip))
        for part in 0...20 {
            time += .milliseconds(milliseconds(part))
            timing.note(ByteCount(100_000), after: time)
        }
        return timing.speed(roundTrip: .milliseconds(roundTrip))
    }

    @Test func `neither a burst nor a stall changes what a sample shows`() throws {
        for found in [speed { _ in 100 }, speed { $0 < 4 ? 1 : 100 }, speed { $0 == 12 ? 900 : 100 }] {
            let found = try #require(found)
            #expect(found.isMeasured && abs(found.rate.bitsPerSecond - 8_000_000) < 100)
        }
    }

    @Test func `a sample that ends while TCP is starting shows no limit`() {
        #expect(speed(roundTrip: 200) { _ in 20 }?.isMeasured == false)
        #expect(speed(roundTrip: 0) { _ in 1 }?.isMeasured == false)
        #expect(SampleTiming().speed(roundTrip: nil) == nil)
    }

    @Test func `a crowd yields to copies of its own file only`() {
        func transfer(_ file: UInt64, _ purpose: LineTransfers.Purpose, isOwn: Bool = true) -> LineTransfers.Transfer {
            LineTransfers.Transfer(of: FileID(Bytes32(file, 0, 0, 0)), size: .megabytes(1), for: purpose, isOwn: isOwn)
        }
        var transfers = LineTransfers()
        for _ in 0..<20 { transfers.begin(transfer(1, .reader)) }
        transfers.begin(transfer(1, .copy))
        let others = [transfer(2, .reader), transfer(3, .copy, isOwn: false), transfer(3, .reader, isOwn: false)]
        #expect(others.map(transfers.rank) == [.unlimited, .copy, .yielding])
        #expect(transfers.rank(of: transfer(1, .reader)) == .yielding)
        transfers.end(transfer(1, .copy))
        #expect(transfers.rank(of: transfer(1, .reader)) == .unlimited)
        #expect(
            transfers.reading(rate: .zero, connections: nil).load == LineLoad(downloads: 20, backlog: .megabytes(20)))
    }
}
