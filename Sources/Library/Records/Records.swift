public import Operations
public import Primitives
import Storage

/// The accounts and what belongs to them, except for their paths and download counts.
public struct Records: Sendable {
    public var accounts: RecordTable<Account>
    public var accessLinks: RecordTable<AccessLink>
    public var sessions: RecordTable<Session>
    public var tokens: RecordTable<Token>
    public var trees: RecordTable<TreeSummary>
    public var channels: RecordTable<Channel>
    public var publications: RecordTable<Publication>
    public var uploads: RecordTable<Upload>
    public var usage: RecordTable<AccountUsage>
    public var traffic: RecordTable<TrafficSample>
    var deniedContents: RecordTable<DeniedContent>
    var pathChoices: RecordTable<ChoiceRecord>
    private var registrations: RecordTable<Registration>

    /// Grows with each change.
    public internal(set) var version = 0
    public private(set) var index: PublicationIndex

    init(_ stored: [WebsiteRecord]) {
        accounts = RecordTable(stored)
        accessLinks = RecordTable(stored)
        sessions = RecordTable(stored)
        tokens = RecordTable(stored)
        trees = RecordTable(stored)
        channels = RecordTable(stored)
        publications = RecordTable(stored)
        uploads = RecordTable(stored)
        usage = RecordTable(stored)
        traffic = RecordTable(stored)
        deniedContents = RecordTable(stored)
        pathChoices = RecordTable(stored)
        registrations = RecordTable(stored)
        index = PublicationIndex(publications.all)
    }

    public var registration: Registration {
        get { registrations[""] ?? Registration() }
        set { registrations.save(newValue) }
    }

    var hasChanges: Bool {
        [
            accounts.hasChanges, accessLinks.hasChanges, sessions.hasChanges, tokens.hasChanges, trees.hasChanges,
            channels.hasChanges, publications.hasChanges, uploads.hasChanges, usage.hasChanges, traffic.hasChanges,
            deniedContents.hasChanges, pathChoices.hasChanges, registrations.hasChanges,
        ].contains(true)
    }

    /// The rows to write for the changes since the last call. Also updates `index`.
    mutating func takeChanges() throws -> [WebsiteRecord] {
        var rows = try publications.takeChanges()
        if !rows.isEmpty { index = PublicationIndex(publications.all) }
        rows += try accounts.takeChanges()
        rows += try accessLinks.takeChanges()
        rows += try sessions.takeChanges()
        rows += try tokens.takeChanges()
        rows += try trees.takeChanges()
        rows += try channels.takeChanges()
        rows += try uploads.takeChanges()
        rows += try usage.takeChanges()
        rows += try traffic.takeChanges()
        rows += try registrations.takeChanges()
        rows += try deniedContents.takeChanges()
        rows += try pathChoices.takeChanges()
        return rows
    }
}

/// Finds publications by account, by file and by stable name.
public struct PublicationIndex: Sendable {
    /// The newest first.
    public private(set) var byAccount: [String: [Publication]] = [:]
    /// The oldest first, without withdrawn ones.
    public private(set) var byFile: [FileID: [Publication]] = [:]
    /// The same with the withdrawn ones.
    public private(set) var everByFile: [FileID: [Publication]] = [:]
    /// The `statisticsID` of each publication whose links name its account.
    public private(set) var statisticsIDs: Set<FileID> = []
    /// When each name got the publication before its newest.
    public private(set) var earlierNamings: [StableName: WallTime] = [:]
    /// The newest publication of each name, even if it was withdrawn.
    public private(set) var byName: [StableName: Publication] = [:]
    /// The earliest date of a scheduled publication.
    public private(set) var nextRelease = WallTime.latest

    init(_ publications: some Sequence<Publication>) {
        for publication in publications.sorted(by: { ($0.postedAt, $0.id) < ($1.postedAt, $1.id) }) {
            byAccount[publication.account, default: []].append(publication)
            if !publication.isWithdrawn { byFile[publication.file, default: []].append(publication) }
            everByFile[publication.file, default: []].append(publication)
            if publication.namesAccount == true { statisticsIDs.insert(publication.statisticsID) }
            if publication.hold == .scheduled, !publication.isWithdrawn {
                nextRelease = min(nextRelease, publication.shownDate)
            }
            if let name = publication.stableName {
                earlierNamings[name] = byName.updateValue(publication, forKey: name)?.postedAt
            }
        }
        byAccount = byAccount.mapValues { $0.reversed() }
    }
}
