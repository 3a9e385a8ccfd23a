import Catalogue
import Claims
import Foundation
public import Primitives
public import Storage

/// The members of a network that this node has left. Holders can read a private file, so the files that were posted among
/// these must not spread to the next network.
public struct EarlierCircle: Codable, Sendable {
    fileprivate let nodes: [NodeID]
    fileprivate let leftAt: Int64

    /// - Parameter nodes: not empty. Those beyond the limit of a list are left out.
    public init(_ nodes: [NodeID], leftAt time: WallTime) {
        (self.nodes, leftAt) = (Array(nodes.prefix(PermittedHolders.namedLimit)), time.milliseconds)
    }

    /// `Library.confinePrivateFiles` applies it.
    public func save(in database: Database) throws {
        try database.set(String(decoding: JSONEncoder().encode(self), as: UTF8.self), for: .earlierCircle)
    }

    fileprivate init?(in database: Database) throws {
        guard let text = try database.setting(.earlierCircle) else { return nil }
        self = try JSONDecoder().decode(Self.self, from: Data(text.utf8))
    }

    fileprivate static func remove(from database: Database) throws { try database.set(nil, for: .earlierCircle) }
}

extension Library {
    /// Gives the private files without a list that of the network in which they were posted, if the node has left it.
    public func confinePrivateFiles() async throws {
        guard let circle = try await database.perform({ try EarlierCircle(in: $0) }) else { return }
        try await transact { [files = Array(privateLinks.keys)] change in
            for claim in try files.flatMap(change.liveClaims)
            where claim.terms.list == nil && claim.since.milliseconds <= circle.leftAt {
                try change.limit(claim, to: Terms(list: circle.nodes).continuing(claim.terms))
            }
        }
        try await database.perform { try EarlierCircle.remove(from: $0) }
    }
}
