public import Catalogue
public import Membership
import Primitives

/// Changes who belongs to the network.
public protocol MemberOperations: Sendable {
    /// Makes an invite that can be used this many times within its lifetime.
    func invite(uses: Int, lifetime: Duration, for purpose: InvitePurpose?) async throws -> String
    /// The invites that this node made and that can still be used, ordered by expiry.
    func invites() async throws -> [InviteUsageView]
    /// Revokes invites. `RevocationRequest` describes how they are named. Revokes nothing unless each word identifies
    /// exactly one invite. Returns the invites as they were before.
    func revoke(_ words: [String]) async throws -> [InviteUsageView]
    /// Joins the network of a peer, named by address, URL or invite.
    func join(_ peer: String, isFromWebsite: Bool) async throws -> JoinResult
    /// Signs a statement about the network, and passes it on to the other members. Returns once it is on disk.
    func publish(_ draft: NetworkStatement) async throws
    /// Hands over copies to other members for at most the given time, then leaves the network and stops the node.
    /// Returns how many files were handed over, and which were not.
    func leave(within: Duration) async throws -> HandoverProgress
}

extension NodeOperations {
    public func invite(_ question: InviteRequest) async throws -> InviteView {
        guard (1...InviteRequest.mostUses).contains(question.uses) else {
            throw AdminError(
                .unusable, "An invite can be used 1 to \(InviteRequest.mostUses) times; say how often with --uses.")
        }
        guard (1...InviteRequest.longestLifetimeSeconds).contains(question.lifetimeSeconds) else {
            throw AdminError(.unusable, "An invite is valid for at most 31 days; give a shorter time with --expires.")
        }
        let lifetime = Duration.seconds(question.lifetimeSeconds)
        let invite = try await members.invite(uses: question.uses, lifetime: lifetime, for: question.purpose)
        return InviteView(invite: invite, uses: question.uses, expires: await reading().facts.wallClock + lifetime)
    }

    public func ban(_ question: BanRequest) async throws -> BanView {
        let before = await reading()
        let draft = try question.isUndone ? before.pardon(question) : before.ban(question)
        try await members.publish(.ban(draft))
        let after = await reading()
        // The draft has no signature, so the network's rules would not recognise it. The view needs the signed ban.
        let signed = after.rules.bans.first { $0.subject == draft.subject && $0.issuer == draft.issuer }
        var view = after.view(signed ?? draft)
        if question.isUndone { view.stillBannedBy = after.ban(of: draft.subject)?.by }
        return view
    }

    public func amend(_ question: CharterRequest) async throws -> CharterView {
        try await members.publish(.charter(reading().charter(after: question)))
        return await reading().charter()
    }

    public func leave(_ question: LeaveRequest) async throws -> LeavingView {
        guard (0...LeaveRequest.longestSeconds).contains(question.withinSeconds) else {
            throw AdminError(.unusable, "Leaving takes at most a day; give a shorter time with --within.")
        }
        try await reading().checkCanLeave(handingOver: question.withinSeconds > 0)
        return LeavingView(try await members.leave(within: .seconds(question.withinSeconds)))
    }
}
