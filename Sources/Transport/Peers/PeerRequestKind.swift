public import Primitives

/// The table of requests between nodes, which `PeerClient` and the public server both follow. The raw value ends the path.
///
/// Each new request needs a case with its rules, and a row in `PeerRequestKindTests`. Older nodes refuse it (`CallFailure.olderNode`).
/// The rest depends on who answers it:
///
/// - A service of Runtime. Add a `PeerMessage`, a branch in Edge's `PeerResponder`, which reaches Runtime through `EdgeServices`, and
///   a sample in the fuzz tests' `WireForms`. `PeerClient.ask` sends it. The simulator does not know such requests.
/// - The overlay, also in the simulator. Add a case to `PeerRequest`, whose `name` is the raw value here, and one to `PeerAnswer`. The
///   compiler then points to each switch, but not to the two decoders, which need a new tag. `VirtualNetwork+Calls` repeats who may
///   ask. Samples go into `PeerRequestTests` and the fuzz tests' `Samples`.
public enum PeerRequestKind: String, CaseIterable, Sendable {
    // The body of these is a `PeerRequest`.
    case announce, lookup, offer, manifest, pieces, confirm, demand, compare, batch, audit, introduce, prove
    case networkRules = "rules"
    case callBack = "call-back"

    case join, application, move, arrivals, torrent, buckets, index, vault, blocks, support
    case certificateCheck = "certificate-check"
    case fileReport = "file-report"
    case downloadCounts = "download-counts"
    case fileBudget = "file-budget"
    case linkCheck = "link-check"
    case siteCheck = "site-check"
    case wholeAudit = "whole-audit"

    public var path: String { PeerProtocol.prefix + rawValue }

    public var rules: PeerRequestRules {
        switch self {
        case .lookup: .init(from: .members, paid: .overlay, answerPaid: .answers, proof: .byCaller)
        case .offer, .manifest, .pieces, .confirm, .demand, .compare, .batch, .audit: .usual
        case .announce: .init(from: .members, paid: .overlay, proof: .byCaller, ifExhausted: .read)
        case .introduce: .init(from: .newMembers, paid: .overlay, proof: .byCaller)
        // Without a proof, a member sends neither readers nor withdrawals. It costs little more than a refusal.
        case .prove:
            .init(
                from: .newMembers, evenIfBanned: true, paid: .overlay, proof: .none, ifExhausted: .answered,
                within: .seconds(5))
        case .networkRules: .init(from: .members, evenIfBanned: true, paid: .overlay, proof: .byCaller)
        case .callBack, .fileReport: .init(from: .members, paid: .overlay, proof: .first)
        // The answer may have the cards of 10,000 members.
        case .join: .init(from: .anyone, paid: .overlay, proof: .none, within: .seconds(60))
        case .application:
            .init(from: .anyone, paid: .overlay, answerPaid: .answers, proof: .none, answerLimit: .kibibytes(16))
        // Nodes in different networks give each other no proofs. Readers may be waiting for a move.
        case .move: .init(from: .anyone, paid: .overlay, proof: .none, within: .seconds(4))
        case .arrivals: .init(from: .members, paid: .overlay, proof: .none, within: .seconds(4))
        case .certificateCheck: .init(from: .members, paid: .overlay, proof: .none, within: .seconds(5))
        case .fileBudget: .init(from: .members, paid: .answers, proof: .none, ifExhausted: .answered)
        case .torrent:
            .init(from: .members, paid: .answers, proof: .byCaller, ifExhausted: .answered, within: .seconds(5))
        case .linkCheck, .siteCheck: .init(from: .members, paid: .answers, proof: .first, within: .seconds(25))
        case .wholeAudit: .init(from: .members, paid: .spareAnswers, proof: .first, within: .seconds(5))
        case .buckets: .init(from: .members, paid: .spareAnswers, proof: .firstWithPause, within: .seconds(5))
        case .index:
            .init(from: .members, paid: .copies, proof: .firstWithPause, ifExhausted: .answered, within: .seconds(30))
        // A node that is being recovered has no card, and may not know whom it asks.
        case .vault: .init(from: .anyone, paid: .copies, proof: .byCaller, ifExhausted: .answered)
        case .downloadCounts: .init(from: .partners, paid: .spareAnswers, proof: .none)
        case .blocks: .init(from: .partners, paid: .answers, proof: .none, ifExhausted: .answered)
        case .support:
            .init(
                from: .partners, paid: .copies, answerPaid: .answers, proof: .none, ifExhausted: .answered,
                within: .seconds(4), answerLimit: .kibibytes(88))
        }
    }
}

public struct PeerRequestRules: Sendable {
    public enum Senders: Sendable {
        case members
        /// Also those of whom this node first hears through the card in the request.
        case newMembers
        /// Members, this node's supporters, and the publishers that it supports.
        case partners
        /// The code that answers decides whom it refuses.
        case anyone
    }

    /// What readers or accounts cause is never paid by `overlay`, which keeps this node in its network.
    public enum Payer: Sendable {
        /// For a `PeerRequest`, `AllowanceMeter.trafficClass(of:size:)` makes exceptions.
        case overlay
        /// Like a redirect.
        case answers
        /// The same, but the request is not sent from the last half, which is kept for readers.
        case spareAnswers
        /// See `LockedAllowance.trafficClass(ofIndex:)`.
        case copies
    }

    /// A card can name anybody's URL. This says who makes sure that the receiver itself answers there.
    enum Proof {
        case none
        case byCaller
        /// The client asks for a proof unless it has one.
        case first
        /// The same, for requests that are repeated: after a failed proof, they fail for some seconds.
        case firstWithPause
    }

    /// What becomes of a request while the overlay's allowance for answers is used up.
    public enum IfExhausted: Sendable {
        case refused
        /// It takes effect if it is short, and the answer has `PeerProtocol.exhaustedField`.
        case read
        case answered
    }

    /// These apply to an unknown name too.
    public static let usual = Self(from: .members, paid: .overlay, proof: .byCaller)

    public let senders: Senders
    /// Banned members have to learn that they are banned, and when the ban is lifted.
    public let acceptsBanned: Bool
    public let answerPayer: Payer
    public let ifExhausted: IfExhausted
    let payer: Payer
    let proof: Proof
    let timeLimit: Duration
    let answerLimit: ByteCount

    fileprivate init(
        from senders: Senders, evenIfBanned: Bool = false, paid payer: Payer, answerPaid: Payer? = nil, proof: Proof,
        ifExhausted: IfExhausted = .refused, within timeLimit: Duration = .seconds(10),
        answerLimit: ByteCount = PeerProtocol.answerLimit
    ) {
        (self.senders, acceptsBanned, self.payer, answerPayer) = (senders, evenIfBanned, payer, answerPaid ?? payer)
        (self.proof, self.ifExhausted, self.timeLimit, self.answerLimit) = (proof, ifExhausted, timeLimit, answerLimit)
    }

    /// Whose body is read.
    public var signers: RequestVerifier.Signers {
        senders == .members ? .members : senders == .partners ? .partners : .anyone
    }

    /// The longest body. An unknown node needs room for one card.
    public var requestLimit: ByteCount { signers == .anyone ? .kibibytes(4) : PeerProtocol.requestLimit }
}

/// The body of a request that is no `PeerRequest`.
public protocol PeerMessage: WireCodable {
    associatedtype Answer: WireCodable = NoAnswer
    static var requestKind: PeerRequestKind { get }
}

/// Only the status counts, so that later versions can add a body.
public struct NoAnswer: WireCodable, Sendable {
    public init() {}
    public init(from reader: inout WireReader) {}
    public func encode(into writer: inout WireWriter) {}
}

// The messages whose types this module cannot see are in Runtime's PeerMessages.swift.
extension ACMEChallengeResponse: PeerMessage { public static let requestKind = PeerRequestKind.certificateCheck }
extension Arrivals: PeerMessage { public static let requestKind = PeerRequestKind.arrivals }
extension FileReport: PeerMessage { public static let requestKind = PeerRequestKind.fileReport }
extension LinkCheck: PeerMessage { public static let requestKind = PeerRequestKind.linkCheck }
extension SiteCheck: PeerMessage { public static let requestKind = PeerRequestKind.siteCheck }

extension JoinRequest: PeerMessage {
    public typealias Answer = JoinAnswer
    public static let requestKind = PeerRequestKind.join
}

extension Application: PeerMessage {
    public typealias Answer = ApplicationAnswer
    public static let requestKind = PeerRequestKind.application
}

extension MoveQuestion: PeerMessage {
    public typealias Answer = MoveAnswer
    public static let requestKind = PeerRequestKind.move
}

extension SupportOrder: PeerMessage {
    public typealias Answer = SupportReport
    public static let requestKind = PeerRequestKind.support
}
