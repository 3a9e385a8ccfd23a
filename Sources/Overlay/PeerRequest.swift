public import Allowance
public import Catalogue
public import Membership
public import Primitives

/// A request from one node to another over HTTP: `POST /peer/v1/<name>`, signed by the asker.
public enum PeerRequest: Hashable, Sendable {
    case catalogue(CatalogueRequest)
    /// Introduces the asker to a member that may not have its card yet. If `wantsTable` is true, the answer is the
    /// whole member table, which is far larger than any other answer between nodes.
    case introduce([MemberNews], wantsTable: Bool = true)
    /// Asks a node to prove that the URL on its card is its own. The request is sent to that URL, and contains the
    /// asker's card in case the node does not have it yet. The answer is a `URLProof`.
    case prove(nonce: Bytes32, by: ContactCard)
    /// Asks a node to contact the asker at every address on this card. The answer contains the results, and a newer
    /// card of the asker if the node knows one.
    case callBack(ContactCard)
    /// Compares the statements about the network.
    case rules(RulesRequest)
    /// Asks a member to audit a holder. The answer only confirms the receipt.
    case audit(AuditRequest)
    /// Several requests about copies, which are answered in the same order.
    case batch([CatalogueRequest])

    /// The most requests in a batch.
    public static let batchLimit = 256

    /// The longest announcement that a node reads while it has no allowance left for answers. Receiving costs
    /// allowance too.
    public static let unansweredLimit = ByteCount.kibibytes(64)

    /// Whether the request is an announcement, which says which members hold some files. A node acts on it even if it
    /// has no allowance left for the answer. Otherwise it would go on serving withdrawn files, or leave them to a holder
    /// that has missed the withdrawal.
    public var isAnnouncement: Bool {
        if case .catalogue(.announce) = self { true } else { false }
    }

    /// Whether the request serves to make or to list copies, so that the number of such requests grows with that of files.
    public var isAboutCopies: Bool {
        switch self {
        case .catalogue(.lookUp), .catalogue(.demand), .introduce, .prove, .callBack, .rules, .audit: false
        case .catalogue, .batch: true
        }
    }

    /// Whether the request asks for a file's holders, as any reader can make a node do.
    public var isLookUp: Bool { if case .catalogue(.lookUp) = self { true } else { false } }

    /// See `CatalogueRequest.offeredFiles`.
    public var offeredFiles: [FileID] {
        switch self {
        case .catalogue(let request): request.offeredFiles
        case .batch(let requests): requests.flatMap(\.offeredFiles)
        case .introduce, .prove, .callBack, .rules, .audit: []
        }
    }

    /// Whether the request withdraws files.
    public var hasWithdrawals: Bool {
        if case .catalogue(.announce(_, _, let withdrawals)) = self { !withdrawals.isEmpty } else { false }
    }

    /// The last part of the request's path.
    public var name: String {
        switch self {
        case .catalogue(let request): request.name
        case .introduce: "introduce"
        case .prove: "prove"
        case .callBack: "call-back"
        case .rules: "rules"
        case .audit: "audit"
        case .batch: "batch"
        }
    }
}

extension AllowanceMeter {
    /// The class that pays for sending a request; nil if the node cannot afford it.
    public mutating func trafficClass(of request: PeerRequest, size: ByteCount) -> TrafficClass? {
        if request.isAboutCopies, admitAsReplication(size) { return .replication }
        if request.isLookUp, admitLookUp(size) { return .answers }
        if request.isAnnouncement ? canAnnounce : canSendRequests { return .overlay }
        switch request {
        case .catalogue(.announce(_, let postings, let withdrawals)) where postings.isEmpty && !withdrawals.isEmpty:
            return trafficClass(ofUrgentRequest: size, isWithdrawal: true)
        // Redirects and withdrawals wait for the proof of a URL.
        case .prove: return trafficClass(ofUrgentRequest: size, isWithdrawal: false)
        default: return nil
        }
    }
}

/// The answer to a `PeerRequest`.
public enum PeerAnswer: Hashable, Sendable {
    case catalogue(CatalogueAnswer)
    case table([MemberNews])
    case proof(URLProof)
    case dialBack(DialBackResult)
    case rules(RulesAnswer)
    case batch([CatalogueAnswer])
}

/// The most statements in a member table: a card, a status and a failure vote for each of 10,000 members.
public let tableLimit = 30_000

/// The most statements in an introduction: one card, and a little room for additions in later versions.
public let introductionLimit = 8

extension PeerRequest: StatementContainer {
    public var statements: [any Statement] {
        switch self {
        case .catalogue(let request): request.statements
        case .introduce(let news, _): news.flatMap(\.statements)
        case .prove(_, let card), .callBack(let card): [card]
        case .rules(let request): request.statements
        case .audit(let request): request.statements
        case .batch(let requests): requests.flatMap(\.statements)
        }
    }
}

extension PeerAnswer: StatementContainer {
    public var statements: [any Statement] {
        switch self {
        case .catalogue(let answer): answer.statements
        case .table(let news): news.flatMap(\.statements)
        case .proof(let proof): [proof]
        case .dialBack(let dialBack): dialBack.newer.map { [$0] } ?? []
        case .rules(let answer): answer.statements
        case .batch(let answers): answers.flatMap(\.statements)
        }
    }
}

private let wireVersion: UInt8 = 1

extension PeerRequest: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(wireVersion)
        switch self {
        case .catalogue(let request): writer.write(kind: 1, request)
        case .introduce(let news, let wantsTable):
            writer.write(wantsTable ? 2 : 5 as UInt8)
            writer.write(list: news)
        case .prove(let nonce, let card):
            writer.write(3 as UInt8)
            writer.write(nonce)
            writer.write(card)
        case .callBack(let card): writer.write(kind: 4, card)
        case .rules(let request): writer.write(kind: 6, request)
        case .audit(let request): writer.write(kind: 7, request)
        case .batch(let requests):
            writer.write(8 as UInt8)
            writer.write(list: requests)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try reader.expect(version: wireVersion)
        switch try reader.uint8() {
        case 1: self = .catalogue(try reader.value())
        case 2: self = .introduce(try reader.list(limit: introductionLimit, what: "news"))
        case 3: self = .prove(nonce: try reader.bytes32(), by: try reader.value())
        case 4: self = .callBack(try reader.value())
        case 5: self = .introduce(try reader.list(limit: introductionLimit, what: "news"), wantsTable: false)
        case 6: self = .rules(try reader.value())
        case 7: self = .audit(try reader.value())
        case 8:
            let requests: [CatalogueRequest] = try reader.list(limit: Self.batchLimit, what: "requests at once")
            guard requests.allSatisfy(\.fitsBatch) else { throw .malformed("a request that must come alone") }
            self = .batch(requests)
        default: throw .malformed("a request of unknown kind")
        }
    }
}

extension PeerAnswer: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(wireVersion)
        switch self {
        case .catalogue(let answer): writer.write(kind: 1, answer)
        case .table(let news):
            writer.write(2 as UInt8)
            writer.write(list: news)
        case .proof(let proof): writer.write(kind: 3, proof)
        case .dialBack(let dialBack): writer.write(kind: 4, dialBack)
        case .rules(let answer): writer.write(kind: 5, answer)
        case .batch(let answers):
            writer.write(6 as UInt8)
            writer.write(list: answers)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try reader.expect(version: wireVersion)
        switch try reader.uint8() {
        case 1: self = .catalogue(try reader.value())
        case 2: self = .table(try reader.list(limit: tableLimit, what: "news"))
        case 3: self = .proof(try reader.value())
        case 4: self = .dialBack(try reader.value())
        case 5: self = .rules(try reader.value())
        case 6: self = .batch(try reader.list(limit: PeerRequest.batchLimit, what: "answers at once"))
        default: throw .malformed("an answer of unknown kind")
        }
    }
}

extension PeerRequest: PartiallyVerifiable {
    public func keeping(_ holds: (Int) -> Bool) -> PeerRequest {
        switch self {
        case .catalogue(let request): .catalogue(request.keeping(holds))
        case .rules(let request): .rules(request.keeping(holds))
        case .introduce, .prove, .callBack, .audit, .batch: self
        }
    }
}

extension PeerAnswer: PartiallyVerifiable {
    public func keeping(_ holds: (Int) -> Bool) -> PeerAnswer {
        switch self {
        case .catalogue(let answer): .catalogue(answer.keeping(holds))
        case .rules(let answer): .rules(answer.keeping(holds))
        case .table, .proof, .dialBack, .batch: self
        }
    }
}

extension PeerAnswer {
    /// Whether `withPieceHashes` has anything to read.
    public var hasManifests: Bool {
        var isFound = false
        _ = withPieceHashes { _ in
            isFound = true
            return nil
        }
        return isFound
    }

    /// Completes an answer of the overlay, whose manifests lack their piece hashes.
    public func withPieceHashes(_ stored: (FileID) -> [Bytes32]?) -> PeerAnswer {
        switch self {
        case .catalogue(let answer): .catalogue(answer.withPieceHashes(stored))
        case .batch(let answers): .batch(answers.map { $0.withPieceHashes(stored) })
        case .table, .proof, .dialBack, .rules: self
        }
    }
}
