/// Changes settings while the node runs.
public protocol LimitOperations: Sendable {
    /// The settings that can be changed, with their present values.
    var fields: [SettingField] { get }
    /// Applies values that are written as in `node.yaml`, and saves them for later starts. Returns advice for the
    /// operator, for example to remove a flag that would override them at the next start.
    func change(_ values: [String: String]) async throws -> [String]
    /// Whether these values would leave too little for the owner's pages. False if they are invalid, or leave no less than now.
    func wouldSilence(_ values: [String: String]) -> Bool
    /// Writes a list into `node.yaml`, and applies it.
    func save(_ change: ListChange) async throws
}

extension NodeOperations {
    public func change(_ request: ListRequest) async throws -> [ListView] {
        try await limits.save(reading().change(for: request))
        return await reading().lists()
    }

    public func change(_ values: [String: String]) async throws -> AllowanceView {
        let notes = try await limits.change(values)
        var view = await reading().allowance()
        view.notes = notes
        return view
    }
}
