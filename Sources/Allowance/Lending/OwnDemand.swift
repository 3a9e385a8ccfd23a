public import Primitives

/// What a node has learned about the readers of the files that were posted there. It is stored on disk.
///
/// The demand is a moving average over the time in which the node ran, so a wrong wall clock cannot erase it.
public struct OwnDemand: Hashable, Sendable {
    /// The bytes that the readers took from any node, and the time in which they did. Both fade at the same rate.
    public private(set) var taken: ByteCount
    public private(set) var observed: Duration
    /// The bytes that this node itself sent them in the period that began at `periodStarts`.
    public private(set) var served: ByteCount
    public private(set) var periodStarts: WallTime
    /// The bytes that they took from any node in that period, and in the one before.
    public private(set) var inPeriod: ByteCount
    public private(set) var inLastPeriod: ByteCount
    /// The length of the files in `taken`, averaged over its bytes.
    public private(set) var length: ByteCount

    /// The time over which demand is averaged. Just before the next episode of a weekly show, the average is still
    /// three quarters of the true rate, which the margin covers.
    private static let memory = Duration.seconds(14 * 86_400)
    /// The readers of a shorter time are taken for those of a whole day.
    private static let shortestObservation = Duration.seconds(86_400)
    /// So few downloads are taken for those of all of `memory`, however young the node is. With twice as many, it is a quarter of it.
    private static let fewDownloads = 4.0
    /// What the last period's readers would cost again: their bytes, packet headers, and the copy of a new file.
    private static let percentOfLastPeriod: Int64 = 112
    /// About what `observed` has faded to after a day.
    private static let firstDay = shortestObservation * 9 / 10
    /// A node keeps at least this many times the expected demand.
    private static let margin = 1.5
    /// The same against members that borrow back what they have lent.
    private static let leastMargin = 1.4
    /// For surprises, a node keeps a part of what it may send to readers. The part falls in this range as time runs out.
    private static let floor = 1.0 / 16...1.0 / 4
    /// Readers come in bursts, so the last hour of a month may need as much as its last day.
    private static let leastPartLeft = 1.0 / 30
    /// A node without files keeps one in this many bytes, in case it posts one after a crowd has taken what is lent.
    private static let partForFirstFile: Int64 = 50

    /// Values out of range are clamped, since they come from the disk.
    public init(
        taken: ByteCount = .zero, observed: Duration = .zero, served: ByteCount = .zero,
        periodStarts: WallTime = WallTime(milliseconds: 0), inPeriod: ByteCount = .zero,
        inLastPeriod: ByteCount = .zero, length: ByteCount = .zero
    ) {
        self.taken = ByteCount(clamping: Double(taken.bytes))
        self.observed = min(max(.zero, observed), Self.memory)
        self.served = ByteCount(clamping: Double(served.bytes))
        self.periodStarts = periodStarts
        self.inPeriod = ByteCount(clamping: Double(inPeriod.bytes))
        self.inLastPeriod = ByteCount(clamping: Double(inLastPeriod.bytes))
        self.length = ByteCount(clamping: Double(length.bytes))
    }

    /// Counts bytes of a file with this length that the readers took.
    /// - Parameter isOwn: whether this node sent them.
    public mutating func add(_ size: ByteCount, of length: ByteCount, fromHere isOwn: Bool, in period: Period) {
        enter(period)
        let (size, before) = (Double(size.bytes), Double(taken.bytes))
        let weighted = Double(self.length.bytes) * before + Double(length.bytes) * size
        self.length = ByteCount(clamping: weighted / max(1, before + size))
        taken = ByteCount(clamping: before + size)
        inPeriod = ByteCount(clamping: Double(inPeriod.bytes) + size)
        if isOwn { served = ByteCount(clamping: Double(served.bytes) + size) }
    }

    /// Has to be called in each period, so that the readers of an earlier one are forgotten.
    public mutating func enter(_ period: Period) {
        guard period.starts != periodStarts else { return }
        (periodStarts, inLastPeriod, inPeriod, served) = (period.starts, inPeriod, .zero, .zero)
    }

    /// Lets time pass. Demand above twice the share is forgotten: the node keeps everything anyway, and one crowd
    /// would otherwise stop it from lending for months.
    public mutating func age(by elapsed: Duration, _ limits: AllowanceLimits, in period: Period) {
        let fading = 1 / (1 + elapsed / Self.memory)
        observed = .milliseconds(Int64(Double((observed + elapsed).wholeMilliseconds) * fading))
        let most = 2 * Double(limits.share.bytes) * (window / (period.ends - period.starts))
        taken = ByteCount(clamping: min(Double(taken.bytes) * fading, most))
    }

    /// The bytes that the readers will probably take in the rest of a period.
    public func expected(in period: Period, at now: WallTime) -> ByteCount {
        ByteCount(clamping: Double(taken.bytes) * period.partLeft(at: now) * ((period.ends - period.starts) / span))
    }

    /// The same with a margin, or what they took in the last period and have not taken again, if that is more.
    public func needed(_ limits: AllowanceLimits, in period: Period, at now: WallTime) -> ByteCount {
        let day = limits.daily == nil ? nil : limits.day?.period
        let forecast = ByteCount(clamping: Self.margin * need(in: day ?? period, at: now))
        return Self.rounded(day == nil ? max(forecast, due(in: period)) : forecast, of: limits.most)
    }

    /// What the readers took in the last period, and have not taken in this one.
    private func due(in period: Period) -> ByteCount {
        var demand = self
        demand.enter(period)
        return max(.zero, demand.inLastPeriod.percent(Self.percentOfLastPeriod) - demand.inPeriod)
    }

    /// Whether so many bytes are probably enough for the rest of a period.
    public func isCovered(by remaining: ByteCount, in period: Period, at now: WallTime) -> Bool {
        Double(remaining.bytes) > need(in: period, at: now)
    }

    public var isOnFirstDay: Bool { observed < Self.firstDay }

    /// Like `expected`, but cautious at the end of a period. On its first day, a node may have seen the readers of only a few
    /// minutes, so it does not count on that end at all.
    private func need(in period: Period, at now: WallTime) -> Double {
        let partLeft = max(period.partLeft(at: now), isOnFirstDay ? 1 : Self.leastPartLeft)
        return partLeft * Double(expected(in: period, at: period.starts).bytes)
    }

    /// How much of what it may send to readers now the node does not lend. It can be more than is left.
    /// - Parameters:
    ///   - hasPosted: whether the node offers any file of its own.
    ///   - members: the number of other members.
    ///   - isLeast: whether to give what is kept even from members that have lent, which has less for surprises.
    public func kept(
        _ limits: AllowanceLimits, _ state: LedgerState, hasPosted: Bool, members: Int, isLeast: Bool = false,
        at now: WallTime
    ) -> ByteCount {
        let due = Self.rounded(due(in: state.period), of: limits.ceiling(.serving))
        guard hasPosted || limits.keep != nil else {
            let most = min(limits.ceiling(.serving), limits.most)
            return limits.daily == nil ? max(most / Self.partForFirstFile, due) : most / Self.partForFirstFile
        }
        // A short history misleads, and a few members cannot make up for that from their own margins.
        let margin =
            (isLeast ? Self.leastMargin : Self.margin) + (Self.shortestObservation / window).squareRoot()
            / Double(max(2, members))
        let ofPeriod =
            limits.keep.map { max(.zero, min($0, limits.share) - served(in: state.period)) }
            ?? max(due, automatic(of: limits.ceiling(.serving), margin, isLeast, in: state.period, at: now))
        guard let day = limits.day?.period, let ceiling = limits.ofDay?.ceiling(.serving),
            let today = limits.roomToday(for: .serving, beside: state.leased)
        else { return ofPeriod }
        let partOfRest = min(1, max(.zero, day.ends - now) / state.period.retryAdvice(at: now))
        let ofDay =
            limits.keep == nil
            ? automatic(of: min(ceiling, limits.ceiling(.serving)), margin, isLeast, in: day, at: now)
            : ByteCount(clamping: Double(ofPeriod.bytes) * partOfRest)
        let inPeriod = limits.roomInPeriod(for: .serving, beside: state.leased)
        return min(inPeriod, today) - min(inPeriod - ofPeriod, today - ofDay)
    }

    private func automatic(
        of ceiling: ByteCount, _ margin: Double, _ isLeast: Bool, in period: Period, at now: WallTime
    ) -> ByteCount {
        let floor = max(Self.floor.lowerBound, isLeast ? 0 : Self.floor.upperBound * period.partLeft(at: now))
        let forReaders = margin * need(in: period, at: now)
        return Self.rounded(ByteCount(clamping: max(forReaders, floor * Double(ceiling.bytes))), of: ceiling)
    }

    /// Whole steps, so that the value does not change with every reading of the clock.
    private static func rounded(_ size: ByteCount, of ceiling: ByteCount) -> ByteCount {
        let step = max(1, ceiling.bytes / 1024)
        return min(ceiling, ByteCount((size.bytes + step - 1) / step * step))
    }

    private var window: Duration { max(observed, Self.shortestObservation) }

    /// The time in which `taken` is assumed to have been taken.
    private var span: Duration {
        let few = min(1, Self.fewDownloads * length.fraction(of: max(taken, ByteCount(1 as Int64))))
        return max(window, Self.memory * (few * few))
    }

    private func served(in period: Period) -> ByteCount { period.starts == periodStarts ? served : .zero }
}

extension ByteCount {
    /// A count from zero to the largest share, so that sums of a few do not overflow.
    public init(clamping bytes: Double) {
        self.init(Int64(Swift.min(Swift.max(0, bytes), Double(AllowanceLimits.largestShare.bytes))))
    }
}
