public import Catalogue
import Primitives

extension NodeSnapshot {
    /// The permitted holders according to the named list in `node.yaml`; every member if `list` is nil.
    public func audience(named list: String?) throws(AdminError) -> PermittedHolders {
        guard let list else { return .network }
        guard let nodes = facts.lists[list] else {
            let known = facts.lists.keys.sorted().joined(separator: ", ")
            throw AdminError(
                .unknown,
                "There is no list “\(list.excerpt)” in node.yaml; "
                    + (known.isEmpty
                        ? "make one with `\(program) lists friends --add <member>`."
                        : "its lists are \(known)."))
        }
        return .named(nodes)
    }

    public func lists() -> [ListView] {
        facts.lists.sorted { $0.key < $1.key }.map { ListView(name: $0, nodes: $1.map { name(of: $0) }) }
    }

    func change(for request: ListRequest) throws -> ListChange {
        let (list, added) = (request.name, request.add ?? [])
        guard
            facts.lists[list] != nil
                || (1...64).contains(list.utf8.count) && list.isPrintable && list == list.withoutOuterQuotes
        else {
            throw AdminError(
                .unusable, "“\(list.excerpt)” cannot be the name of a list; give a short word, such as friends.")
        }
        if added.isEmpty { _ = try audience(named: list) }
        let nodes = facts.lists[list] ?? []
        // A node on the list may no longer be a member.
        let removed = try (request.remove ?? []).map { text in
            let meant = ItemLookup.items(named: text, in: nodes, name: { name(of: $0).name }, id: \.description)
            guard meant.count == 1 else {
                throw AdminError(
                    .unknown,
                    "\(meant.isEmpty ? "No node" : "More than one node") on “\(list.excerpt)” is called “\(text.excerpt)”; `\(program) lists` shows their IDs."
                )
            }
            return meant[0]
        }
        return ListChange(
            of: list, adding: try added.map { try NodeID($0) ?? node(named: $0) },
            removing: request.delete == true ? nodes : removed)
    }
}
