import Allowance
import Foundation
import Overlay
import Primitives
import Storage

extension Period {
    /// Warns if the stored allowance period begins in the future. In that case, the clock is wrong now, or was wrong
    /// when the record was written.
    func warning(at now: WallTime) -> String? {
        guard starts > now + ClockJumpCheck.tolerance else { return nil }
        return
            "The allowance record is for a period that begins on \(starts.date). By this computer's clock, that is in "
            + "the future, so no new allowance is granted before \(ends.date); correct the clock if it is wrong, or "
            + "wait for that date if it was wrong before."
    }
}

extension WallTime {
    /// The date in UTC.
    var date: String {
        Date(timeIntervalSince1970: Double(milliseconds) / 1000).formatted(.iso8601.year().month().day())
    }
}

extension WallTime {
    /// The date and time in UTC, such as `"2026-12-24 at 14:05 UTC"`.
    var minute: String {
        let date = Date(timeIntervalSince1970: Double(milliseconds) / 1000)
        return "\(self.date) at \(date.formatted(.iso8601.time(includingFractionalSeconds: false)).prefix(5)) UTC"
    }
}

extension TrustedClock.Reading {
    /// Explains why a new allowance period does not begin yet although it is due: even a trusted clock can be ahead by
    /// up to `lead`.
    var sentenceOfWaiting: String {
        "A new allowance period is due, but this machine's clock is not synchronised and may be \(lead.inWords) "
            + "ahead. The period begins within that time, and until then readers get what is left of the last one. Wait, or synchronise "
            + "the clock with NTP."
    }
}

extension TrustedClock.Doubt {
    /// A sentence for the operator.
    var sentence: String {
        switch self {
        case .unheard:
            "By this machine's clock, a new allowance period is due. It begins when neighbours confirm the time, or "
                + "after \(StartupClockCheck.patience.inWords), and until then readers get what is left of the last one. Wait, or "
                + "synchronise the machine's clock with NTP."
        case .neighbours(let gap, let count):
            "The clock is \(gap.inWords) \(gap > .zero ? "ahead of" : "behind") what \(count) "
                + "\(count == 1 ? "neighbour says" : "neighbours say"), so allowance periods follow the earlier time; correct the "
                + "clock."
        case .jump(let gap):
            "The clock was set \(gap > .zero ? "ahead" : "back") by \(gap.inWords) while the node ran, so the node "
                + "does not rely on it to begin an allowance period; correct the clock, or restart the node if the "
                + "clock is right."
        }
    }
}

extension DamageReport {
    /// Says which records were lost and what to do; nil if no records were lost.
    /// - Parameter isRepaired: whether the records of the vault have taken their place.
    func sentence(path: String, isRepaired: Bool = false) -> String? {
        guard !isNone else { return nil }
        let parts = [
            part(holdings.count, "record of a file", "records of files"),
            part(progress.count, "progress record", "progress records"),
            part(news, "statement about a member", "statements about members"),
            part(certificates, "certificate", "certificates"), part(invites, "invite", "invites"),
            part(withdrawals, "withdrawal", "withdrawals"), part(denials, "denial", "denials"),
            part(privateLinks, "link to a private file", "links to private files"),
            part(websiteRecords, "record of the website", "records of the website"),
            part(others, "other record", "other records"),
        ]
        return "\(path) was damaged, and these records were set aside: "
            + "\(parts.compactMap(\.self).joined(separator: ", ")); check the disk"
            + (isRepaired
                ? ". The node has got its own records back from its vault."
                : ". The node gets its own records back from its vault, if it has one. After that, repeat the posts, invites and denials that are missing.")
    }

    private func part(_ count: Int, _ one: String, _ many: String) -> String? {
        count == 0 ? nil : "\(count) \(count == 1 ? one : many)"
    }
}
