extension Settings {
    /// Writes the node's name into `node.yaml` if nothing sets it. The default is the name of the machine, and each new
    /// container has another one.
    public func saveDefaultName(preferringDomain: Bool = false) {
        guard given[Key.name.rawValue] == nil else { return }
        let domain = self.domain.flatMap { preferringDomain && $0.utf8.count <= Self.nameLimit ? $0 : nil }
        // Whoever provides a read-only file can put a name there.
        _ = Self.save([Key.name.rawValue: domain ?? self.name], in: data)
    }

    /// Otherwise an emptied variable would bring back the value of the first start, such as a higher allowance.
    public func saveVariables() { _ = Self.save(fromVariables, in: data) }
}
