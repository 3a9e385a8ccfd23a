public import Primitives

/// `GET /v1/why?file=&from=`: which node would serve a client at an address, and why the others would not.
public struct DecisionView: Codable, Equatable, Sendable {
    public var file: FileID
    public var name: String?
    public var from: String
    /// The place of the address according to this node's location data.
    public var place: Place?
    public var choice: Choice
    /// The chosen node; nil if this node serves the file or no node can.
    public var redirect: NodeReference?
    /// The URL that the client is redirected to.
    public var location: String?
    /// Why no node can serve the file.
    public var shortage: String?
    /// What the reader is told then.
    public var refusal: RefusalView?
    /// Why the file is no longer offered. If this node's operator has denied the file, the text also says how to allow
    /// it again.
    public var absence: String?
    /// True if the client is told that the file is denied for legal reasons, otherwise nil.
    public var isDeniedForLegalReasons: Bool?
    /// The holders that could serve the file, the best first.
    public var candidates: [CandidateView]
    public var exclusions: [ExclusionView]
    /// The chosen node and those that are equally good. Each request goes to one of them at random. Nil if no other
    /// node is equally good.
    public var equals: [NodeReference]?
    /// The time until which this node refuses the file to the client, who has reached the limit for one reader. Nil if
    /// this node would serve the file now.
    public var refusedHereUntil: WallTime?
    /// The time until which this node cannot answer at all, because it has no allowance left even for redirects and
    /// errors. Nil if the client gets an answer now.
    public var unansweredUntil: WallTime?

    public enum Choice: String, Codable, Sendable {
        /// This node serves the file.
        case here
        case redirect
        /// No such file is known.
        case unknown
        /// The file is no longer offered.
        case gone
        /// The file is known, but no node can serve it.
        case nobody
    }
}

public struct RefusalView: Codable, Equatable, Sendable {
    public var status: Int
    public var sentence: String

    public init(status: Int, sentence: String) { (self.status, self.sentence) = (status, sentence) }
}

/// A holder that could serve the file.
public struct CandidateView: Codable, Equatable, Sendable {
    public var node: NodeReference
    public var isThisNode: Bool
    /// The shortest `seconds` of all candidates, divided by this one's.
    public var score: Double
    public var roundTripMilliseconds: Double?
    public var distanceKilometres: Double?
    /// The used part of the node's share, from 0 to 1. Approximate for other members.
    public var spent: Double
    /// How busy the node is, from 0 (idle) to 7.
    public var load: Int
    public var remaining: ByteCount?
    /// Nil if it is unknown.
    public var speed: SpeedView?
    /// The downloads on the node's line, as it has last reported them.
    public var downloads: Int?
    /// The time that a reader with a fast line is expected to need for the file.
    public var seconds: Double?
    /// True if this reader may not reach the node.
    public var isDoubtful: Bool?
    /// Why others come first although they may be slower, worded to follow "because".
    public var comesLater: String?
}

/// A holder that cannot serve the file, and the reason.
public struct ExclusionView: Codable, Equatable, Sendable {
    public var node: NodeReference
    public var reason: String
}
