internal import Primitives

/// Stores the statements about the network (bans, charters and revocations), and excludes members because of them.
extension MembershipProtocol {
    /// The ban that makes other members exclude this node; nil if there is none.
    public var ownBan: BannedNode? {
        rules.ownRevocation { certificate(of: $0) } ?? rules.ownBan { certificate(of: $0) }
    }

    /// Loads persisted statements, which the other members already have.
    mutating func restore(_ statements: [Verified<NetworkStatement>]) {
        var nothing = Effects()
        for statement in rules.charterFirst(statements) { _ = keep(statement, &nothing) }
        updateBans(&nothing)
    }

    /// Keeps the statements that are new here, and updates the list of banned nodes.
    mutating func take(_ statements: [Verified<NetworkStatement>], at now: Instant, _ effects: inout Effects) {
        var learned: [NetworkStatement] = []
        for statement in rules.charterFirst(statements) where rules.isNews(statement.value) {
            guard hasRoom(for: statement.value) else { continue }
            guard
                rules.isBinding(statement.value) || statement.value.key.issuer == own.id
                    || statementBudget.spend(settings.statementsWithoutEffect, at: now)
            else { continue }
            if keep(statement, &effects) { learned.append(statement.value) }
        }
        guard !learned.isEmpty else { return }
        effects.append(.learned(learned))
        updateBans(&effects)
    }

    private mutating func keep(_ statement: Verified<NetworkStatement>, _ effects: inout Effects) -> Bool {
        let change = rules.take(statement)
        effects.records += change.forgotten.map { .statementForgotten($0) }
        if change.isKept { effects.records.append(.statement(statement)) }
        return change.isKept
    }

    /// Deletes the statements about the old network if this node has joined another one.
    mutating func enter(
        _ network: NodeID, _ certificates: [Verified<MembershipCertificate>], _ effects: inout Effects
    ) {
        if network != rules.founder {
            effects.records += rules.statements.map { .statementForgotten($0.value.key) }
            rules = NetworkRules(own: own.id, founder: network, followsBans: settings.followsBans)
            formerCertificates = [:]
            invitations = InviteTree(founder: network)
        }
        remember(certificates)
        areBansStale = true
    }

    // MARK: Banned members

    /// Recomputes which nodes are banned. A banned member cannot be a neighbour, and its messages are ignored.
    mutating func updateBans(_ effects: inout Effects) {
        areBansStale = false
        let before = Set(banned.map(\.node))
        let current = bannedNodes
        guard current != banned else { return }
        banned = current
        effects.append(.ban(current))
        let after = Set(current.map(\.node))
        table.ban(Set(after.map(\.short)))
        for node in before.symmetricDifference(after).sorted() {
            guard let index = table.index(of: node) else { continue }
            table[link: index].needsComparison = true
            cameOrWent(index)
            effects.changed(node)
        }
    }

    private var bannedNodes: [BannedNode] {
        guard !rules.bans.isEmpty || !rules.revokedKeys.isEmpty else { return [] }
        let members = table.members.indices.map { table.members.id($0) }
        let formerMembers = formerCertificates.keys.filter { $0 != own.id && table.index(of: $0) == nil }
        let banned = rules.bannedNodes(among: members + formerMembers) { certificate(of: $0) }
        return rules.addingRevoked(to: banned, among: members + formerMembers) { certificate(of: $0) }
    }

    // MARK: Certificates

    /// The certificate of this node, of a member, or of a former one.
    func certificate(of node: NodeID) -> MembershipCertificate? {
        guard node != own.id else { return own.card.value.certificate }
        guard let index = table.index(of: node) else { return formerCertificates[node] }
        return table.members.card(index).value.card?.certificate
    }

    mutating func remember(_ certificates: [Verified<MembershipCertificate>]) {
        for certificate in certificates.map(\.value) where formerCertificates.count < settings.memberLimit {
            let known = formerCertificates[certificate.subject]
            if known.map({ $0.issuedAt < certificate.issuedAt }) ?? true {
                formerCertificates[certificate.subject] = certificate
                noteInviter(on: self.certificate(of: certificate.subject))
            }
        }
    }
}
