import Claims
import Crypto
public import Primitives
import Storage

/// The claims that event loops need to know. Most files have one owner and nothing special, and take no memory here, or
/// only the name of their account.
struct ClaimIndex: Sendable {
    private(set) var detailed: [FileID: [Claim]] = [:]
    /// For the other files of accounts.
    private(set) var accounts = FileTable<String>()
    /// For the files that have a name which may vouch for others: the largest `Vouching.lengthLimit` of their names.
    private(set) var vouchingLimits = FileTable<ByteCount>()
    /// The file behind each ID under which one of its owners is counted.
    private(set) var filesOfOwnerIDs: [FileID: FileID] = [:]

    /// See `Library.ownersOfRemainingLinks`.
    private(set) var remainingOwners: [FileID: String] = [:]

    /// What the database says of one file.
    struct Entry {
        let file: FileID
        private(set) var claims: [Claim]?
        private(set) var account: String?
        private(set) var vouchingLimit: ByteCount?

        init(_ file: FileID, in database: Database) throws {
            try self.init(file, database.summaryOfClaims(on: file), in: database)
            var names: Set<String> = []
            try database.visitClaimedNames(of: file) { names.insert($1) }
            vouchingLimit = names.compactMap(Vouching.lengthLimit).max()
        }

        /// Does not read the names.
        fileprivate init(_ file: FileID, _ summary: ClaimSummary, in database: Database) throws {
            self.file = file
            if case .plain(let owner) = summary {
                account = owner.account
            } else {
                claims = try database.claims(on: file)
            }
        }
    }

    init(_ database: Database, unreconciled: [FileID]) throws {
        try database.visitClaimSummaries { file, summary in
            if summary != .unclaimed { update(try Entry(file, summary, in: database)) }
        }
        try database.visitClaimedNames(of: nil) { file, name in
            guard let limit = Vouching.lengthLimit(forName: name) else { return }
            vouchingLimits[file] = max(limit, vouchingLimits[file] ?? .zero)
        }
        for file in unreconciled { update(try Entry(file, in: database)) }
    }

    mutating func update(_ entry: Entry) {
        set(entry.claims, on: entry.file)
        if vouchingLimits[entry.file] != entry.vouchingLimit { vouchingLimits[entry.file] = entry.vouchingLimit }
        if accounts[entry.file] != entry.account { accounts[entry.file] = entry.account }
    }

    /// A file without claims is refused from here only until it is withdrawn.
    mutating func noteReconciled(_ file: FileID) {
        if detailed[file]?.allSatisfy(\.isWithdrawn) == true { set(nil, on: file) }
        // A dictionary keeps the memory for the most entries that it has had.
        if detailed.isEmpty { detailed = [:] }
    }

    private mutating func set(_ claims: [Claim]?, on file: FileID) {
        func ownerIDs(_ claims: [Claim]?) -> [FileID] {
            Set((claims ?? []).filter { $0.namesOwner || $0.terms.budget != nil }.map(\.owner)).map(file.id(for:))
        }
        for id in ownerIDs(exchange(&detailed[file], with: claims)) { filesOfOwnerIDs[id] = nil }
        for id in ownerIDs(claims) { filesOfOwnerIDs[id] = file }
        let open = (claims ?? []).filter { !$0.isWithdrawn }
        remainingOwners[file] = open.allSatisfy(\.namesOwner) ? open.min { $0.since < $1.since }?.ownerInLinks : nil
    }
}

extension FileID {
    /// The ID under which nodes count the downloads by a link that names this account.
    public func statisticsID(for account: String?) -> FileID {
        account.flatMap { Bytes32(Array(SHA256.hash(data: bytes.array + Array($0.utf8)))) }.map { FileID($0) } ?? self
    }

    /// The ID under which all segments of a publisher's live streams are counted together.
    public init(segmentsOf publisher: NodeID) { self = FileID(publisher.bytes).statisticsID(for: "segments") }

    /// The ID under which one of several owners is counted.
    func id(for owner: Claim.Owner) -> FileID { statisticsID(for: owner.name ?? "") }
}
