/// The ways by which readers reach this node.
public protocol ReachOperations: Sendable {
    /// Has members try this node's URLs. There are no trials if none can.
    func checkLinks() async -> LinkCheckView
    /// Changes `node.yaml`. The node's own port stays open.
    func change(_ request: StandardPortsRequest) async throws
}

public struct StandardPortsRequest: Codable, Equatable, Sendable {
    /// Whether the node itself listens on the ports 80 and 443.
    public let isOn: Bool
    /// The URL of a web server on this machine that does so instead. This needs a restart.
    public let behind: String?

    public init(isOn: Bool, behind: String?) { (self.isOn, self.behind) = (isOn, behind) }
}

extension NodeOperations {
    public var reach: any ReachOperations {
        get throws {
            guard let links else { throw AdminError(.conflict, "This node has no public server.") }
            return links
        }
    }
}
