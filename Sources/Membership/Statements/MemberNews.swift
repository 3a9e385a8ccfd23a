public import Primitives

/// News about a member, as members pass it on. A node keeps news about every member. To save memory, the enumeration is
/// indirect: copies of a value share one statement.
public indirect enum MemberNews: Hashable, Sendable {
    case card(ContactCard)
    case status(ResourceStatus)
    case vote(FailureVote)
    case departure(Departure)

    /// The member that the news is about.
    public var subject: ShortID {
        switch self {
        case .card(let card): card.nodeID.short
        case .status(let status): status.node
        case .vote(let vote): vote.subject
        case .departure(let departure): departure.node
        }
    }

    /// The member that signed the news. Its card contains the key that verifies the signature.
    public var author: ShortID {
        switch self {
        case .card, .status, .departure: subject
        case .vote(let vote): vote.issuer
        }
    }
}

extension MemberNews {
    /// The node that the card belongs to; nil for other news. Unlike `card`, this property does not copy the card.
    var cardholder: NodeID? { if case .card(let card) = self { card.nodeID } else { nil } }
    /// The version of a card or status; 0 for votes and departures.
    var version: UInt64 {
        switch self {
        case .card(let card): card.version
        case .status(let status): status.version
        case .vote, .departure: 0
        }
    }
    var card: ContactCard? { if case .card(let card) = self { card } else { nil } }
    var status: ResourceStatus? { if case .status(let status) = self { status } else { nil } }

    /// A short identifier of this news. A pulse (a regular gossip message) can contain it instead of the whole news.
    /// The digest is computed from the signature, so two pieces of news hardly ever have the same digest.
    var digest: UInt32 {
        let signature =
            switch self {
            case .card(let card): card.signature
            case .status(let status): status.signature
            case .vote(let vote): vote.signature
            case .departure(let departure): departure.signature
            }
        return UInt32(
            truncatingIfNeeded: SeededGenerator.mix(
                signature.first.words.0 ^ SeededGenerator.mix(signature.second.words.0)))
    }
}

extension MemberNews: StatementContainer {
    /// The statement itself. A card's certificate is not listed, because the chain of certificates to the founder is
    /// checked with the card.
    public var statements: [any Statement] {
        switch self {
        case .card(let card): [card]
        case .status(let status): [status]
        case .vote(let vote): [vote]
        case .departure(let departure): [departure]
        }
    }
}

extension MemberNews: WireCodable {
    public func encode(into writer: inout WireWriter) {
        switch self {
        case .card(let card): writer.write(kind: 1, card)
        case .status(let status): writer.write(kind: 2, status)
        case .vote(let vote): writer.write(kind: 3, vote)
        case .departure(let departure): writer.write(kind: 4, departure)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        switch try reader.uint8() {
        case 1: self = .card(try reader.value())
        case 2: self = .status(try reader.value())
        case 3: self = .vote(try reader.value())
        case 4: self = .departure(try reader.value())
        default: throw .malformed("news of an unknown kind")
        }
    }
}
