import Allowance
import Catalogue
import Membership
import Primitives
import Routing

// Conversions between the types of modules that do not import each other.

extension RoutingNode {
    /// A member, as routing sees it.
    init(
        _ member: Member, line: KnownLine, isProven: Bool, isUnreached: Bool, isPassedOver: Bool, isSilent: Bool,
        isOutdated: Bool, trustedUntil: Instant?
    ) {
        let card = member.card.value
        let status = member.status?.value
        let ceiling = AllowanceLimits(share: card.share).ceiling(.serving)
        // When a node stops, it reports that it has no allowance left. But a stopped node is usually back in a moment,
        // so it counts as having its full allowance.
        let hasStopped = member.hasStopped
        self.init(
            id: card.nodeID, url: card.url, place: card.place, coordinate: status?.coordinate,
            remaining: hasStopped ? ceiling : status?.remaining.byteCount ?? ceiling, share: ceiling,
            load: status?.load ?? 0, line: line, isAlive: member.condition == .alive,
            isSuspected: member.condition == .suspect, isPassedOver: isPassedOver || hasStopped,
            isProven: isProven, isUnreached: isUnreached, isSilent: isSilent, isOutdated: isOutdated,
            trustedUntil: trustedUntil,
            families: card.endpoints.reduce(into: []) { $0.formUnion(AddressFamilies($1.address)) },
            statusVersion: status?.version ?? 0)
    }
}

extension MemberFacts {
    /// A member, as the catalogue sees it.
    init(_ member: Member, isUnproven: Bool, isSilent: Bool) {
        let card = member.card.value
        let status = member.status?.value
        // A stopped member counts as having its full allowance, so that a restart does not cause new copies.
        let remaining =
            member.hasStopped ? AllowanceLimits(share: card.share).ceiling(.serving) : status?.remaining.byteCount
        let (isAlive, since) =
            switch member.condition {
            case .alive, .suspect: (true, member.since)
            case .dead: (false, member.conditionSince)
            // The member will not come back, so it counts as absent for the longest possible time.
            case .left: (false, Instant.zero)
            // The member's copies are replaced at once.
            case .banned: (false, Instant.zero - FileCatalogue.Constants.returnPatience)
            }
        self.init(
            id: card.nodeID, isAlive: isAlive, place: card.place, remaining: remaining ?? .zero,
            freeDisk: status?.freeDisk.byteCount ?? .zero, since: since, isUnproven: isUnproven,
            isSilent: isSilent || member.hasStopped)
        hasPlenty = self.remaining > card.share / 3
    }
}

extension GoneReason {
    init(_ ending: DelistingReason) {
        self =
            switch ending {
            case .withdrawn: .withdrawn
            case .expired: .expired
            case .denied(.unwanted), .banned: .denied
            case .denied(.legal): .blocked
            }
    }
}

extension RoutingChange {
    /// A change of a file's route. A blocked file is not offered to clients.
    init(_ route: FileRoute) {
        self = route.isBlocked ? .fileEnded(route.posting.file, .blocked) : .file(RoutingFile(route))
    }
}

extension RoutingFile {
    /// A file, as routing sees it.
    init(_ route: FileRoute) {
        let posting = route.posting
        let permittedServers: PermittedServers =
            switch route.audience {
            case .network: .network
            case .named(let nodes): .named(nodes)
            }
        let own: OwnCopy =
            switch route.own {
            case .none: .none
            case .complete: .complete
            case .filling(let pieces):
                .filling(
                    pieceSize: posting.pieceSize, has: pieces.runs.map { posting.geometry.bytes(of: $0) },
                    isGrowing: route.isGrowing)
            }
        self.init(
            id: posting.file, length: posting.length, name: posting.name, mediaType: posting.mediaType,
            publisher: posting.publisher, permittedServers: permittedServers,
            holders: route.holders.map { RoutingHolder(id: $0.id, isComplete: $0.isComplete) }, own: own,
            sha256: route.sha256, postedAt: posting.postedAt, expires: posting.expires,
            isClaimedByMember: route.isClaimedByMember, isSegment: posting.isSegment)
    }
}
