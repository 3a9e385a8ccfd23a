import Foundation
import Primitives

/// The founder's record of how long each member has been away. A member's certificate is renewed on each day on which
/// the member is present. The certificate expires after `term` days of absence.
///
/// A day counts only if this node runs and reaches another member on that day. So neither a wrong clock nor this node's
/// own absence makes certificates expire.
struct CertificateTerms: Codable, Equatable, Sendable {
    /// The facts about one member that is present or has left.
    struct Sighting: Sendable {
        let node: NodeID
        var hasLeft = false
        /// Whether a message has come from the member itself. A card alone does not prove presence, since another node
        /// can pass on a very old card.
        var isHeard = false
        /// When the member signed its card.
        var signedAt: WallTime
        /// The member's inviter, and the time at which the inviter signed the member's certificate.
        var invitation: (inviter: NodeID, at: WallTime)?
    }

    private struct Term: Codable, Equatable {
        var renewedOn: Int64
        var daysAway = 0

        var hasExpired: Bool { daysAway >= CertificateTerms.term }
        var end: WallTime { WallTime(milliseconds: (renewedOn + Int64(CertificateTerms.term)) * millisecondsPerDay) }
    }

    /// The number of days for which a certificate stays valid while its node is away.
    static let term = 365
    /// The maximum number of members in the record. The certificates of any further members do not expire.
    static let limit = 20_000
    private static let millisecondsPerDay: Int64 = 86_400_000

    private var countedDay: Int64?
    /// The term of each member's certificate, keyed by the member's ID.
    private var terms: [String: Term] = [:]

    /// - Parameter text: the saved text.
    init(_ text: String?) {
        if let known = text.flatMap({ try? JSONDecoder().decode(Self.self, from: Data($0.utf8)) }) { self = known }
    }

    /// The text to save.
    var text: String? { (try? JSONEncoder().encode(self)).map { String(decoding: $0, as: UTF8.self) } }

    /// Renews the certificates of the present members. Returns the nodes that have used an expired certificate, each
    /// with the time at which its certificate expired. These nodes are forgotten, so that a new term begins if they are
    /// admitted again.
    mutating func update(with members: [Sighting], at now: WallTime) -> [NodeID: WallTime] {
        let today = now.milliseconds / Self.millisecondsPerDay
        if today != countedDay, members.contains(where: { $0.isHeard && !$0.hasLeft }) {
            countedDay = today
            for node in Array(terms.keys) { terms[node]?.daysAway += 1 }
        }
        var expired: [NodeID: WallTime] = [:]
        for member in members {
            let term = terms["\(member.node)"]
            if let term, term.hasExpired {
                if member.isHeard || member.signedAt >= term.end { expired[member.node] = term.end }
            } else if member.hasLeft {
                terms["\(member.node)"] = nil
            } else if term != nil || terms.count < Self.limit {
                terms["\(member.node)"] = Term(renewedOn: today)
            }
            if let (inviter, at) = member.invitation, let term = terms["\(inviter)"], term.hasExpired, at >= term.end {
                expired[inviter] = term.end
            }
        }
        for node in expired.keys { terms["\(node)"] = nil }
        return expired
    }

    /// Forgets a node that is banned, or whose key is revoked, unless its certificate had expired before. If a revoked
    /// key stayed in the record, a thief could use the key after its certificate has expired, and so get the key
    /// banned. The owner's new key would inherit that ban.
    mutating func noteExclusion(of node: NodeID) {
        if terms["\(node)"]?.hasExpired == false { terms["\(node)"] = nil }
    }
}
