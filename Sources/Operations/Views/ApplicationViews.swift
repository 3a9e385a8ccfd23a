public import Primitives

/// `GET /v1/requests`: the strangers' requests to join through this node.
public struct ApplicationsView: Codable, Equatable, Sendable {
    /// Whether the node takes new ones.
    public var isOn: Bool
    /// The oldest first.
    public var requests: [ApplicationView]

    public init(isOn: Bool, requests: [ApplicationView]) { (self.isOn, self.requests) = (isOn, requests) }
}

/// One request to join. All but `id`, `address` and `country` is what the stranger claims.
public struct ApplicationView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable { case waiting, accepted, declined }

    public let id: NodeID
    public var name = ""
    public var url = ""
    public var message = ""
    public var monthlyShare = ByteCount.zero
    public var place: Place?
    /// Where the request came from; nil if only a proxy's address is known.
    public var address: String?
    public var country: String?
    public let askedAt: WallTime
    public var expires: WallTime
    public var state = State.waiting
    /// False if the node has withdrawn its request, has learned that it is declined, or has been silent for an hour.
    public var isAsking = true
    /// Set if the node offers to be a supporter, and not a member.
    public var support: SupportTerms?

    public init(of id: NodeID, askedAt: WallTime, expires: WallTime) {
        (self.id, self.askedAt, self.expires) = (id, askedAt, expires)
    }

    /// Whether the operator has to decide.
    public var isWaiting: Bool { state == .waiting && isAsking }

    /// `"join"`, or `"serve all public files as a supporter"`.
    public var wish: String { support.map { "serve \($0.files) as a supporter" } ?? "join" }

    public var progress: String {
        switch (state, isAsking) {
        case (.declined, _): "declined"
        case (.waiting, true): "waits for your answer"
        case (.waiting, false): "it has stopped asking"
        case (.accepted, true): "accepted; it joins within 15 minutes"
        case (.accepted, false): "accepted, but it has stopped asking; it joins if it asks again"
        }
    }

    /// `"DE (198.51.100.7)"`.
    public var origin: String {
        (country ?? place.map { "the region of \($0)" } ?? "an unknown place") + (address.map { " (\($0))" } ?? "")
    }

    public var offer: String {
        monthlyShare >= .gigabytes(1_000_000) ? "transfer without a limit" : "\(monthlyShare) a month"
    }
}

/// The body of `POST /v1/requests`.
public struct ApplicationsChange: Codable, Equatable, Sendable {
    /// Stands for every request that waits, in `decline`.
    public static let all = "all"

    public var isOn: Bool?
    /// The name of a node that asks, or the beginning of its ID.
    public var accept: String?
    public var decline: String?

    public init(isOn: Bool? = nil, accept: String? = nil, decline: String? = nil) {
        (self.isOn, self.accept, self.decline) = (isOn, accept, decline)
    }
}

/// The body of `POST /v1/own-request`.
public struct OwnApplicationRequest: Codable, Equatable, Sendable {
    /// Any link of the node that is asked; nil to stop asking.
    public var link: String?
    public var message: String?

    public init(link: String?, message: String? = nil) { (self.link, self.message) = (link, message) }
}

/// This node's request to join another network.
public struct OwnApplicationView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable { case waiting, accepted, declined, expired, failed }

    /// The node that is asked.
    public var node: NodeReference
    public var url: String
    public var message: String
    public var askedAt: WallTime
    public var expires: WallTime
    public var state = State.waiting
    /// Why the last attempt has failed.
    public var problem: String?

    public init(to node: NodeReference, at url: String, message: String, askedAt: WallTime, expires: WallTime) {
        (self.node, self.url, self.message, self.askedAt, self.expires) = (node, url, message, askedAt, expires)
    }

    /// Whether the node has stopped asking.
    public var hasEnded: Bool { state != .waiting && state != .accepted }

    public func sentence(option: String = "") -> String {
        let (name, reason) = ("“\(node.shown)” (\(url))", problem.map { " \($0)" } ?? "")
        let end = " `\(program) join\(option) --cancel` ends this message."
        return switch state {
        case .waiting:
            "This node has asked \(name) to be admitted. It joins by itself once that node's operator accepts, and waits for that "
                + "until \(HumanReadable.time(expires))." + reason
        case .accepted: "\(name) has accepted this node, which is about to join." + reason
        case .declined: "The operator of \(name) has declined this node's request to join." + end
        case .expired:
            "This node's request to join \(name) has expired; ask again, or ask for an invite." + reason + end
        case .failed: "This node has stopped asking \(name) to be admitted." + reason + end
        }
    }
}
