import Catalogue
import Foundation
import Membership
import Operations
import Overlay
import Primitives
import Storage
import Workers

extension Database {
    /// This node's postings, without those that have expired.
    func posted() throws(StorageError) -> [Posting] {
        let now = SystemClock.wallTime
        return try load().holdings.filter(\.isOwn).map(\.manifest.value.posting).filter { posting in
            posting.expires.map { $0 > now } ?? true
        }
    }

    /// Whether this node's network ever had another member. Members may be forgotten, but their certificates are kept.
    func hadMembers(besides own: NodeID) throws -> Bool {
        try load().news.contains { $0.value.subject != own.short }
            || certificates().contains { $0.value.subject != own }
    }
}

extension RestoredState {
    var cards: [ContactCard] { news.compactMap { if case .card(let card) = $0.value { card } else { nil } } }

    /// Adds the certificates on the members' cards that these need in order to lead to the founder.
    func withIssuers(_ certificates: [MembershipCertificate]) -> [MembershipCertificate] {
        guard !certificates.isEmpty else { return [] }
        var onCards = Dictionary(cards.compactMap(\.certificate).map { ($0.subject, $0) }) { $1 }
        var (all, index) = (certificates, 0)
        while index < all.count {
            if let issuer = onCards.removeValue(forKey: all[index].issuer) { all.append(issuer) }
            index += 1
        }
        return all.reversed()
    }

    func card(of node: NodeID) -> ContactCard? { cards.first { $0.nodeID == node } }
}

/// The networks that this node has left. They are stored among the settings in the database. When a node leaves its
/// network, settings whose keys begin with "network." are deleted, so `key` begins with another word.
extension LeftNetwork {
    /// The number of networks to keep; older ones are deleted. The number is a guess: few nodes ever leave more
    /// networks than this.
    static let limit = 16

    static func all(in database: Database) throws(StorageError) -> [LeftNetwork] {
        let text = try database.setting(.leftNetworks)
        return text.flatMap { try? JSONDecoder().decode([LeftNetwork].self, from: Data($0.utf8)) } ?? []
    }

    /// Records that the node is about to leave the network of `founder`. Does nothing if the node has no postings. The
    /// members may keep copies of the posted files, and `node unpost` later reminds the operator of this.
    static func note(_ founder: NodeID, isOwn: Bool, in database: Database) throws {
        guard try !database.posted().isEmpty else { return }
        let name = try database.load().card(of: founder)?.name
        var left = LeftNetwork(founder: founder, founderName: name, at: SystemClock.wallTime)
        left.isOwn = try isOwn ? true : all(in: database).first { $0.founder == founder }?.isOwn
        let networks = try all(in: database).filter { $0.founder != founder } + [left]
        let text = String(decoding: try JSONEncoder().encode(networks.suffix(limit)), as: UTF8.self)
        try database.set(text, for: .leftNetworks)
    }
}
