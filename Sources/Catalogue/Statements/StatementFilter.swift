public import Primitives

// Each statement in a list is verified separately, so that a single invalid one does not invalidate the others.

extension CatalogueRequest: PartiallyVerifiable {
    public func keeping(_ holds: (Int) -> Bool) -> CatalogueRequest {
        guard case .announce(let announcements, let postings, let withdrawals) = self else { return self }
        var sieve = StatementFilter()
        return .announce(sieve.take(announcements, holds), sieve.take(postings, holds), sieve.take(withdrawals, holds))
    }
}

extension CatalogueAnswer: PartiallyVerifiable {
    public func keeping(_ holds: (Int) -> Bool) -> CatalogueAnswer {
        var sieve = StatementFilter()
        switch self {
        case .found(let postings, let announcements, let withdrawals):
            return .found(sieve.take(postings, holds), sieve.take(announcements, holds), sieve.take(withdrawals, holds))
        case .withdrawn(let withdrawals): return .withdrawn(sieve.take(withdrawals, holds))
        case .confirmed(let postings, let withdrawals, let unknown):
            return .confirmed(sieve.take(postings, holds), sieve.take(withdrawals, holds), unknown: unknown)
        case .noted, .unknown, .accepted, .declined, .manifest, .pieces, .differing: return self
        }
    }
}

/// Removes the invalid statements from the lists of a message. The lists must be passed in the order in which the
/// message's `statements` contains them, because `holds` expects a position in `statements`.
private struct StatementFilter {
    private var position = 0

    mutating func take<Element>(_ list: [Element], _ holds: (Int) -> Bool) -> [Element] {
        defer { position += list.count }
        return list.enumerated().filter { holds(position + $0.offset) }.map(\.element)
    }
}
