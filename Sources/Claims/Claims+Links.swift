public import Primitives

// Questions to all claims on one file, including those that have ended.
extension [Claim] {
    /// Whether the links of a new claim have to name its owner. The plain link stays with whoever had it first, even
    /// after a withdrawal. The operator's links are always plain.
    public func linksMustName(_ owner: Claim.Owner) -> Bool {
        owner != .nodeOperator && first { $0.owner == owner }?.namesOwner ?? contains { !$0.namesOwner }
    }

    /// The claim that a link means, which may have ended. If several have the same link, a live one is meant.
    /// - Parameters:
    ///   - name: the file's name in the link; empty for the file's page.
    ///   - owner: the link's parameter `by`.
    public func claim(linkedAs name: String, by owner: String?, at now: WallTime) -> Claim? {
        let owners = filter { owner != nil && $0.ownerInLinks == owner }
        guard owners.isEmpty else { return owners.called(name).best(at: now) ?? owners.best(at: now) }
        let named = called(name)
        // Some programs drop the query of a link.
        return named.filter { !$0.namesOwner }.best(at: now)
            ?? named.best(at: now) ?? filter { !$0.namesOwner }.best(at: now)
            ?? filter { $0.secrecy == 0 }.best(at: now)
    }

    /// Who may pay for a member's copy, in this order: the accounts that want most copies, then the node.
    public func payersOfCopies(at now: WallTime) -> [Claim.Owner] {
        func rank(_ claim: Claim) -> (Int, Int, WallTime) {
            (claim.owner.account == nil ? 1 : 0, -(claim.terms.copies ?? 1), claim.since)
        }
        return filter { $0.isLive(at: now) && !$0.isUnreleased && $0.terms.copies != 0 }
            .sorted { rank($0) < rank($1) }.map(\.owner)
    }

    /// The largest budget among an owner's live claims.
    public func budget(of owner: Claim.Owner, at now: WallTime) -> ByteCount? {
        filter { $0.owner == owner && $0.isLive(at: now) }.compactMap(\.terms.budget).filter { $0 < .max }.max()
    }

    /// The owner whose budget limits the readers of a claim's link. Where the operator has the same link and has stated a
    /// budget for it, that one holds, since no other link could.
    public func budgetOwner(of claim: Claim, at now: WallTime) -> Claim.Owner {
        let isOperators = contains {
            $0.owner == .nodeOperator && $0.terms.budget != nil && $0.isLive(at: now)
                && [claim.name, claim.postedName].contains($0.name)
        }
        return isOperators && !claim.namesOwner ? .nodeOperator : claim.owner
    }

    /// Nil unless all live claims have the same owner, and no other has come and gone since the first of them.
    public func soleOwner(at now: WallTime) -> Claim.Owner? {
        guard let first = filter({ $0.isLive(at: now) }).min(by: { $0.since < $1.since }) else { return nil }
        return contains { $0.owner != first.owner && ($0.isLive(at: now) || $0.since > first.since) }
            ? nil : first.owner
    }

    /// A further ending, such as `.torrent`, names a document about the file.
    private func called(_ name: String) -> [Claim] {
        let exact = filter { $0.name == name || $0.postedName == name }
        guard exact.isEmpty, let dot = name.lastIndex(of: ".") else { return exact }
        return filter { $0.name == name[..<dot] || $0.postedName == name[..<dot] }
    }

    private func best(at now: WallTime) -> Claim? {
        func rank(_ claim: Claim) -> (Int, Int, Int, WallTime) {
            (claim.namesOwner ? 1 : 0, claim.secrecy, claim.kind == .publication ? 0 : claim.kind.rawValue, claim.since)
        }
        return filter { $0.isLive(at: now) }.min { rank($0) < rank($1) } ?? self.max { $0.since < $1.since }
    }
}
