public import Catalogue
public import Primitives

/// The one posting that satisfies all live claims on a file.
public struct WantedPosting: Equatable, Sendable {
    public let name: String
    public let mediaType: String
    public private(set) var audience: PermittedHolders
    public private(set) var replicas: Int
    public let expires: WallTime?

    /// Nil if no claim is live, so that the file has to be withdrawn.
    /// - Parameter usualCopies: the number for claims that state none.
    public init?(for claims: [Claim], by publisher: NodeID, usualCopies: Int, at now: WallTime) {
        let live = claims.filter { $0.isLive(at: now) }
        // Members see the name, so it comes from a claim that as many of them as possible may know.
        guard let first = live.min(by: { ($0.secrecy, $0.since, $0.key) < ($1.secrecy, $1.since, $1.key) }) else {
            return nil
        }
        (name, mediaType) = (first.postedName, first.mediaType)
        expires = live.contains { $0.terms.expires == nil } ? nil : live.compactMap(\.terms.expires).max()

        let released = live.filter { !$0.isUnreleased }.map(\.terms)
        let listed = Set(released.flatMap { $0.list ?? [] }).sorted().prefix(PermittedHolders.namedLimit)
        audience = released.contains { $0.list == nil } ? .network : .named(Array(listed))
        let wanted = released.map { terms in
            min(terms.copies ?? usualCopies, terms.list?.count { $0 != publisher } ?? .max)
        }
        replicas = min(wanted.max() ?? 0, Int(UInt8.max))
    }

    /// Tells no member of a file that all may know; see `Posting.staysAtPublisher`.
    public mutating func stay(at publisher: NodeID) {
        if audience == .network { (audience, replicas) = (.named([publisher]), 0) }
    }

    public func isMet(by posting: Posting) -> Bool {
        posting.name == name && posting.mediaType == mediaType && posting.audience == audience
            && posting.replicas == replicas && posting.expires == expires
    }
}

extension Claim {
    /// 0 if all members may know of the claim, 1 if some may, and 2 if none may.
    var secrecy: Int { isUnreleased ? 2 : terms.list == nil ? 0 : 1 }
}
