import Catalogue
import Membership
import Operations
import Primitives
import Storage

/// A network with which this node has moved into another one.
struct EarlierNetwork: Codable, Equatable, Sendable {
    /// Beyond this many, the earliest is forgotten.
    static let limit = 16
    /// After this time, a member that has not followed needs an invite, like any member that was away for so long.
    private static let patience = Duration.seconds(365 * 86_400)

    struct Member: Codable, Equatable, Sendable {
        let node: NodeReference
        let url: String
        var hasFollowed = false
    }

    let founder: NodeID
    let isMerge: Bool
    let movedAt: WallTime
    /// Without this node, and without those that had left or were banned.
    var members: [Member]
    /// Each in wire form.
    private let signedVotes: [String]
    /// Whether this node tells the others. The first one to move does, and so does the old founder.
    let isLeader: Bool
    /// The list that this node has yet to write into its settings.
    var missingList: String?
    /// Whether this node has since left the network to which it moved.
    var isOver = false

    init(_ membership: MembershipProtocol, votes: [MoveVote], isMerge: Bool, isLeader: Bool, at now: WallTime) {
        (founder, self.isMerge, self.isLeader, movedAt) = (membership.rules.founder, isMerge, isLeader, now)
        members = membership.fellows.map { Member(node: NodeReference($0), url: $0.card.value.url) }
        signedVotes = votes.map(\.text)
    }

    var votes: [MoveVote] { signedVotes.compactMap(MoveVote.init(text:)) }
    var leftBehind: [Member] { members.filter { !$0.hasFollowed } }

    func admits(_ node: NodeID, at now: WallTime) -> Bool {
        !isOver && now - movedAt < Self.patience && members.contains { $0.node.id == node }
    }

    static func all(in database: Database) throws -> [EarlierNetwork] {
        try database.setting(decoding: .earlierNetworks) ?? []
    }

    static func noteLeaving(in database: Database) throws {
        var all = try all(in: database)
        guard !all.isEmpty else { return }
        for index in all.indices { all[index].isOver = true }
        try database.set(encoding: all, for: .earlierNetworks)
    }
}

extension [EarlierNetwork] {
    /// Whether this key has founded a network that has moved. It must never found another, where the old certificates would be
    /// valid again.
    func haveFounder(_ node: NodeID) -> Bool { contains { $0.founder == node } }

    func circles(with own: NodeID) -> [Circle] {
        filter(\.isMerge).map { Circle($0.members.map(\.node.id) + [own], mergedAt: $0.movedAt) }
    }
}

extension MembershipProtocol {
    /// The members that have not left and are not banned.
    var fellows: [Member] { members.filter { $0.condition != .left && $0.condition != .banned } }
}

extension NodeReference {
    init(_ member: Member) { self.init(id: member.id, name: member.card.value.name) }
}

extension MoveVote {
    var text: String { Base32.encode(wireBytes) }

    init?(text: String) {
        guard let vote = Base32.decode(text).flatMap({ try? MoveVote(wireBytes: $0) }) else { return nil }
        self = vote
    }
}
