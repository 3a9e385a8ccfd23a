/// Changes settings while the node runs.
public protocol LimitOperations: Sendable {
    /// The settings that can be changed, with their present values.
    var fields: [SettingField] { get }
    /// Applies values that are written as in `node.yaml`, and saves them for later starts.
    func change(_ values: [String: String]) async throws -> LimitChange
    /// Whether these values would leave too little for the owner's pages. False if they are invalid, or leave no less than now.
    func wouldSilence(_ values: [String: String]) -> Bool
    /// Writes a list into `node.yaml`, and applies it.
    func save(_ change: ListChange) async throws
}

/// What has come of a change of settings.
public struct LimitChange: Sendable {
    /// Advice for the operator, for example to remove a flag that would override them at the next start.
    public var notes: [String]
    /// False if they apply, but are not on the disk yet.
    public var isSaved = true
    public var startsAgain = false

    public init(notes: [String] = []) { self.notes = notes }
}

extension NodeOperations {
    public func change(_ request: ListRequest) async throws -> [ListView] {
        try await limits.save(reading().change(for: request))
        return await reading().lists()
    }

    public func change(_ values: [String: String]) async throws -> AllowanceView {
        let change = try await limits.change(values)
        var view = await reading().allowance()
        (view.notes, view.startsAgain) = (change.notes, change.startsAgain ? true : nil)
        return view
    }
}
