import Primitives

/// Tells what the owner and the accounts do from the node's housekeeping. Only the former can make two copies of a node disagree.
public enum OwnersChange {
    /// True in the task of a command or a form that may change records, and in the tasks that it starts.
    @TaskLocal public static var isUnderWay = false

    public nonisolated(nonsending) static func perform<Value>(
        if isChange: Bool = true, _ body: nonisolated(nonsending) () async throws -> Value
    ) async rethrows -> Value {
        try await $isUnderWay.withValue(isChange) { try await body() }
    }
}

extension AdminAPI {
    /// What a `POST` does to the node's records, and so what becomes of it while the node waits for newer ones.
    public enum Effect: Sendable {
        /// It changes nothing that catching up could undo.
        case harmless
        /// It is refused then.
        case refused
        /// It either refuses by itself, or its change outlasts catching up.
        case guarded
    }

    /// The field of an answer with a sentence about a change that was made, but may not count.
    public static let warningField = "Potluck-Warning"
    public static let overruledWarning =
        "The records of another copy of this node are in service, so this change may not last or reach readers; see `\(program) status`."
    public static let withheldWarning =
        "This node has nothing left for messages to its members. Until its limits are renewed or raised, they go on serving what you "
        + "withdraw or make private, and your new files get no copies."

    /// A path without an entry is refused.
    public static let effects: [String: Effect] = [
        Path.fileSearch: .harmless, Path.reports: .harmless, Path.restart: .harmless, Path.testNotifications: .harmless,
        Path.takeovers: .harmless, Path.otherRecords: .harmless, Path.recoveryKey: .harmless,
        Path.recoveryChecks: .harmless,
        Path.used: .harmless, Path.purges: .harmless, Path.linkChecks: .harmless, Path.siteChecks: .harmless,

        Path.invites: .refused, Path.network: .refused, Path.requests: .refused, Path.ownRequest: .refused,
        Path.supporters: .refused, Path.ownSupport: .refused, Path.moves: .refused, Path.charter: .refused,
        Path.leave: .refused, Path.identity: .refused, Path.blocks: .refused, Path.mirrors: .refused,
        Path.mirrorRemovals: .refused, Path.mirrorPauses: .refused,

        Path.posts: .guarded, Path.privatePosts: .guarded, Path.postBatches: .guarded, Path.withdrawals: .guarded,
        Path.accounts: .guarded, Path.tokens: .guarded, Path.names: .guarded, Path.imports: .guarded,
        Path.trees: .guarded, Path.secrets: .guarded,
        Path.treeFiles: .guarded, Path.revocations: .guarded, Path.denials: .guarded, Path.bans: .guarded,
        Path.allowance: .guarded, Path.lists: .guarded, Path.sources: .guarded, Path.standardPorts: .guarded,
    ]
}
