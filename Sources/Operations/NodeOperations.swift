/// What an operator can do with a running node, by subject. `Runtime` implements the parts; `Console` and `Website` offer
/// them. Failures are thrown as an `AdminError`, whose sentence is shown unchanged.
public struct NodeOperations: Sendable {
    public let status: any StatusOperations
    public let publishing: any PublishingOperations
    public let members: any MemberOperations
    public let moderation: any ModerationOperations
    public let limits: any LimitOperations
    public let routes: any RouteOperations
    public let lifecycle: any LifecycleOperations
    let notifications: (any NotificationOperations)?
    let vault: (any RecoveryOperations)?
    let joinRequests: (any ApplicationOperations)?
    let supporters: (any SupportOperations)?
    let plainMirrors: (any MirrorOperations)?
    let links: (any ReachOperations)?
    let readerLimits: (any ReaderOperations)?
    let moves: (any MoveOperations)?

    public init(
        status: any StatusOperations, publishing: any PublishingOperations, members: any MemberOperations,
        moderation: any ModerationOperations, limits: any LimitOperations, routes: any RouteOperations,
        lifecycle: any LifecycleOperations, notifications: (any NotificationOperations)? = nil,
        recovery: (any RecoveryOperations)? = nil, applications: (any ApplicationOperations)? = nil,
        moves: (any MoveOperations)? = nil, support: (any SupportOperations)? = nil,
        reach: (any ReachOperations)? = nil,
        readers: (any ReaderOperations)? = nil, mirrors: (any MirrorOperations)? = nil
    ) {
        (supporters, links, readerLimits, plainMirrors) = (support, reach, readers, mirrors)
        (vault, joinRequests, self.moves) = (recovery, applications, moves)
        self.notifications = notifications
        self.status = status
        self.publishing = publishing
        self.members = members
        self.moderation = moderation
        self.limits = limits
        self.routes = routes
        self.lifecycle = lifecycle
    }

    public func reading() async -> NodeSnapshot { await status.reading() }
}
