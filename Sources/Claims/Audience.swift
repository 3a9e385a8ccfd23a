import Catalogue
public import Primitives

/// Who gets a file through one claim, from when, and until when.
public struct Audience: Equatable, Sendable {
    /// The widest first.
    public enum Release: Comparable, Sendable {
        case released
        case scheduled(WallTime)
        case draft
    }

    public var release: Release
    /// Whether readers need the key in its link.
    public var isPrivate: Bool
    public var terms: Terms

    public init(_ release: Release = .released, isPrivate: Bool = false, terms: Terms = Terms()) {
        (self.release, self.isPrivate, self.terms) = (release, isPrivate, terms)
    }

    /// Whether some readers or members must not learn of the file.
    public var isHidden: Bool { release != .released || isPrivate || terms.list != nil }

    /// The rule for a file that comes in again, in whatever way: every limit stays that the sender does not state anew.
    /// No sender can release a file, or make it public, since forms and scripts state that without being asked.
    /// - Parameter replacingTerms: whether the sender asks for its terms as they are, even where it states none.
    public func sentAgain(after earlier: Audience, replacingTerms: Bool = false) -> Audience {
        var kept = terms.continuing(earlier.terms)
        // Links that were given away must not end sooner.
        kept.expires = earlier.terms.expires.map { max($0, terms.expires ?? $0) }
        return Audience(
            max(release, earlier.release), isPrivate: isPrivate || earlier.isPrivate,
            terms: replacingTerms ? terms : kept)
    }

    /// The rule for other bytes under the name of a hidden file: they are hidden in the same way. They keep their own
    /// expiry, budget and number of copies.
    public func heldBack(like earlier: Audience) -> Audience {
        var kept = terms
        kept.list = terms.list ?? earlier.terms.list
        return Audience(max(release, earlier.release), isPrivate: isPrivate || earlier.isPrivate, terms: kept)
    }

    /// Whether `earlier` has a limit of which this audience says nothing.
    public func omitsLimit(of earlier: Audience) -> Bool {
        let kept = sentAgain(after: earlier)
        return (kept.release, kept.isPrivate, kept.terms.list) != (release, isPrivate, terms.list)
            || terms.expires == nil && kept.terms.expires != nil
    }
}

extension Claim {
    public var audience: Audience {
        Audience(isUnreleased ? .draft : .released, isPrivate: file.isPrivate, terms: terms)
    }

    /// This claim as `Audience.sentAgain` limits it. Both claims are on the same content.
    public func sentAgain(after earlier: Claim, replacingTerms: Bool = false) -> Claim {
        let audience = audience.sentAgain(after: earlier.audience, replacingTerms: replacingTerms)
        var claim = self
        (claim.terms, claim.isUnreleased) = (audience.terms, audience.release != .released)
        if earlier.file.isPrivate { claim.file = earlier.file }
        return claim
    }

    /// For a claim from a backup, whose file has a later posting with this list and expiry. That posting satisfied all
    /// claims of its time, so none of them was wider.
    public func terms(within list: [NodeID]?, until expiry: WallTime?) -> Terms {
        var limited = terms
        limited.expires = [terms.expires, expiry].compactMap(\.self).min()
        if let list, !isUnreleased { limited.list = terms.list?.filter(list.contains) ?? list }
        return limited
    }
}

extension [Claim] {
    /// Among all claims on a content, the one whose audience a new link of the operator would widen unasked. The link is
    /// then not made. Somebody else's claim under another name has nothing to do with the link, unless its bytes are
    /// lost: the operator is told to post those again.
    /// - Parameter lost: the files that are not complete here.
    public func claim(widenedBy link: Claim, lost: Set<FileID>, at now: WallTime) -> Claim? {
        let live = filter { $0.isLive(at: now) }
        func isOwn(_ claim: Claim) -> Bool { claim.kind == .link && claim.owner == link.owner }
        // The operator's links to one file share their terms anyway.
        guard live.allSatisfy({ link.audience.omitsLimit(of: $0.audience) && !(isOwn($0) && $0.file == link.file) })
        else { return nil }
        // An episode that was made private has left the name of its file to a claim that has ended.
        let named = filter { [$0.name, $0.postedName].contains(link.name) }
        let namers = Set(named.filter { $0.isLive(at: now) || $0.kind == .publication }.map(\.owner))
        return live.first { lost.contains($0.file) } ?? live.first(where: isOwn)
            ?? live.first { namers.contains($0.owner) }
    }

    /// Among all claims on a content, the operator's hidden link of that name, unless the content is public anyway.
    public func hiddenLink(named name: String, at now: WallTime) -> Claim? {
        let live = filter { $0.isLive(at: now) }
        guard live.allSatisfy(\.audience.isHidden) else { return nil }
        return live.first { $0.kind == .link && $0.owner == .nodeOperator && $0.name == name }
    }
}
