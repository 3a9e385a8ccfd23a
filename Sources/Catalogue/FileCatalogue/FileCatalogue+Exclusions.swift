internal import OrderedCollections
public import Primitives

/// Excludes members that have sent wrong bytes: no readers are sent to them, and no files are offered to them. This is
/// necessary because browsers do not verify the bytes.
extension FileCatalogue {
    /// If this many nodes among a member and its direct invitees have sent wrong bytes, the member's whole branch is
    /// excluded. One or two such nodes may just have faulty machines.
    public static let liarsPerInviter = 3

    /// Whether the member gets no readers and no files. A member is excluded if it has sent wrong bytes, or if its
    /// whole branch is excluded (see `liarsPerInviter`).
    public func isExcluded(_ id: NodeID) -> Bool {
        if misbehaviourLog.hasSentWrongBytes(id) { return true }
        guard !invitersOfLiars.isEmpty, let lineage = members.invitations?.lineage(of: id) else { return false }
        return lineage.contains(where: invitersOfLiars.contains)
    }

    /// How much longer the member is excluded for wrong bytes that it has sent itself; nil if it has sent none.
    public func remainingExclusion(of id: NodeID, at now: Instant) -> Duration? {
        guard let end = misbehaviourLog.caught[id]?.excludedUntil, let wall = clock.wall(at: now) else { return nil }
        return end - wall
    }

    /// Whether clients can be sent to this member's copy, so that it counts as one of the wanted copies.
    func isUsable(_ id: NodeID, of entry: FileEntry) -> Bool { isBelieved(id, of: entry) && !isExcluded(id) }

    /// Updates routes and copy counts when a member's exclusion for its own wrong bytes begins or ends.
    mutating func exclusionChanged(of member: NodeID) {
        sweep(.exclusion(of: member))
        recount(member)
        findInvitersOfLiars()
    }

    /// Updates `invitersOfLiars`. Call this when the list of members that sent wrong bytes changes, or when the invite
    /// tree changes. This node and its own inviters are never blamed for their invitees.
    mutating func findInvitersOfLiars() {
        guard let tree = members.invitations, !(misbehaviourLog.caught.isEmpty && invitersOfLiars.isEmpty) else {
            return
        }
        var counts: [NodeID: Int] = [:]
        for member in misbehaviourLog.caught.keys where misbehaviourLog.hasSentWrongBytes(member) {
            for node in tree.lineage(of: member)?.prefix(2) ?? [] { counts[node, default: 0] += 1 }
        }
        let inviters = Set(counts.filter { $0.value >= Self.liarsPerInviter }.keys)
            .subtracting(tree.lineage(of: own) ?? [own])
        guard inviters != invitersOfLiars else { return }
        for inviter in inviters.subtracting(invitersOfLiars).sorted() { turn.actions.append(.invitedLiars(inviter)) }
        invitersOfLiars = inviters
        sweep(.exclusion(of: nil))
    }

    mutating func followExclusion(of member: NodeID?, for file: FileID) {
        if let member, files[file]?.heard(from: member) == nil { return }
        markRouteChanged(file)
        if member == nil, files[file]?.placement != nil { timers.add(.updateCopies(file), at: now) }
    }

    /// The copies that can be audited: other members' copies of files that this node has too. Only files for
    /// the whole network are included, because any member may be asked to audit a copy. Of many files, a sample is taken.
    public var auditableCopies: [(posting: Posting, announcement: HolderAnnouncement)] {
        files.sample(.stored, at: now).flatMap { file -> [(posting: Posting, announcement: HolderAnnouncement)] in
            guard let route = route(of: file), route.isAuditable, let entry = files[file] else { return [] }
            return entry.heard.filter { [.complete, .filling].contains($0.state) && $0.holder != own }
                .map { (route.posting, $0.announcement.value) }
        }
    }
}

extension FileRoute {
    /// Whether this node can start audits of the file's other holders.
    public var isAuditable: Bool {
        own == .complete && posting.audience == .network && !posting.file.isPrivate && posting.length > .zero
    }
}
