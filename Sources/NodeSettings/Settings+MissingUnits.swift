import Catalogue
import Primitives

/// Finds amounts with a missing unit: `--daily 50` means 50 bytes, but the operator probably wanted 50 megabytes.
extension Settings {
    /// The smallest plausible amount. A smaller one is not enough to answer a single reader, so its unit is probably
    /// missing. The whole allowance has a minimum of its own (`quotaMinimum`).
    static let amountMinimum = ByteCount(100_000 as Int64)
    static let rateMinimum = BitRate(bitsPerSecond: 10_000)

    /// The settings with amounts that are too small, each with a sentence that says so.
    var tinyAmounts: [(key: Key, sentence: String)] {
        let (share, daily, keep, disk, rate) = (self.share, self.daily, self.keep, self.disk, self.rate)
        var found: [(key: Key, sentence: String)] = []
        if share < Self.amountMinimum {
            found.append((Key.share, Self.sentence(on: share, atMost: self.allowance.limit)))
        }
        if let daily, daily < Self.amountMinimum {
            // At most a tenth of the share is suggested, since a higher daily limit would hardly limit anything.
            found.append((Key.daily, Self.sentence(on: daily, each: " a day", atMost: share / 10)))
        }
        if let keep, keep > .zero, keep < Self.amountMinimum {
            found.append((Key.keep, Self.sentence(on: keep, atMost: share)))
        }
        if let disk, disk > .zero, disk < Self.amountMinimum { found.append((Key.disk, Self.sentence(on: disk))) }
        if let rate, rate < Self.rateMinimum {
            let start = "\(rate) a second is too little for a node to work with; "
            let isUnitMissing = rate.bitsPerSecond < 1000
            let end = isUnitMissing ? "did you mean \(rate.bitsPerSecond)Mbit?" : "give it at least \(Self.rateMinimum)"
            found.append((Key.rate, start + end))
        }
        if policy.longestFile < ByteCount(1000 as Int64) {
            let size = policy.longestFile
            found.append((Key.accept, "\(size) is too little for any useful file; did you mean \(size.bytes)MB?"))
        }
        return found
    }

    /// - Parameters:
    ///   - each: the period of the amount, such as `" a day"`.
    ///   - most: GB is suggested only if the amount in GB would not exceed this.
    static func sentence(
        on amount: ByteCount, each period: String = "", atMost most: ByteCount = .max,
        atLeast least: ByteCount = amountMinimum, ending: String = ""
    ) -> String {
        let start = "\(amount)\(period) is too little for a node to work with; "
        guard amount < ByteCount(1000 as Int64) else { return start + "give it at least \(least)" }
        let unit = ByteCount.gigabytes(amount.bytes) <= most ? "GB" : "MB"
        return start + "did you mean \(amount.bytes)\(unit)\(ending)?"
    }
}
