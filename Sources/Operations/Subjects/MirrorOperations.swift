public import Primitives

/// This node's mirrors.
public protocol MirrorOperations: Sendable {
    func views() -> [MirrorView]
    /// Tries a mirror, and adds it, or replaces the one with the same URL.
    func add(_ mirror: MirrorSettings) async throws -> MirrorView
    func remove(_ removal: MirrorRemoval) async throws -> MirrorView
    func perform(_ pause: MirrorPause) async throws -> MirrorView
    func copies(of file: FileID) async -> [OutsideCopyView]
}

extension NodeOperations {
    public var mirrors: any MirrorOperations {
        get throws {
            guard let plainMirrors else { throw AdminError(.conflict, "This node has no mirrors.") }
            return plainMirrors
        }
    }

    func outsideCopies(of file: FileID) async -> [OutsideCopyView] {
        await (supporters?.copies(of: file) ?? []) + (plainMirrors?.copies(of: file) ?? [])
    }
}
