import Logging
import Membership
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Transport
import Workers

/// Bans nodes that come back with an expired membership certificate. A certificate expires when its node has been away
/// for a year. Only the founder issues these bans, and only if the network requires invites.
///
/// A node is banned only when it comes back, since a ban also breaks the links to the node's files.
struct ExpiredMemberBans: Service {
    let inbox: Inbox
    let identity: Identity
    let currentNetwork: CurrentNetwork
    let writeQueue: DurableWriteQueue
    let saved: CertificateTerms
    let interval: Duration
    let logger: Logger

    static let usualInterval = Duration.seconds(60)
    static let reason =
        "Its certificate has expired, because it was away for a year. The founder's operator renews it with "
        + "`\(program) ban --undo`."

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var terms = saved
            await Worker().run(after: interval) {
                guard currentNetwork.membership.founder == identity.nodeID else { return interval }
                guard let membership = await inbox.ask({ $0.membership }) else { return nil }
                let before = terms
                check(membership, &terms)
                guard terms != before else { return interval }
                // If the record cannot be saved, the days since the last save are not counted after a restart.
                try? await writeQueue.perform { [text = terms.text] in try $0.set(text, for: .certificateTerms) }
                return interval
            }
        }
    }

    private func check(_ membership: MembershipProtocol, _ terms: inout CertificateTerms) {
        let rules = membership.rules
        for banned in membership.banned { terms.noteExclusion(of: banned.node) }
        let members = membership.members.filter { $0.isPresent || $0.condition == .left }
        let expired = terms.update(with: members.map(CertificateTerms.Sighting.init), at: SystemClock.wallTime)
        guard !(rules.isOpen ?? currentNetwork.isOpen) else { return }
        let banned = Set(rules.bans.filter { $0.issuer == identity.nodeID }.map(\.subject))
        // Members keep a limited number of the founder's bans, and forget the oldest beyond that. So this service
        // leaves half of that number for the operator's own bans.
        let room = max(0, NetworkRules.Limits().bans / 2 - banned.count)
        for (node, end) in expired.filter({ !banned.contains($0.key) }).prefix(room) {
            guard let ban = rules.draftBan(of: node, reason: Self.reason, includingInvited: false, at: end) else {
                preconditionFailure("the reason is short and printable")
            }
            logger.notice("A node came back with an expired certificate, and is banned.", metadata: ["node": "\(node)"])
            inbox.post(.rules([identity.sign(ban).part(NetworkStatement.ban)]))
        }
    }
}

extension CertificateTerms.Sighting {
    fileprivate init(_ member: Member) {
        let card = member.card.value
        self.init(
            node: member.id, hasLeft: member.condition == .left, isHeard: member.heard != nil,
            signedAt: WallTime(milliseconds: Int64(clamping: card.version)),
            invitation: card.certificate.map { ($0.issuer, $0.issuedAt) })
    }
}
