public import Primitives

/// Unsigned statements by this node, which replace its earlier ones.
extension NetworkRules {
    /// Bans a node. If this node has banned it before, the new ban keeps the start time of the old one.
    /// - Returns: nil if the reason is too long or not printable.
    public func draftBan(
        of subject: NodeID, reason: String, includingInvited: Bool, at now: WallTime
    ) -> Ban? {
        let earlier = bans.first { $0.subject == subject && $0.issuer == own }
        return Ban(
            subject: subject, issuer: own, network: founder, sequence: nextVersion(about: subject, at: now),
            at: earlier?.at ?? now, includesInvited: includingInvited, reason: reason)
    }

    /// Lifts this node's ban against `subject`, and exempts `subject` from this node's bans against its inviters. A
    /// pardon by the founder also overrides the deputies' bans.
    public func draftPardon(of subject: NodeID, at now: WallTime) -> Ban? {
        Ban(
            subject: subject, issuer: own, network: founder, sequence: nextVersion(about: subject, at: now), at: now,
            isLifted: true)
    }

    /// - Returns: nil if there are too many deputies.
    public func draftCharter(isOpen: Bool, deputies: [NodeID], at now: WallTime) -> Charter? {
        Charter(
            issuer: own, network: founder, version: nextVersion(about: founder, at: now), isOpen: isOpen,
            deputies: deputies)
    }

    /// The version for a new statement about `subject`: higher than the versions of all statements that the new one
    /// must override.
    private func nextVersion(about subject: NodeID, at now: WallTime) -> UInt64 {
        let issuers = [own, founder] + deputies
        let last = statements(about: subject).filter { issuers.contains($0.value.key.issuer) }.map(\.value.version)
            .max()
        return StatementVersion.next(after: last ?? 0, at: now)
    }
}
