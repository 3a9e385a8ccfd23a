public import Primitives

/// The statements that a node compares with those of other members.
extension NetworkRules {
    /// The statements that all members keep. They may be fewer than `statements`, because other members may keep only
    /// some of the bans that this node has issued.
    public var shared: [Verified<NetworkStatement>] {
        let influential = [founder] + appointed
        let others = statements.filter { $0.value.ban != nil && !influential.contains($0.value.key.issuer) }
        let isTrimmed =
            others.count { $0.value.key.issuer == own } > limits.bansWithoutEffect
            || others.count > limits.allBansWithoutEffect
        guard isTrimmed else { return statements }
        var rules = NetworkRules(own: founder, founder: founder, limits: limits)
        for statement in charterFirst(statements) { _ = rules.take(statement) }
        return rules.statements
    }

    /// Puts the founder's charter first, because the deputies that it names must be known before their statements are
    /// checked.
    func charterFirst(_ statements: [Verified<NetworkStatement>]) -> [Verified<NetworkStatement>] {
        let charter = NetworkStatement.Key(subject: founder, issuer: founder)
        return statements.filter { $0.value.key == charter } + statements.filter { $0.value.key != charter }
    }
}
