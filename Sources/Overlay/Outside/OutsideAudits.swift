import Primitives

/// When an `OutsideHolder` is audited. A liar could leave short ranges alone, so some audits are whole downloads. Apart from the first
/// of each kind, and from one block for new files, they take 2 % of what readers were sent there for.
struct OutsideAudits: Sendable {
    /// A block costs the holder 25 kB, which is 1.2 % of this.
    private static let blockSpacing = ByteCount.mebibytes(2)
    /// So many downloads pay for the first whole one, and for each further one.
    private static let downloads: (first: Int64, further: Int64) = (2, 125)

    private var (sinceBlock, sinceWhole) = (ByteCount.zero, ByteCount.zero)
    private var hasHadFirst: Bool
    private(set) var latest: FileID?
    private var blockAt = Instant.zero
    private var isDownloading = false
    /// Anybody can cause redirects without following them.
    private var wholePause = Backoff(from: .seconds(60))

    init(hasHadFirst: Bool = false) { self.hasHadFirst = hasHadFirst }

    mutating func noteRedirects(of size: ByteCount, latest file: FileID) {
        (sinceBlock, sinceWhole, latest) = (min(sinceBlock + size, .max / 4), min(sinceWhole + size, .max / 4), file)
    }

    /// - Parameter length: that of `latest`.
    mutating func next(new: FileID? = nil, length: ByteCount?, lendable: ByteCount, at now: Instant) -> OutsideHolder
        .Step?
    {
        let isDue = sinceBlock >= Self.blockSpacing && now - blockAt >= .seconds(2)
        if let file = new ?? (isDue ? latest : nil) {
            (sinceBlock, blockAt) = (.zero, now)
            return .auditBlock(of: file)
        }
        let downloads = hasHadFirst ? Self.downloads.further : Self.downloads.first
        // A small holder is spared, but not one that only says so.
        guard !isDownloading, wholePause.isOver(at: now), let latest, let length,
            length <= min(sinceWhole / downloads, max(lendable, sinceWhole) / 20)
        else { return nil }
        (sinceWhole, isDownloading, hasHadFirst) = (.zero, true, true)
        return .auditWhole(latest)
    }

    mutating func endWhole(at now: Instant) {
        isDownloading = false
        wholePause.begin(upTo: .seconds(6 * 3600), at: now)
    }
}
