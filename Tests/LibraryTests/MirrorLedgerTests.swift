import Library
import Overlay
import Primitives
import Testing

struct MirrorLedgerTests {
    private var (may, june) = (WallTime(milliseconds: 1000), WallTime(milliseconds: 2000))
    private let limit = ByteCount.megabytes(1000)

    private func send(_ megabytes: Int64, in ledger: inout MirrorLedger) -> Bool {
        var amount = ledger.amount(of: "m", limit: limit)
        defer { ledger.note(amount, of: "m") }
        return amount.take(.megabytes(megabytes))
    }

    @Test("Old counts with the last bounds forget no reader, and the bounds change rarely")
    func crashes() {
        var ledger = MirrorLedger(nil, nil, periodStart: may)
        var (stored, writes, sent) = (ledger, 0, ByteCount.zero)
        while send(1, in: &ledger) {
            sent += .megabytes(1)
            if ledger.bounds != stored.bounds { (stored, writes) = (ledger, writes + 1) }
            var next = MirrorLedger(stored.counts, stored.bounds, periodStart: may)
            #expect((sent...sent + limit / 20).contains(next.amount(of: "m", limit: limit).used))
            #expect(send(0, in: &next) && next.bounds == stored.bounds)
        }
        #expect(sent == limit && writes <= 40)
    }

    @Test("Only a later period renews the amount, and what may belong to it counts twice")
    func periods() {
        var ledger = MirrorLedger(nil, nil, periodStart: may)
        #expect(send(900, in: &ledger))
        ledger.settle()
        #expect(send(30, in: &ledger))
        ledger.close()
        for start in [june, may, june] {
            ledger = MirrorLedger(ledger.counts, ledger.bounds, periodStart: start)
            #expect(ledger.amount(of: "m", limit: limit).used == .megabytes(30))
        }
    }

    @Test("An unknown count leaves nothing until the next period")
    func unknown() {
        var ledger = MirrorLedger(nil, nil, periodStart: may)
        ledger.set(isUnknown: true, for: "m")
        #expect([send(1, in: &ledger), ledger.follow(periodStart: june), send(1, in: &ledger)] == [false, true, true])
    }
}
