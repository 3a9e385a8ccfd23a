public import Catalogue
public import Primitives

/// The files that an `OutsideHolder` has, is offered, and has to give up.
public struct OutsideCopies: Sendable {
    /// The files that a plan looks at.
    public enum Scope: Sendable { case allFiles, busyFiles }

    private static let busyPlanPause = Duration.milliseconds(900)
    private static let reviewPause = Duration.seconds(2)
    private static let planPause = Duration.seconds(30)
    /// With more postings than this, a further one does not cause a plan at once.
    private static let fewPostings = 10_000

    public private(set) var held: Set<FileID> = []
    /// Those that it may fetch now.
    public private(set) var offered: [Posting] = []
    /// Those of `held` that get readers only after an audit, the latest last.
    private(set) var new: [FileID] = []
    /// An offered file that it is fetching. If it passes an audit, all offered files get readers before they are complete.
    private var begun: FileID?
    private var trusted: Set<FileID> = []
    /// Of the files that it may hold.
    private(set) var lengths: [FileID: ByteCount] = [:]
    /// What it has yet to be told.
    private(set) var order: (take: [Posting], drop: [FileID]) = ([], [])
    private(set) var demand = OutsideDemand()
    /// The sequence numbers of the postings that it has.
    private var told: [FileID: UInt64] = [:]
    private var resting: [FileID: (until: Instant, backoff: Backoff)] = [:]
    private var (reviewDue, planDue, planBegan) = (Instant.zero, Instant.zero, Instant.zero)
    private var needsPlan = false
    private var (scope, busyPlanDue) = (Scope.allFiles, Instant.zero)
    private var postedCount = 0

    var hasOrder: Bool { !order.take.isEmpty || !order.drop.isEmpty }
    var audited: Set<FileID> { new.isEmpty ? held : held.subtracting(new) }
    var filling: Set<FileID> { trusted.intersection(offered.map(\.file) + new) }
    var nextToAudit: FileID? { new.last ?? begun }
    var largest: (ByteCount, FileID)? { held.compactMap { file in lengths[file].map { ($0, file) } }.max(by: <) }

    func isResting(_ file: FileID, at now: Instant) -> Bool { resting[file].map { now < $0.until } ?? false }

    mutating func next(at now: Instant) -> OutsideHolder.Step? {
        guard !hasOrder else { return nil }
        if reviewDue <= now, !needsPlan {
            reviewDue = now + Self.reviewPause
            return .review(all, copies: told.filter { held.contains($0.key) })
        }
        guard needsPlan || busyPlanDue <= now else { return nil }
        scope = exchange(&needsPlan, with: false) ? .allFiles : .busyFiles
        (planBegan, busyPlanDue) = (now, now + Self.busyPlanPause)
        resting = resting.filter { now < $0.value.until + $0.value.backoff.pause }
        return .plan(scope)
    }

    mutating func noteRedirects(of size: ByteCount, latest file: FileID, at now: Instant) {
        if let length = lengths[file] { demand.noteRedirects(of: size, of: file, length: length, at: now) }
    }

    mutating func review(_ permitted: [Posting], stranded: Set<FileID>, postedCount count: Int, at now: Instant) {
        reviewDue = now + Self.reviewPause
        lengths = Dictionary(permitted.map { ($0.file, $0.length) }) { $1 }
        drop(Array(all.filter { lengths[$0] == nil && !stranded.contains($0) }.prefix(OutsideHolder.fileLimit)))
        order.take = Array(
            permitted.filter { held.contains($0.file) && told[$0.file] != $0.sequence }.prefix(OutsideHolder.offerLimit)
        )
        needsPlan =
            !hasOrder && (offered.isEmpty && planDue <= now || count != postedCount && postedCount < Self.fewPostings)
        if needsPlan { postedCount = count }
    }

    mutating func follow(take: [Posting], drop: [FileID], at now: Instant) {
        // Plans take at most a hundredth of the time, or a twentieth for busy files.
        switch scope {
        case .allFiles: planDue = now + max(Self.planPause, (now - planBegan) * 100)
        case .busyFiles: busyPlanDue = now + max(Self.busyPlanPause, (now - planBegan) * 20)
        }
        self.drop(drop)
        (order.take, offered) = (take, offered + take)
        trusted.subtract(take.map(\.file))
        for posting in take { lengths[posting.file] = posting.length }
    }

    /// A holder that has missed an order lists all its files in its next report, so nothing has to be sent again.
    mutating func endOrder(with report: OutsideHolder.Report?, after last: OutsideHolder.Report?, at now: Instant) {
        let taken = exchange(&order, with: ([], [])).take
        guard let report else { return }
        let before = held
        for posting in taken { told[posting.file] = posting.sequence }
        if told.count > 2 * OutsideHolder.fileLimit { told = told.filter { before.contains($0.key) } }
        told.merge(report.sequences) { known, _ in known }
        held = (report.isContinued ? held : []).union(report.files)
        if held.count > OutsideHolder.fileLimit { held = Set(report.files) }
        new = report.files.filter { !before.contains($0) }
        demand.keep(held)
        demand.note(spent: (last ?? report).lendable - report.lendable, at: now)
        for posting in offered where held.contains(posting.file) { demand.busy.note(posting.file, at: now) }
        let hasFinished = !offered.isEmpty && !report.isFetching
        if last.map({ report.lendable / 2 > $0.lendable }) ?? true || hasFinished || !before.isSubset(of: held) {
            planDue = now
        }
        offered.removeAll { held.contains($0.file) }
        let unproven = offered.filter {
            report.isFetching && SupportedFills.servesEarly($0) && !trusted.contains($0.file)
        }
        begun = (taken.first(where: unproven.contains) ?? unproven.first)?.file
        guard hasFinished else { return }
        for file in exchange(&offered, with: []).map(\.file) {
            var backoff = resting[file]?.backoff ?? Backoff(from: .seconds(60))
            let pause = backoff.next(upTo: .seconds(86_400))
            resting[file] = (now + pause, backoff)
        }
    }

    /// Version 0.5.0 passes no audit of an incomplete file.
    mutating func endAudit(isPassed: Bool) {
        if exchange(&new, with: []).isEmpty, begun.take() != nil, isPassed {
            trusted = Set(offered.filter(SupportedFills.servesEarly).map(\.file))
        }
    }

    private var all: [FileID] { held.union(offered.map(\.file)).sorted() }

    private mutating func drop(_ files: [FileID]) {
        order.drop = files
        held.subtract(files)
        offered.removeAll { files.contains($0.file) }
    }
}
