import Operations
import Primitives
import Storage

/// Everything that the website remembers, except for download counts.
struct Records: Sendable {
    var accounts: RecordTable<Account>
    var accessLinks: RecordTable<AccessLink>
    var sessions: RecordTable<Session>
    var tokens: RecordTable<Token>
    var trees: RecordTable<TreeSummary>
    var channels: RecordTable<Channel>
    var publications: RecordTable<Publication>
    var uploads: RecordTable<Upload>
    var usage: RecordTable<AccountUsage>
    var traffic: RecordTable<TrafficSample>
    private var registrations: RecordTable<Registration>

    /// Grows with each change.
    private(set) var version = 0
    private(set) var index: PublicationIndex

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
        registrations = RecordTable(stored)
        index = PublicationIndex(publications.all)
    }

    var registration: Registration {
        get { registrations[""] ?? Registration() }
        set { registrations.save(newValue) }
    }

    /// The rows to write for the changes since the last call. Also updates `index` and `version`.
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
        version += 1
        return rows
    }
}

/// Finds publications by account, by file and by stable name.
struct PublicationIndex: Sendable {
    /// The newest first.
    private(set) var byAccount: [String: [Publication]] = [:]
    /// The oldest first, without withdrawn ones.
    private(set) var byFile: [FileID: [Publication]] = [:]
    /// The same with the withdrawn ones.
    private(set) var everByFile: [FileID: [Publication]] = [:]
    /// The `statisticsID` of each publication whose links name its account.
    private(set) var statisticsIDs: Set<FileID> = []
    /// When each name got the publication before its newest.
    private(set) var earlierNamings: [StableName: WallTime] = [:]
    /// The newest publication of each name, even if it was withdrawn.
    private(set) var byName: [StableName: Publication] = [:]
    /// The earliest date of a scheduled publication.
    private(set) var nextRelease = WallTime.latest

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
