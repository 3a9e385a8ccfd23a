public import Primitives
public import Routing

// A mirror cannot be told anything, and reports nothing. Readers cause its checks, and its report is what those have shown.
// See Sources/Design/Outside.md#mirrors.
extension OutsideHolder {
    public struct Mirror: Sendable {
        public var amount: MirrorAmount
        public var place: Place?
        public var families = AddressFamilies.v4
        public internal(set) var copies = MirrorCopies()
        /// Why it does not answer.
        public internal(set) var silence: String?
        /// The files of the latest reader who was sent there, and of the latest who could have been.
        var (sent, read): (MirrorCopy?, MirrorCopy?)
        /// How many downloads it could not take since the node has started.
        public internal(set) var missed: [MirrorMiss: Int] = [:]
        /// How many it has got although it was slow for them.
        public internal(set) var slowed = 0
        var pace = MirrorPace()
        /// What readers of long files were sent there for since the last sample.
        var unsampled = ByteCount.zero

        /// - Parameter checked: from `MirrorCopies.checked` before a restart.
        public init(_ amount: MirrorAmount, checked: [(copy: MirrorCopy, marks: [UInt64])] = []) {
            self.amount = amount
            for (copy, marks) in checked { copies.restore(marks, of: copy) }
        }

        /// How long its answers take, if that is too long.
        public var slowness: Duration? { pace.slowness }
        public var limitedAt: Instant? { pace.limitedAt }

        var report: Report {
            var report = Report()
            (report.place, report.families, report.share, report.lendable) = (
                place, families, amount.share, amount.remaining
            )
            return report
        }
    }

    /// The least and the most that a reader waits for a probe.
    static let probeTimeout = URLProofs.answerPatience
    public static let longestProbe = Duration.seconds(10)
    /// Below this speed, the router gives it few readers of long files.
    private static let slowLine = BitRate.megabits(8)
    /// Only a sample shows that a crowd has filled its line. Long files need few audits of blocks, which leaves room for samples.
    private static let resampling = (
        least: ByteCount.mebibytes(8), spacing: ByteCount.mebibytes(256), pause: Duration.seconds(10)
    )

    public init(_ id: NodeID, _ mirror: Mirror, at now: Instant) {
        self.init(id, at: now)
        (self.mirror, report, audits) = (mirror, mirror.report, OutsideAudits(hasHadFirst: true))
    }

    /// A reader waits so long for a probe. While one is later, the mirror gets only the readers whom this node cannot afford.
    public var probePatience: Duration { mirror?.pace.patience ?? Self.probeTimeout }

    /// Nil unless its line is slow.
    public var throttledSpeed: BitRate? {
        sample?.speed.flatMap { $0.isMeasured && $0.expected < Self.slowLine ? $0.expected : nil }
    }

    func isLate(at now: Instant) -> Bool {
        mirror?.copies.running.contains { $0.kind == .probe && now - max($0.began, heardAt) >= probePatience } == true
    }

    func isSlow(for length: ByteCount) -> Bool {
        mirror?.slowness != nil || throttledSpeed.map { Double(length.bytes) > $0.bytesPerSecond } == true
    }

    // MARK: Sending a reader

    /// Call this when the router has chosen the mirror. The reader then waits until `isConfirmed` knows.
    /// - Returns: the time from which a probe counts for this reader.
    public mutating func confirm(_ copy: MirrorCopy, at now: Instant) -> Instant {
        let since = mirror?.pace.earliestProbe(of: copy.file, at: now) ?? now
        if isConfirmed(copy, since: since) == nil { mirror?.copies.probe(copy, isWanted: true) }
        return since
    }

    /// Whether the mirror still has the version that was checked; nil until a probe has shown that.
    public func isConfirmed(_ copy: MirrorCopy, since: Instant, forBrowser: Bool = false) -> Bool? {
        guard report != nil, case .right(let version) = mirror?.copies.state(of: copy),
            version.suitsBrowsers || !forBrowser
        else { return false }
        return mirror?.pace.counts(mirror?.copies.probeTime(of: copy), since: since)
    }

    /// Call this after a fault. That of a file which its owner has replaced or withdrawn is not the mirror's.
    public mutating func note(_ copy: MirrorCopy, isCurrent: Bool) { mirror?.copies.note(copy, isCurrent: isCurrent) }

    /// Counts a reader who is about to be sent there. Returns false if the amount does not allow that.
    public mutating func admit(_ reader: UInt64?, for size: ByteCount, of copy: MirrorCopy) -> Bool {
        guard mirror?.amount.take(size, for: reader) == true else { return false }
        mirror?.sent = copy
        if isSlow(for: copy.length) {
            mirror?.slowed += 1
            if let count = mirror?.missed[.slow], count > 0 { mirror?.missed[.slow] = count - 1 }
        }
        if size >= Self.resampling.least { mirror?.unsampled += size }
        audits.noteRedirects(of: size, latest: copy.file)
        return true
    }

    // MARK: Requests

    mutating func nextRequest(at now: Instant) -> MirrorRequest? {
        if exchange(&isWanted, with: false) || contactDue <= now {
            let isSilent = report == nil
            let isWell = !isSilent && mirror?.copies.needsAnotherLook(at: now) == false && mirror?.slowness == nil
            contactDue = now + (isWell ? Self.idlePause : retryPause(at: now))
            mirror?.copies.lookAround(isSilent: isSilent, at: now)
        }
        guard mirror?.pace.mayAsk(at: now) == true, let isLimited = mirror?.pace.isLimited(at: now) else { return nil }
        while let request = mirror?.copies.next(prefersChecks: isLimited, at: now) ?? nextAudit(at: now)
            ?? nextSample(at: now)
        {
            if mirror?.amount.take(request.size) == true {
                mirror?.pace.noteRequest(at: now)
                return request
            }
            end(request, with: .inconclusive, at: now)
        }
        return nil
    }

    private mutating func nextAudit(at now: Instant) -> MirrorRequest? {
        guard let copy = mirror?.sent.take(), case .right(let version) = mirror?.copies.state(of: copy),
            let audit = audits.next(length: copy.length, lendable: mirror?.amount.remaining ?? .zero, at: now)
        else { return nil }
        if case .auditWhole = audit { return mirror?.copies.begin(.wholeAudit, of: copy, at: now) }
        return version.hasRanges ? mirror?.copies.begin(.blockAudit, of: copy, at: now) : nil
    }

    private mutating func nextSample(at now: Instant) -> MirrorRequest? {
        let isBusy =
            mirror?.unsampled ?? .zero >= Self.resampling.spacing
            && now - (sample?.at ?? .zero) >= Self.resampling.pause
        guard let copy = mirror?.read.take(), isBusy || isSampleDue(at: now),
            copy.length >= SampleRequest.sizes.lowerBound,
            mirror?.copies.running.allSatisfy({ $0.kind == .probe }) == true,
            case .right = mirror?.copies.state(of: copy),
            SampleRequest.size(forShare: mirror?.amount.share ?? .zero) != nil
        else { return nil }
        mirror?.unsampled = .zero
        return mirror?.copies.begin(.sample, of: copy, at: now)
    }

    mutating func end(_ request: MirrorRequest, with answer: MirrorAnswer, at now: Instant) {
        let (wasSlow, answer) = (mirror?.slowness != nil, mirror?.pace.meaning(of: answer, to: request) ?? answer)
        switch answer {
        case .found, .fault: if request.kind == .probe { mirror?.pace.note(answerTo: request, at: now) }
        case .limited:
            mirror?.pace.limitedAt = now
            mirror?.amount.giveBack(request.size)
        case .silent, .busy, .inconclusive: break
        }
        if mirror?.copies.end(request, with: answer, at: now) == true || !wasSlow && mirror?.slowness != nil {
            (changedAt, contactDue) = (now, min(contactDue, now + .seconds(2)))
            mirror?.pace.changedAt = now
        }
        if request.kind == .wholeAudit { audits.endWhole(at: now) }
        var speed: LineSpeed?
        if case .found(_, let found) = answer { speed = found }
        // Checks run side by side, so they can show that a line is fast, but hardly that it has become slow.
        if request.kind == .sample || speed.map({ $0.expected > sample?.speed?.expected ?? .zero }) == true {
            handle(.sampled(speed), at: now)
        }
        switch answer {
        case .inconclusive: break
        case .fault(.unaffordable): mirror?.amount.giveBack(request.size)
        case .found, .fault, .limited, .busy:
            (report, heardAt) = (mirror?.report, now)
            mirror?.silence = nil
        case .silent(let reason):
            guard request.kind == .probe else { return }
            mirror?.silence = reason
            mirror?.copies.dropWaiting()
            noteSilence(at: now)
        }
    }
}

/// Why a mirror could not take a download.
public enum MirrorMiss: Sendable, CaseIterable {
    case lacking, different, browser, ipv6, https, slow, silent
}

extension MirrorRequest {
    /// The most of the file that the mirror sends for it. The few bytes of a probe count as little as the heads of responses do.
    public var size: ByteCount {
        switch kind {
        case .probe: .zero
        case .check, .wholeCheck, .wholeAudit: copy.length
        case .blockAudit: min(copy.length, .kibibytes(24))
        case .sample: seen?.hasRanges == true ? min(copy.length, SampleRequest.sizes.upperBound) : copy.length
        }
    }
}
