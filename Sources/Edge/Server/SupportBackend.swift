public import Primitives
public import Routing
public import Serving

/// This node's supporters, and the publishers that it supports. All but `answer` is called on the event loop.
public protocol SupportBackend: Sendable {
    func isSupporter(_ node: NodeID) -> Bool
    /// Whether this node has offered the file to this supporter.
    func mayCopy(_ file: FileID, to supporter: NodeID) -> Bool
    func prospect(ofCopying file: RoutingFile) -> CopyProspect
    /// Nil unless this node holds the file as a supporter, or did so lately.
    func supported(_ file: FileID, isSecure: Bool) -> SupportedFile?
    /// What is here of a file that this node holds or fetches as a supporter. The routing table tells of each change.
    func copy(of file: FileID) -> RoutingFile.OwnCopy
    func readerWaits(at offset: Int64, of file: FileID)
    /// Carries out a `SupportOrder`.
    func answer(_ order: [UInt8], from publisher: NodeID) async throws(HTTPError) -> [UInt8]
}

public struct SupportedFile: Sendable {
    /// Nil if this node must not send it now.
    let file: RoutingFile?
    /// The publisher's URL.
    let home: String

    public init(_ file: RoutingFile?, home: String) { (self.file, self.home) = (file, home) }
}
