public import Primitives

/// Four weeks of traffic: the last minute by the second, and older times ever more roughly.
public struct TrafficHistory: Equatable, Sendable {
    private struct Sample: Equatable {
        var at: Int64
        /// The bytes since the history began.
        var total: Double
    }

    static let day: Int64 = 86_400_000
    /// The longest time between two samples while the node runs, in milliseconds.
    static let step = day / 8
    private static let memory = 28 * day
    /// Thinning keeps fewer samples than this.
    private static let sampleLimit = 1024

    private var samples: [Sample] = []

    public init() {}

    /// The time that the history covers.
    public var age: Duration { .milliseconds(length) }

    var length: Int64 { min(Self.memory, (samples.last?.at ?? 0) - (samples.first?.at ?? 0)) }

    /// Adds the bytes since the last call. The first call only begins the history.
    /// - Parameter wasObserved: whether the traffic since then is known. If not, whole days of that time are left out.
    public mutating func add(_ size: ByteCount, at time: WallTime, wasObserved: Bool = false) {
        let now = time.milliseconds
        guard let last = samples.last else { return samples.append(Sample(at: now, total: 0)) }
        var shift = wasObserved ? 0 : (now - last.at - 1) / Self.day * Self.day
        if now <= last.at { shift = now - last.at - 1 }
        if shift != 0 { for index in samples.indices { samples[index].at += shift } }
        samples.append(Sample(at: now, total: last.total + Double(max(0, size.bytes))))
        thin(at: now)
    }

    /// The bytes between two times, in milliseconds before the last sample.
    func bytes(from older: Int64, to newer: Int64 = 0) -> Double { total(ago: newer) - total(ago: older) }

    func bytes(from older: WallTime, to newer: WallTime) -> Double {
        let last = samples.last?.at ?? 0
        return bytes(from: max(0, last - older.milliseconds), to: max(0, last - newer.milliseconds))
    }

    private func total(ago: Int64) -> Double {
        guard let first = samples.first, let last = samples.last else { return 0 }
        let time = last.at - ago
        guard time > first.at else { return first.total }
        var (low, high) = (0, samples.count - 1)
        while high - low > 1 {
            let middle = (low + high) / 2
            if samples[middle].at < time { low = middle } else { high = middle }
        }
        let (before, after) = (samples[low], samples[high])
        return before.total + (after.total - before.total) * Double(time - before.at) / Double(after.at - before.at)
    }

    private mutating func thin(at now: Int64) {
        var kept = [samples[0]]
        for (sample, next) in zip(samples.dropFirst(), samples.dropFirst(2)) {
            if now - sample.at >= Self.memory {
                kept = [sample]
            } else if next.at - kept[kept.count - 1].at > min(Self.step, (now - next.at) / 8) {
                kept.append(sample)
            }
        }
        samples = kept + samples.suffix(1)
    }
}

extension TrafficHistory: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(short: UInt64(samples.count))
        guard let last = samples.last else { return }
        writer.write(WallTime(milliseconds: last.at))
        for (sample, next) in zip(samples, samples.dropFirst()).reversed() {
            writer.write(short: UInt64(next.at - sample.at))
            writer.write(short: UInt64(ByteCount(clamping: next.total - sample.total).bytes))
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let count = try reader.shortUInt64()
        guard count <= Self.sampleLimit else { throw .malformed("too many samples") }
        guard count > 0 else { return }
        var sample = Sample(at: try reader.wallTime().milliseconds, total: 0)
        var newestFirst = [sample]
        for _ in 1..<count {
            let gap = try reader.shortUInt64()
            guard gap > 0, gap <= WallTime.latest.milliseconds else { throw .malformed("samples out of order") }
            sample = Sample(at: sample.at - Int64(gap), total: sample.total - Double(try reader.shortUInt64()))
            newestFirst.append(sample)
        }
        samples = newestFirst.reversed().map { Sample(at: $0.at, total: $0.total - sample.total) }
    }
}
