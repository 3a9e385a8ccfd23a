import Primitives

/// The body of `POST /v1/moves`: a step towards merging this node's network into another, or giving it a new founder.
public struct MoveRequest: Codable, Equatable, Sendable {
    public enum Step: String, Codable, Sendable {
        /// `what` is an invite.
        case merge
        /// `what` names the member that is to be the founder.
        case founder
        /// Goes where the other members have gone.
        case follow
        /// Takes back this node's vote.
        case cancel
    }

    public var step: Step
    public var what: String?
    /// If set, nothing changes, and the answer says what would.
    public var isPreview: Bool?

    public init(_ step: Step, _ what: String? = nil, isPreview: Bool = false) {
        (self.step, self.what, self.isPreview) = (step, what, isPreview ? true : nil)
    }
}

/// The answer to a `MoveRequest`.
public struct MoveReport: Codable, Equatable, Sendable {
    public struct Member: Codable, Equatable, Sendable {
        public enum Outlook: String, Codable, Sendable { case follows, away, decidesAlone }

        public var node: NodeReference
        public var outlook: Outlook

        public init(_ node: NodeReference, _ outlook: Outlook) { (self.node, self.outlook) = (node, outlook) }
    }

    public var sentences: [String]
    /// Empty except in a preview.
    public var members: [Member]
    public var hasMoved: Bool

    public init(_ sentences: [String], members: [Member] = [], hasMoved: Bool = false) {
        (self.sentences, self.members, self.hasMoved) = (sentences, members, hasMoved)
    }

    /// All that the operator should read.
    public var lines: [String] {
        let outlooks: [(Member.Outlook, String)] = [
            (.follows, "Follows within seconds"),
            (.away, "Does not answer now, and follows on its return"),
            (.decidesAlone, "Follows only when its operator runs `\(program) network --follow`"),
        ]
        return sentences
            + outlooks.compactMap { outlook, text in
                let names = members.filter { $0.outlook == outlook }.map(\.node.shown)
                return names.isEmpty ? nil : "\(text): \(names.joined(separator: ", "))."
            }
    }
}

/// Where this node's network stands with moving.
public struct MoveView: Codable, Equatable, Sendable {
    public struct Vote: Codable, Equatable, Sendable {
        public var by: NodeReference
        public var founder: NodeReference

        public init(by voter: NodeReference, for founder: NodeReference) { (by, self.founder) = (voter, founder) }
    }

    /// Whether a deputy or the members may replace the founder.
    public var isFounderAway = false
    public var votes: [Vote] = []
    /// The members of the earlier network that have not followed.
    public var leftBehind: [NodeReference] = []
    /// Why this node has not followed its network, or has not finished.
    public var obstacle: String?

    public init() {}

    /// Labels and texts for `status`.
    public func facts(option: String) -> [(String, String)] {
        let votes = Dictionary(grouping: votes, by: \.founder.id).sorted { $0.key < $1.key }.map { _, votes in
            ("Votes", "for \(votes[0].founder.shown) as the founder: \(HumanReadable.list(votes.map(\.by.shown)))")
        }
        let away =
            "has left or has long been away; a deputy, or most members, can name a new one with `\(program) network\(option) "
            + "--founder <member>`"
        let behind =
            "\(HumanReadable.list(leftBehind.map(\.shown))); a member of the earlier network follows when it runs, has version "
            + "0.4 or later, and its operator does not decide alone"
        return (isFounderAway ? [("Founder", away)] : []) + votes
            + (leftBehind.isEmpty ? [] : [("Not moved yet", behind)])
    }
}
