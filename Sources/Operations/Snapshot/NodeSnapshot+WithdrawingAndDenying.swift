public import Catalogue
import Membership
import Overlay
public import Primitives

// Files that are no longer offered, because their publisher withdrew them or this node's operator denies them.

extension NodeSnapshot {
    /// The details of a file. If there are none, throws an error that says why.
    public func known(_ file: FileID) throws(AdminError) -> FileDetailView {
        if let view = self.file(file) { return view }
        throw absence(of: file)
    }

    /// Why there are no details of a file.
    private func absence(of file: FileID) -> AdminError {
        let what = calledWithdrawn(file)
        let ending = overlay.catalogue.ending(of: file)
        let isDenied = if case .denied? = ending { true } else { false }
        let isNamed = overlay.catalogue.denials.contains(.file(file))
        let advice = isNamed ? "`\(program) deny --undo \(file)` allows it again" : lifting(of: file)
        return switch !isDenied && expiry(of: file) != nil ? .expired : ending {
        case .withdrawn: AdminError(.gone, "\(what) was withdrawn by its publisher; no node offers it any more.")
        case .expired:
            AdminError(.gone, "This file has expired; no node offers it any more.")
        case .denied(.unwanted)?: AdminError(.gone, "This file is denied here; \(advice).")
        case .denied(.legal)?: AdminError(.gone, "This file is denied here for legal reasons; \(advice).")
        case .banned:
            AdminError(.gone, "The publisher of this file is banned; `\(program) ban --list` shows who banned it.")
        case nil where overlay.catalogue.isWithdrawn(file):
            AdminError(.gone, "\(what) was withdrawn by its publisher; this node knows no other node that offers it.")
        case nil: AdminError(.unknown, "This node knows no file \(file); `\(program) list` shows those it knows.")
        }
    }

    private func calledWithdrawn(_ file: FileID) -> String {
        facts.withdrawnNames[file].map { "“\($0.printable)”" } ?? "This file"
    }

    /// When the last posting of the file expired; nil if it has not expired. If the file was withdrawn and then posted
    /// again for a limited time, the catalogue may remember only the withdrawal. So the time comes from the node's
    /// history.
    func expiry(of file: FileID) -> WallTime? {
        facts.history.ends[file].flatMap { $0 <= facts.wallClock ? $0 : nil }
    }

    // MARK: Withdrawing

    /// The effects that withdrawing a file will have.
    func withdrawal(of file: FileID) throws(AdminError) -> WithdrawnView {
        guard let detail = self.file(file) else {
            guard overlay.catalogue.isWithdrawn(file), expiry(of: file) == nil else { throw absence(of: file) }
            throw AdminError(
                .gone, "\(calledWithdrawn(file)) is already withdrawn; this node knows no other node that offers it.")
        }
        guard let posting = overlay.catalogue.posting(here: file) else {
            throw AdminError(
                .conflict,
                "“\(detail.file.name.printable)” was not posted here but at \(name(of: detail.file.publisher).shown), "
                    + "where it can be withdrawn; `\(program) deny` keeps it away from this node.")
        }
        let others = overlay.catalogue.postingsByOthers(of: file).map { name(of: $0.publisher) }
        let holders = others.isEmpty ? detail.holders.filter { !$0.isThisNode } : []
        let away = holders.count { !$0.isAlive }
        let unheard =
            holders.isEmpty && others.isEmpty
            ? unheard(of: posting) + (facts.move?.leftBehind ?? []).prefix(Self.namedLimit) : []
        return WithdrawnView(
            id: file, name: detail.file.name, holders: holders.count, otherPublishers: others.isEmpty ? nil : others,
            otherNames: facts.history.otherNames(of: file, besides: detail.file.name),
            leftNetworks: leftNetworks(since: posting.postedAt), holdersAway: away > 0 ? away : nil,
            unheard: unheard.isEmpty ? nil : unheard)
    }

    /// Members that might have a copy. After a restart, a node does not know which members hold its files until these
    /// members announce their copies. The members returned here have not done so yet.
    private func unheard(of posting: Posting) -> [NodeReference] {
        guard posting.postedAt < facts.startedAt else { return [] }
        return overlay.membership.members.filter { member in
            member.condition != .left && member.condition != .banned && posting.audience.permits(member.id)
                && (member.silentSince != nil || member.status == nil)
        }.prefix(Self.namedLimit).map { name(of: $0.id) }
    }

    private static let namedLimit = 32

    /// The networks that this node has left since the given time and has not joined again.
    private func leftNetworks(since time: WallTime) -> [LeftNetwork]? {
        let left = facts.history.leftNetworks.filter { $0.founder != facts.network && $0.at >= time }
        return left.isEmpty ? nil : left
    }

    // MARK: Denying

    public func denials() -> [DenialView] { views(of: overlay.catalogue.denials) }

    func view(_ denial: DenyRule) -> DenialView { views(of: [denial])[0] }

    private func views(of denials: [DenyRule]) -> [DenialView] {
        let ended = overlay.catalogue.ended.compactMap { ended -> (FileID, String)? in
            if case .posting(let posting) = ended.knownDetails { (ended.file, posting.name) } else { nil }
        }
        let names = Dictionary(ended) { first, _ in first }
        return denials.map { denial in
            let isLegal = overlay.catalogue.reason(for: denial) == .legal
            switch denial {
            case .file(let file):
                return DenialView(
                    kind: .file, id: file.description,
                    name: overlay.catalogue.route(of: file)?.posting.name ?? names[file],
                    forLegalReasons: isLegal ? true : nil,
                    isPostedHere: overlay.catalogue.isPosted(here: file) ? true : nil)
            case .publisher(let node):
                return DenialView(
                    kind: .publisher, id: node.description, name: name(of: node).name,
                    forLegalReasons: isLegal ? true : nil)
            }
        }
    }

    /// Finds the file or node that the operator wants to deny. Throws if it is already denied for this reason.
    public func denial(of text: String, for reason: DenialReason = .unwanted) throws(AdminError) -> DenyRule {
        let denial = try meant(by: text)
        guard overlay.catalogue.reason(for: denial) != reason else {
            throw AdminError(.conflict, "That is already denied; `\(program) deny --list` shows all denials.")
        }
        switch denial {
        case .publisher(facts.id):
            throw AdminError(.conflict, "That is this node itself; `\(program) unpost` withdraws its files.")
        case .file(let file) where reason == .unwanted && overlay.catalogue.isPosted(here: file):
            throw AdminError(.conflict, "That file was posted here; `\(program) unpost` withdraws it.")
        case .file, .publisher: return denial
        }
    }

    public func denial(undoing text: String) throws(AdminError) -> DenyRule {
        let denials = overlay.catalogue.denials
        if let id = FileLink.file(in: text), denials.contains(.file(id)) { return .file(id) }
        if let id = FileLink.file(in: text), let denial = legalDenial(ofContentOf: id) { return denial }
        if let id = NodeID(text), denials.contains(.publisher(id)) { return .publisher(id) }
        if let denial = try one(of: denials, named: text) { return denial }
        let advice =
            ItemLookup.advice(onShort: text, ids: views(of: denials).map(\.id))
            ?? "`\(program) deny --list` shows all denials."
        throw AdminError(.unknown, "“\(text.excerpt)” is not denied; \(advice)")
    }

    /// A denial for legal reasons covers a content under its public ID and all its private ones.
    private func legalDenial(ofContentOf file: FileID) -> DenyRule? {
        func content(_ file: FileID) -> FileID { facts.privateLinks[file]?.content ?? file }
        return overlay.catalogue.denials.first { denial in
            guard case .file(let denied) = denial else { return false }
            return content(denied) == content(file) && overlay.catalogue.reason(for: denial) == .legal
        }
    }

    /// The file or node that a text refers to. A link refers to a file. An ID of 52 characters refers to a node or file
    /// that is known or denied here. Other text is a name or the beginning of an ID.
    private func meant(by text: String) throws(AdminError) -> DenyRule {
        if let link = FileLink(typed: text) { return .file(link.target) }
        let denied = overlay.catalogue.denials
        let nodes = [facts.id] + overlay.membership.members.map(\.id)
        var offered: [FileID] = []
        overlay.catalogue.entries.summarise { if $1.state.isOffered { offered.append($0) } }
        if let id = NodeID(text) {
            if nodes.contains(id) || denied.contains(.publisher(id))
                || offered.contains(where: { posting(of: $0)?.publisher == id })
            {
                return .publisher(id)
            }
            if let file = FileID(text), overlay.catalogue.route(of: file) != nil || denied.contains(.file(file)) {
                return .file(file)
            }
            throw AdminError(
                .unknown,
                "“\(text)” is neither a node nor a file that is known here; give the whole link of a file, or a node "
                    + "that `\(program) peers` shows.")
        }
        let files = offered.map(DenyRule.file)
        let known = nodes.map { DenyRule.publisher($0) } + files
        // Denied files have no route, so `known` lacks them. They are added, since the operator can change the reason
        // for a denial.
        let isKnown = Set(known)
        let candidates = known + denied.filter { !isKnown.contains($0) }
        if let denial = try one(of: candidates, named: text) { return denial }
        // A file that was posted here under several names has a link for each name.
        let linked = facts.history.postedFileNames.flatMap { file, names in names.map { (file, $0) } }
        if let file = ItemLookup.items(named: text, in: linked, name: \.1, id: { _ in "" }).first?.0 {
            return .file(file)
        }
        let advice =
            ItemLookup.advice(onShort: text, ids: views(of: candidates).map(\.id))
            ?? "give one that `\(program) list` or `\(program) peers` shows."
        throw AdminError(.unknown, "“\(text.excerpt)” is neither a file nor a node that is known here; \(advice)")
    }

    /// The denial that a text refers to; nil if there is none. Throws if there are several.
    private func one(of denials: [DenyRule], named text: String) throws(AdminError) -> DenyRule? {
        let named = ItemLookup.items(
            named: text, in: Array(zip(denials, views(of: denials))), name: \.1.name, id: \.1.id)
        guard named.count > 1 else { return named.first?.0 }
        let candidates = named.map { _, view in
            let what = view.kind == .file ? "the file" : "the node"
            let name = view.name.map { " “\($0.excerpt)”" } ?? ""
            return "\(what)\(name) (\(view.id.prefix(ItemLookup.shownLetters)))"
        }
        throw AdminError(
            .conflict,
            "“\(text.excerpt)” may be \(ItemLookup.choice(of: candidates)); give the letters of the ID you mean.")
    }
}
