/// The bucket of the setting `store`.
public protocol StoreOperations: Sendable {
    /// Makes this copy of the node the one that may delete objects.
    func takeOver() async throws -> TakeoverView
}

public struct TakeoverView: Codable, Equatable, Sendable {
    /// Their URLs.
    public let buckets: [String]

    public init(buckets: [String]) { self.buckets = buckets }
}

extension NodeOperations {
    public func takeOverStore() async throws -> TakeoverView {
        guard let store else { throw AdminError(.conflict, "This node has no store.") }
        return try await store.takeOver()
    }
}
