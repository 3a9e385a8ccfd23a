public import Primitives

/// This node's supporters, and the publishers that it supports.
public protocol SupportOperations: Sendable {
    func view() -> SupportView
    func change(_ change: SupportChange) async throws -> SupportView
    func offer(_ offer: SupportOffer) async throws -> SupportedView
    func copies(of file: FileID) -> [OutsideCopyView]
}

extension NodeOperations {
    public var support: any SupportOperations {
        get throws {
            guard let supporters else { throw AdminError(.conflict, "This node has no supporters.") }
            return supporters
        }
    }
}
