public import Allowance
public import Catalogue
import Membership
public import Overlay
public import Primitives
import Routing

/// The state of a node at one moment. The answers of the operator's API (the views) are made from it.
public struct NodeSnapshot: Sendable {
    public let facts: NodeFacts
    let overlay: OverlayNode
    let usage: AllowanceSnapshot

    public init(facts: NodeFacts, overlay: OverlayNode, usage: AllowanceSnapshot) {
        self.facts = facts
        self.overlay = overlay
        self.usage = usage
    }

    public func status() -> StatusView {
        let (allowance, waiting) = (allowance(), facts.applications.requests.filter(\.isWaiting))
        return StatusView(
            id: facts.id, name: facts.name, url: facts.url, listen: facts.listen, dataDirectory: facts.dataDirectory,
            software: facts.software, place: facts.place, network: facts.network,
            isFounder: facts.network == facts.id, isOpen: facts.isOpen, startedAt: facts.startedAt,
            members: memberCounts, files: fileCounts, stored: stored, freeDisk: facts.freeDisk,
            share: usage.limits.share, used: usage.spent.sum + usage.reserved.sum, remaining: usage.remaining,
            periodEnds: facts.period.ends, troubles: facts.troubles, door: facts.door, datagrams: facts.datagrams,
            liars: overlay.catalogue.liars.reversed().map {
                FalseDataView(node: name(of: $0.member), misdeeds: FalseDataCounts($0.misdeeds))
            }, outlook: allowance.outlook, today: allowance.today, rateBitsPerSecond: allowance.rateBitsPerSecond,
            silentMembers: silentMembers, roomForOthers: roomForOthers, secureURL: facts.secureURL,
            networkName: facts.networkName, ban: ownBan, reportedFiles: reportedFiles, savings: facts.savings,
            store: facts.store, sources: facts.sources, line: line, recovery: facts.recovery, names: facts.names,
            needsDeputy: needsDeputy ? true : nil,
            requests: waiting.isEmpty ? nil : waiting, ownRequest: facts.ownApplication, move: facts.move,
            support: facts.support == SupportView() ? nil : facts.support, reach: reach,
            unusualReaders: facts.unusualReaders.isEmpty ? nil : facts.unusualReaders,
            clocks: facts.clocks.isEmpty ? nil : Array(facts.clocks.prefix(32)), isCutOff: isCutOff ? true : nil,
            outdatedMembers: outdatedMembers)
    }

    /// The free disk space that this node reports to other members. It includes the space of copies that are no longer
    /// needed.
    private var roomForOthers: ByteCount {
        let (room, isBeyond) = overlay.freeDisk.bytes.addingReportingOverflow(overlay.catalogue.reclaimable.bytes)
        return isBeyond ? .max : ByteCount(room)
    }

    public func peers() -> [PeerView] {
        let misdeeds = Dictionary(uniqueKeysWithValues: overlay.catalogue.liars.map { ($0.member, $0.misdeeds) })
        let others = overlay.membership.members.map { view($0, misdeeds[$0.id]) }
            .sorted { ($0.name, $0.id) < ($1.name, $1.id) }
        return [view(overlay.membership.own, nil)] + others
    }

    public func allowance() -> AllowanceView {
        var view = AllowanceView(
            usage, allowance: facts.allowance, period: facts.period, dayEnds: facts.dayEnds,
            lengths: storedLengths, rate: facts.rate, billing: facts.billing, at: facts.wallClock)
        let (kept, lendable) = (
            min(overlay.keptForOwnFiles, usage.remaining), max(.zero, usage.remaining - overlay.unlent)
        )
        (view.kept, view.lendable, view.keep) = (kept, lendable, overlay.ledger.limits.keep)
        if kept > .zero, kept < usage.remaining, overlay.catalogue.hasPosted { view.outlook?.kept = kept }
        return view
    }

    /// - Parameters:
    ///   - audience: the nodes that may hold copies; nil if the operator named no list.
    ///   - earlier: a file of this node that is probably being posted again. Its posting supplies the defaults for
    ///     `replicas` and `audience`.
    public func estimate(
        length: ByteCount, files: Int = 1, replicas: Int?, for audience: PermittedHolders? = nil,
        after earlier: FileID? = nil
    ) -> EstimateView {
        let posting = earlier.flatMap { overlay.catalogue.route(of: $0)?.posting }
        let audience = audience ?? posting?.audience ?? .network
        let others = overlay.membership.members.filter { audience.permits($0.id) }
        let replicas = audience.limit(replicas ?? posting.map { Int($0.replicas) } ?? facts.replicas, beside: facts.id)
        let (copies, overflow) = length.bytes.multipliedReportingOverflow(by: Int64(replicas))
        return EstimateView(
            length: length, replicas: replicas, otherMembers: others.count(where: answers),
            copies: overflow ? .max : ByteCount(copies), share: usage.limits.share,
            remainingForReplication: usage.remaining(for: .replication), periodEnds: facts.period.ends,
            freeDisk: facts.freeDisk, dayEnds: usage.isBoundToday(.replication) ? facts.dayEnds : nil,
            waitsForReaders: overlay.catalogue.copiesUnread(min(length, .max / 4), inFiles: files) ? nil : true)
    }

    /// A node with the name from its card.
    public func name(of id: NodeID) -> NodeReference {
        let name = id == facts.id ? facts.name : overlay.membership[id]?.card.value.name
        let partners =
            facts.support.supporters.map(\.node) + facts.support.supported.map(\.node)
            + (facts.support.mirrors ?? []).map(\.node)
        return NodeReference(id: id, name: name ?? partners.first { $0.id == id }?.name)
    }

    /// The name of a file that is known here, or was withdrawn here.
    public func name(ofFile file: FileID) -> String? {
        overlay.catalogue.route(of: file)?.posting.name ?? facts.withdrawnNames[file]
    }

    /// The link to a file. It begins with the network's name if there is one, otherwise with this node's URL. Empty if
    /// the file is private and was not posted here.
    /// - Parameter audience: the nodes that may hold the file. If only some members may, the link begins with this
    ///   node's URL, since the network's name can lead readers to any member.
    func link(to file: FileID, name: String, for audience: PermittedHolders = .network) -> String {
        let networkURL = audience == .network ? facts.networkURL : nil
        return link(to: file, name: name, at: networkURL ?? facts.secureURL ?? facts.url)?.description ?? ""
    }

    // MARK: Members

    private var memberCounts: MemberCounts {
        overlay.membership.members.reduce(into: MemberCounts()) { counts, member in
            switch condition(of: member) {
            case .alive:
                counts.alive += 1
                if silenceOverHTTP(member) != nil { counts.withoutHTTP = (counts.withoutHTTP ?? 0) + 1 }
            case .suspect: counts.suspect += 1
            case .dead: counts.dead += 1
            case .left: counts.left += 1
            case .banned where rules.isRevoked(member.id): counts.left += 1
            case .banned: counts.banned = (counts.banned ?? 0) + 1
            }
        }
    }

    private var outdatedMembers: [NodeReference]? {
        let outdated = overlay.membership.members.filter { overlay.isOutdated($0.id) && $0.isPresent }
        return outdated.isEmpty
            ? nil : Array(outdated.map { name(of: $0.id) }.sorted { $0.shown < $1.shown }.prefix(32))
    }

    private func view(_ member: Member, _ misdeeds: MisbehaviourCounts?) -> PeerView {
        let card = member.card.value
        let status = member.status?.value
        let isThisNode = card.nodeID == facts.id
        return PeerView(
            id: card.nodeID, name: card.name, url: card.url, place: card.place,
            condition: PeerView.Condition(condition(of: member)), isThisNode: isThisNode,
            isFounder: card.nodeID == facts.network, share: card.share,
            periodSeconds: Int(card.period.components.seconds),
            // This node's own values are exact. Those of other members are rounded.
            remaining: isThisNode ? usage.remaining : status.map { LendingSignal.lent($0.remaining.byteCount) },
            freeDisk: isThisNode ? facts.freeDisk : status?.freeDisk.byteCount, load: status.map { Int($0.load) },
            roundTripMilliseconds: member.roundTrip?.milliseconds, misdeeds: misdeeds.map { FalseDataCounts($0) },
            answersHTTP: answersHTTP(member),
            roomForOthers: isThisNode ? roomForOthers : status?.freeDisk.byteCount, silentSince: silentSince(member),
            leadsElsewhere: silenceOverHTTP(member)?.leadsElsewhere == true ? true : nil,
            refusal: silenceOverHTTP(member) == nil ? nil : facts.refusals[card.nodeID.short],
            clock: facts.clocks.first { $0.node.id == card.nodeID },
            invitedBy: card.certificate.map { name(of: $0.issuer) }, ban: ban(of: card.nodeID),
            speed: SpeedView(overlay.speed(of: card.nodeID)), cannotServe: gaps(of: card.nodeID),
            readers: readers(sentTo: card.nodeID))
    }

    /// Whether the member answers at its URL; nil if that is not known.
    private func answersHTTP(_ member: Member) -> Bool? {
        if silenceOverHTTP(member) != nil { return false }
        guard member.id != facts.id, answers(member), overlay.urlSilence(of: member.id) == nil else { return nil }
        return overlay.routingNode(member.id)?.isProven == true ? true : nil
    }
}

extension PermittedHolders {
    /// The wanted number of copies, but no more than there are allowed holders.
    public func limit(_ replicas: Int, beside publisher: NodeID) -> Int {
        switch self {
        case .network: replicas
        case .named(let nodes): min(replicas, nodes.count { $0 != publisher })
        }
    }
}

extension Duration {
    /// For display, with a precision of a microsecond.
    var milliseconds: Double { Double(wholeNanoseconds / 1000) / 1000 }
}

extension FalseDataCounts {
    init(_ misdeeds: MisbehaviourCounts) {
        self.init(
            wrongPieces: misdeeds.wrongPieces, falseDigests: misdeeds.falseDigests,
            falseLengths: misdeeds.falseLengths, lastAt: misdeeds.last)
    }
}

extension PeerView.Condition {
    init(_ condition: Membership.Condition) {
        switch condition {
        case .alive: self = .alive
        case .suspect: self = .suspect
        case .dead: self = .dead
        case .left, .banned: self = .left
        }
    }
}

extension TrafficClass {
    /// The name of the class in answers and tables.
    public var word: String {
        switch self {
        case .serving: "serving"
        case .replication: "replication"
        case .overlay: "overlay"
        case .answers: "answers"
        }
    }
}
