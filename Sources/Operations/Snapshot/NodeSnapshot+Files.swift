import Allowance
public import Catalogue
import Membership
import Overlay
public import Primitives

extension NodeSnapshot {

    public func file(_ id: FileID) -> FileDetailView? {
        guard let route = overlay.catalogue.route(of: id) else { return nil }
        let posting = route.posting
        let geometry = posting.geometry
        var members = MemberStates(self)
        return FileDetailView(
            file: view(route, &members), pieceSize: geometry.pieceSize, pieceCount: geometry.count,
            sha256: route.sha256?.hexadecimal, holders: holders(route),
            trackers: overlay.catalogue.trackers(of: id).map(name), withoutCopy: withoutCopy(route),
            reports: facts.reports[id], budget: facts.budgets[id],
            formats: formats(of: link(to: route)), isUntold: posting.staysAtPublisher ? true : nil)
    }

    /// This node's own posting of a file; nil if it offers none.
    public func posting(here id: FileID) -> Posting? { overlay.catalogue.posting(here: id) }

    /// Whether the file is posted here, and none of its pieces is lost.
    public func isWhole(here id: FileID) -> Bool {
        !facts.lostFiles.contains(id) && overlay.catalogue.isPosted(here: id)
            && overlay.catalogue.route(of: id)?.own == .complete
    }

    /// The posting by which this node knows a file, whichever node has signed it.
    public func posting(of id: FileID) -> Posting? { overlay.catalogue.route(of: id)?.posting }

    /// Whether another node has posted the file.
    public func isPostedByMember(_ id: FileID) -> Bool { !overlay.catalogue.postingsByOthers(of: id).isEmpty }

    var fileCounts: FileCounts {
        var counts = FileCounts()
        overlay.catalogue.entries.summarise { _, summary in
            switch summary.state {
            case .own: counts.own += 1
            case .held: counts.held += 1
            case .filling: counts.filling += 1
            case .known: counts.known += 1
            case .unconfirmed: counts.unconfirmed = (counts.unconfirmed ?? 0) + 1
            case .hidden, .ended: break
            }
        }
        return counts
    }

    /// The lengths of all files that are complete here.
    var storedLengths: [ByteCount] {
        var lengths: [ByteCount] = []
        overlay.catalogue.entries.summarise { if $1.state.isComplete { lengths.append($1.length) } }
        return lengths
    }

    var stored: ByteCount { storedLengths.reduce(.zero, +) }

    func view(_ route: FileRoute, _ members: inout MemberStates) -> FileView {
        let posting = route.posting
        return FileView(
            id: posting.file, name: posting.name, mediaType: posting.mediaType, length: posting.length,
            link: link(to: route), publisher: posting.publisher,
            publisherName: members.state(of: posting.publisher, in: self).name,
            isOwn: posting.publisher == facts.id, copy: CopyView(route.own), replicas: replicas(route, &members),
            replicasWanted: Int(posting.replicas),
            replicasPossible: possibleReplicas(of: posting, among: members.present),
            postedAt: posting.postedAt, expires: posting.expires, standing: .offered,
            otherNames: facts.history.otherNames(of: posting.file, besides: posting.name),
            isDeniedForLegalReasons: route.isBlocked ? true : nil, isPrivate: posting.file.isPrivate ? true : nil)
    }

    private func link(to route: FileRoute) -> String {
        let plain = link(to: route.posting.file, name: route.posting.name, for: route.audience)
        return facts.ownersInLinks[route.posting.file].map { plain + "?by=" + $0 } ?? plain
    }

    func view(_ ended: DelistedFile) -> FileView {
        let posting: Posting?
        let withdrawnAt: WallTime?
        let at: WallTime
        switch ended.knownDetails {
        case .posting(let known): (posting, withdrawnAt, at) = (known, nil, known.postedAt)
        case .withdrawal(let when): (posting, withdrawnAt, at) = (nil, when, when)
        }
        let publisher = posting?.publisher ?? facts.id
        let name = posting?.name ?? facts.withdrawnNames[ended.file] ?? ""
        let expired = posting == nil ? expiry(of: ended.file) : nil
        return FileView(
            id: ended.file, name: name, mediaType: posting?.mediaType ?? "", length: posting?.length ?? .zero,
            link: link(to: ended.file, name: name), publisher: publisher, publisherName: self.name(of: publisher).name,
            isOwn: publisher == facts.id, copy: CopyView(state: .none), replicas: 0, replicasWanted: 0, postedAt: at,
            expires: posting?.expires ?? expired, standing: expired == nil ? FileView.Standing(ended.ending) : .expired,
            otherNames: facts.history.otherNames(of: ended.file, besides: name), withdrawnAt: withdrawnAt,
            isDeniedForLegalReasons: ended.ending == .denied(.legal) ? true : nil,
            isPrivate: ended.file.isPrivate ? true : nil)
    }

    /// How many complete copies there are on nodes that answer, besides the publisher's own.
    func replicas(_ route: FileRoute) -> Int {
        var members = MemberStates(self)
        return replicas(route, &members)
    }

    private func replicas(_ route: FileRoute, _ members: inout MemberStates) -> Int {
        let publisher = route.posting.publisher
        let others = route.holders.count {
            $0.isComplete && $0.id != publisher && members.state(of: $0.id, in: self).counts
        }
        return others + (route.own == .complete && publisher != facts.id ? 1 : 0)
    }

    private func holders(_ route: FileRoute) -> [HolderView] {
        var holders = route.holders.filter { $0.id != facts.id }.map { holder(route, $0.id, $0.isComplete) }
        if route.own != .none { holders.append(holder(route, facts.id, route.own == .complete)) }
        return holders.filter(\.isPublisher) + holders.filter { !$0.isPublisher }
    }

    private func holder(_ route: FileRoute, _ id: NodeID, _ isComplete: Bool) -> HolderView {
        let isThisNode = id == facts.id
        let member = overlay.membership[id]
        return HolderView(
            node: name(of: id), isComplete: isComplete,
            isAlive: isThisNode || member.map(answers) == true, isPublisher: id == route.posting.publisher,
            isThisNode: isThisNode, place: isThisNode ? facts.place : member?.card.value.place,
            remaining: isThisNode ? usage.remaining : member?.status?.value.remaining.byteCount)
    }

    private func listed(_ earlier: Posting, _ posting: Posting) -> Int? {
        guard earlier.audience == posting.audience, case .named(let nodes) = posting.audience else { return nil }
        return nodes.count { $0 != facts.id }
    }

    /// This node's earlier posting of the same content, if there is one.
    func earlierPost(_ earlier: Posting?, followedBy posting: Posting) -> EarlierPostView? {
        earlier.map { earlier in
            EarlierPostView(
                name: earlier.name, mediaType: earlier.mediaType,
                link: link(to: earlier.file, name: earlier.name, for: earlier.audience),
                expires: earlier.expires, expiresNow: posting.expires, listed: listed(earlier, posting))
        }
    }
}

extension FileView.Standing {
    init(_ ending: DelistingReason) {
        switch ending {
        case .withdrawn: self = .withdrawn
        case .expired: self = .expired
        case .denied, .banned: self = .denied
        }
    }
}

extension CopyView {
    init(_ copy: FileRoute.OwnCopy) {
        switch copy {
        case .none: self.init(state: .none)
        case .filling(let pieces): self.init(state: .filling, pieces: pieces.setCount, pieceCount: pieces.count)
        case .complete: self.init(state: .complete)
        }
    }
}
