import Catalogue
import Membership
import Overlay
public import Primitives

// The charter of the network: whether the network is open, and who the founder's deputies are.

extension NodeSnapshot {
    public func charter() -> CharterView {
        CharterView(
            founder: name(of: facts.network), isOpen: rules.isOpen ?? facts.isOpen,
            deputies: rules.deputies.map { name(of: $0) })
    }

    /// When a private file was posted here, if nodes have joined since. They may have come in a merge, and this date then keeps
    /// the file from them, so a new key for the file has to keep it too.
    public func dateOfConfinement(of file: FileID) -> WallTime? {
        guard file.isPrivate, let postedAt = posting(here: file)?.postedAt else { return nil }
        let nodes = [overlay.membership.own] + overlay.membership.members
        let hasGrown = nodes.contains { $0.card.value.certificate.map { $0.issuedAt >= postedAt } ?? false }
        return hasGrown ? postedAt : nil
    }

    var needsDeputy: Bool {
        let members = overlay.membership.members.lazy.filter { $0.condition != .left && $0.condition != .banned }
        return facts.id == facts.network && members.dropFirst().first != nil
            && !members.contains { [deputies = rules.deputies] in deputies.contains($0.id) }
    }

    /// The charter with the change that the operator wants, unsigned.
    func charter(after request: CharterRequest) throws(AdminError) -> Charter {
        if let isOpen = request.isOpen { return try charter(isOpen: isOpen) }
        guard facts.id == facts.network else {
            throw AdminError(
                .conflict,
                "Only the operator of “\(name(of: facts.network).shown)”, which founded the network, can do that.")
        }
        var deputies = rules.foundersCharter?.deputies ?? []
        if let text = request.addedDeputy {
            let deputy = try node(named: text)
            guard deputy != facts.id else {
                throw AdminError(.conflict, "That is this node itself, which founded the network; name another one.")
            }
            deputies.append(deputy)
        }
        if let text = request.removedDeputy {
            let deputy = try node(named: text)
            guard deputies.contains(deputy) else {
                throw AdminError(
                    .conflict, "“\(name(of: deputy).shown)” is not a deputy; `\(program) network` shows who is.")
            }
            deputies.removeAll { $0 == deputy }
        }
        return try charter(isOpen: charter().isOpen, deputies: deputies)
    }

    private func charter(isOpen: Bool) throws(AdminError) -> Charter {
        guard facts.id != facts.network else {
            throw AdminError(
                .conflict,
                "This node founded the network, so its setting counts; write “open: \(isOpen)” into node.yaml, and use "
                    + "`\(program) restart`.")
        }
        guard rules.deputies.contains(facts.id) else {
            throw AdminError(
                .conflict,
                "Only the operators of “\(name(of: facts.network).shown)”, which founded the network, and of its deputies "
                    + "can do that; `\(program) network` shows who they are.")
        }
        return try charter(isOpen: isOpen, deputies: [])
    }

    private func charter(isOpen: Bool, deputies: [NodeID]) throws(AdminError) -> Charter {
        guard let charter = rules.draftCharter(isOpen: isOpen, deputies: deputies, at: facts.wallClock) else {
            throw AdminError(
                .conflict,
                "A network has at most \(Charter.deputyLimit) deputies; remove one with --remove-deputy first.")
        }
        return charter
    }
}
