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
                        ? "write one under “lists:”, such as “lists: {friends: [<node>, <node>]}” with the 52 letters "
                            + "of each, as `\(program) peers --json` shows them, and start the node again."
                        : "its lists are \(known)."))
        }
        return .named(nodes)
    }
}
