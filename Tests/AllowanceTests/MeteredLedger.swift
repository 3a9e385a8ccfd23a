import Allowance
import Primitives

/// A reference to an `AllowanceMeter`, as in production behind a lock, so that expectations can call methods that
/// change it.
@dynamicMemberLookup
final class MeteredLedger {
    private var meter: AllowanceMeter

    init(_ meter: AllowanceMeter) {
        self.meter = meter
    }

    subscript<Value>(dynamicMember path: KeyPath<AllowanceMeter, Value>) -> Value { meter[keyPath: path] }
    subscript<Value>(dynamicMember path: WritableKeyPath<AllowanceMeter, Value>) -> Value {
        get { meter[keyPath: path] }
        set { meter[keyPath: path] = newValue }
    }

    func reserve(_ size: ByteCount, for kind: TrafficClass) -> Bool { meter.reserve(size, for: kind) }
    func debit(_ size: ByteCount, from kind: TrafficClass) -> Bool { meter.debit(size, from: kind) }
    func release(_ size: ByteCount, of kind: TrafficClass) { meter.release(size, of: kind) }
    func credit(_ size: ByteCount, to kind: TrafficClass, debitedIn periodNumber: UInt32) {
        meter.credit(size, to: kind, debitedIn: periodNumber)
    }
    func spend(_ size: ByteCount, for kind: TrafficClass) -> Bool { meter.spend(size, for: kind) }
    func spendOnDatagram(_ size: ByteCount) -> Bool { meter.spendOnDatagram(size) == .overlay }
    func creditDatagram(_ size: ByteCount, debitedIn periodNumber: UInt32) {
        meter.creditDatagram(size, to: .overlay, debitedIn: periodNumber)
    }
    func admitAnswerToStranger(_ size: ByteCount) -> Bool { meter.admitAnswerToStranger(size) }
    func record(_ sent: ByteCount, likely: ByteCount = .zero, for kind: TrafficClass) -> ByteCount {
        meter.record(sent, likely: likely, for: kind, in: meter.periodNumber)
    }
    func takeRenewal() -> AllowanceSnapshot? { meter.takeRenewal() }
    func takeLeaseReduction(after elapsed: Duration) -> AllowanceSnapshot? { meter.takeLeaseReduction(after: elapsed) }
    func end() { meter.end() }
    func extend(to totals: ClassTotals) { meter.extend(to: totals) }
    func begin(limits: AllowanceLimits, durable: ClassTotals) { meter.begin(limits: limits, durable: durable) }
    func amend(_ limits: AllowanceLimits) { meter.amend(limits) }
    func exceedsLimits(_ size: ByteCount, of kind: TrafficClass) -> Bool { meter.exceedsLimits(size, of: kind) }
    func close() -> AllowanceSnapshot { meter.close() }
    func handOver() -> AllowanceSnapshot { meter.handOver() }
}
