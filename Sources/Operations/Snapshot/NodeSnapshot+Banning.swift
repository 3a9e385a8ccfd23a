import Membership
import Overlay
import Primitives

// Members that are banned from the network.

extension NodeSnapshot {
    var rules: NetworkRules { overlay.membership.rules }

    public func bans() -> [BanView] { rules.bans.filter { !rules.isRevoked($0.issuer) }.map { view($0) } }

    /// The ban that makes this node exclude the given node; nil if there is none.
    func ban(of node: NodeID) -> BanView? {
        let banned = overlay.membership.banned
        return banned.sortedIndex(of: node) { $0.node }.map { view(banned[$0].ban) }
    }

    /// The ban that makes other members exclude this node; nil if there is none.
    var ownBan: BanView? { overlay.membership.ownBan.map { view($0.ban) } }

    func view(_ ban: Ban) -> BanView {
        BanView(
            node: name(of: ban.subject), by: name(of: ban.issuer), reason: ban.reason.isEmpty ? nil : ban.reason,
            withInvited: ban.includesInvited, since: ban.at, isInEffect: ban.isRevocation || rules.applies(ban),
            isForAll: ban.isRevocation || rules.isForAll(ban), isRevocation: ban.isRevocation ? true : nil)
    }

    // MARK: Banning

    /// Drafts the ban that the operator has requested. The draft is not signed yet.
    func ban(_ request: BanRequest) throws(AdminError) -> Ban {
        let node = try node(named: request.node)
        guard node != facts.id else {
            throw AdminError(.conflict, "That is this node itself; `\(program) leave` takes it out of the network.")
        }
        guard node != facts.network else {
            throw AdminError(
                .conflict, "That node founded the network, and cannot be banned; `\(program) leave` leaves its network."
            )
        }
        let ban = rules.draftBan(
            of: node, reason: request.reason ?? "", includingInvited: request.withInvited == true, at: facts.wallClock)
        guard let ban else {
            throw AdminError(
                .unusable,
                "The reason has more than \(Ban.reasonLimit) bytes, or control characters; give a shorter one with "
                    + "--reason.")
        }
        return ban
    }

    /// A statement that lifts the ban against a node, unsigned.
    func pardon(_ request: BanRequest) throws(AdminError) -> Ban {
        let node = try node(named: request.node)
        if let confirmation = try confirmation(of: node) { return confirmation }
        let shown = name(of: node).shown
        let applied = overlay.membership.banned.first { $0.node == node }?.ban
        let issuers = rules.bans.filter { $0.subject == node }.map(\.issuer) + [applied?.issuer].compactMap(\.self)
        guard let issuer = applied?.issuer ?? issuers.first else {
            throw AdminError(.conflict, "“\(shown)” is not banned; `\(program) ban --list` shows all bans.")
        }
        guard issuers.contains(facts.id) || facts.id == facts.network,
            let pardon = rules.draftPardon(of: node, at: facts.wallClock)
        else {
            throw AdminError(
                .conflict,
                "“\(shown)” was banned by “\(name(of: issuer).shown)”; only the operator of that node, or of the one that "
                    + "founded the network, can lift this ban.")
        }
        return pardon
    }

    /// The node that a name, an ID or the beginning of an ID refers to: this node, a member, or a banned node.
    func node(named text: String) throws(AdminError) -> NodeID {
        let members = [facts.id] + overlay.membership.members.map(\.id)
        let nodes = members + Set(rules.bans.map(\.subject)).subtracting(members).sorted()
        if let id = NodeID(text), nodes.contains(id) { return id }
        let named = preferringValidKeys(
            ItemLookup.items(named: text, in: nodes, name: { name(of: $0).name }, id: { $0.description }))
        guard named.count < 2 else {
            let candidates = named.map { "“\(name(of: $0).shown)” (\($0.description.prefix(ItemLookup.shownLetters)))" }
            throw AdminError(
                .conflict,
                "“\(text.excerpt)” may be \(ItemLookup.choice(of: candidates)); give the letters of the ID you mean.")
        }
        guard let node = named.first else {
            let advice =
                ItemLookup.advice(onShort: text, ids: nodes.map(\.description))
                ?? "give one that `\(program) peers` shows."
            throw AdminError(.unknown, "“\(text.excerpt)” is not a member that is known here; \(advice)")
        }
        return node
    }
}
