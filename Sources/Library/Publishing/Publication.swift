public import Catalogue
import Claims
public import Operations
public import Primitives

/// A file as an account has published it. Each publication is a claim on its file.
public struct Publication: StoredRecord {
    public static let kind = "publication"
    /// The most publications of an account that are not withdrawn. All records are kept in memory.
    public static let limit = 5000
    /// The most withdrawn publications that are kept for an account, so that their names still explain what happened.
    static let withdrawnLimit = 1000
    /// For all descriptions of an account together.
    static let descriptionsLimit = ByteCount.megabytes(20)
    /// The most earlier files whose downloads count for a publication. Beyond this, the oldest are left out.
    static let versionLimit = 100

    public enum Role: String, Codable, Sendable {
        /// It has a stable name, and is on the account's page and in its feed.
        case listed
        /// It is private, or only some nodes may hold it.
        case unlisted
        /// It is the image or an attachment of a channel or of another publication.
        case image
    }

    /// Why a publication is not listed yet.
    public enum Hold: String, Codable, Sendable {
        case draft
        /// Until its date.
        case scheduled
    }

    public enum FeedChoice: String, Codable, Sendable {
        /// Unless it only accompanies the episodes of a show.
        case automatic
        case always, never
    }

    /// Also identifies the item in feeds.
    public var id = Secret.make(byteCount: 10)
    public var account: String
    public var file: FileID
    public var name: String
    public var mediaType: String
    public var length: ByteCount
    public var role: Role
    public var postedAt: WallTime
    public var title = ""
    public var summary = ""
    public var collection: String?
    /// The ID of the image's publication.
    public var image: String?
    /// The IDs of the publications that its notes and extras refer to, such as transcripts.
    public var attachments: [String]?
    public var isWithdrawn = false
    /// True if somebody else had these bytes' plain link first. The links of this publication then name its account.
    var namesAccount: Bool?
    /// When the account wants the publication to end. The posting may last longer, for another publication.
    public var endsAt: WallTime?
    /// For a document, an image or an attachment: when the last episode that needs it expires.
    var endsWithEpisode: WallTime?
    /// How many copies the account has asked for; nil for the number in the settings.
    public var copies: Int?
    /// See `Terms`.
    public var list: [NodeID]?
    var budget: ByteCount?
    /// The name under which its file came in; nil for `name`.
    var postedName: String?
    /// True for an image that only drafts have had, and for a replaced file of an episode that is or was a draft.
    var isOfDraft: Bool?
    /// True for a companion that was a draft, or private, while its episode was not. It does not appear with that episode.
    /// False for one that is held back like an earlier file of its name which does appear.
    var staysDraft: Bool?
    /// True if a file of the account's tree has taken the stable name.
    var hasLostName: Bool?
    public var hold: Hold?
    /// The date that the publisher has chosen.
    public var date: WallTime?
    /// Nil in records of version 0.2, which means `always`.
    public var feedChoice: FeedChoice?
    public var episode: EpisodeDetails?
    /// Nil until the file has been read.
    public var media: MediaFacts?
    /// The file's own name, if that says more than the stable name.
    public var originalName: String?
    /// The stable name, if a file with another extension has replaced the first.
    var firstName: String?
    /// The `statisticsID` of each file that this publication had before.
    var earlierIDs: [FileID]?
    /// If this record only keeps a replaced file: the ID of the publication that had it.
    public var replacedIn: String?

    /// A publication that takes the place of this claim.
    init(of claim: Claim, length: ByteCount, by account: String, named name: String, role: Role, at now: WallTime) {
        (self.account, self.name, self.length, self.role) = (account, name, length, role)
        (file, mediaType, postedName, postedAt) = (claim.file, claim.mediaType, claim.postedName, now)
        (namesAccount, feedChoice) = (claim.namesOwner ? true : nil, .automatic)
        terms = claim.terms
    }

    /// One that a member has listed.
    init(
        id: String, account: String, file: FileID, name: String, mediaType: String, length: ByteCount,
        postedAt: WallTime
    ) {
        (self.id, self.account, self.file, self.name, postedName) = (id, account, file, name, name)
        (self.mediaType, self.length, self.postedAt, role) = (mediaType, length, postedAt, .listed)
    }

    var terms: Terms {
        get { Terms(copies: copies, list: list, expires: endsAt, budget: budget) }
        set { (copies, list, endsAt, budget) = (newValue.copies, newValue.list, newValue.expires, newValue.budget) }
    }

    var claim: Claim {
        var claim = Claim(
            on: file, by: .account(account), .publication, key: id, name: name, mediaType: mediaType, terms: terms,
            since: postedAt)
        (claim.postedName, claim.namesOwner) = (postedName ?? name, namesAccount == true)
        (claim.isUnreleased, claim.isWithdrawn) = (isUnreleased, isWithdrawn)
        claim.terms.expires = expires
        return claim
    }

    /// By its own terms, or with its episode.
    public var expires: WallTime? { endsWithEpisode.map { min($0, endsAt ?? $0) } ?? endsAt }

    var isUnreleased: Bool { hold != nil || isOfDraft == true }
    public var key: String { id }
    public var shownTitle: String { title.isEmpty ? originalName ?? name : title }
    public var shownDate: WallTime { date ?? postedAt }
    public var guid: String { episode?.guid ?? "potluck-\(id)" }
    public var isListed: Bool { role == .listed && hold == nil }
    /// False for images and replaced files, which belong to another publication or to a channel.
    public var standsAlone: Bool { role != .image && replacedIn == nil }
    /// In seconds.
    public var duration: Int? { media?.seconds ?? episode?.statedSeconds }
    public var stableName: StableName? {
        isListed && hasLostName != true ? StableName(account: account, name: firstName ?? name) : nil
    }

    /// The media type without parameters. The file may have come in under a name with another ending.
    public var shownType: String {
        let isRenamed = MediaTypeTable.ending(of: name) != postedName.flatMap { MediaTypeTable.ending(of: $0) }
        return String(((isRenamed ? MediaTypeTable.common.type(of: name) : nil) ?? mediaType).prefix { $0 != ";" })
    }

    /// Makes it a draft, or lets it appear at its date. A draft without a date gets the present one when it appears.
    public mutating func schedule(asDraft isDraft: Bool, at now: WallTime) {
        let wasHeld = hold != nil
        hold = role != .listed ? nil : isDraft ? .draft : date ?? now > now ? .scheduled : nil
        if hold != .draft { episode?.receipt?.isHeld = nil }
        if wasHeld, hold == nil { postedAt = min(date ?? now, now) }
    }

    /// A stable name such as `latest.mp3` does not tell episodes apart.
    public mutating func note(originalName original: String, isNameReused: Bool) {
        func hasNumber(_ name: String) -> Bool { name.withoutExtension.contains(where: \.isNumber) }
        guard original != name,
            isNameReused || name.lowercased().contains("latest") || hasNumber(original) && !hasNumber(name)
        else { return }
        originalName = original
    }

    /// Nil if readers must not be told of the file.
    public func posting(in snapshot: NodeSnapshot) -> Posting? {
        let refusal = claim.refusal(at: snapshot.facts.wallClock, isDenied: snapshot.facts.deniedFiles.contains(file))
        return refusal == nil ? snapshot.posting(here: file) : nil
    }

    public func hasEnded(at now: WallTime) -> Bool { !claim.isLive(at: now) }

    public var accountInLinks: String? { namesAccount == true ? account : nil }

    /// Whether its file has ever been replaced.
    public var isCorrected: Bool { earlierIDs?.isEmpty == false }

    public var statisticsID: FileID { file.statisticsID(for: accountInLinks) }
    public var statisticsIDs: [FileID] { [statisticsID] + (earlierIDs ?? []) }

    /// The link to this version of the file; nil if it is no longer offered.
    public func link(in snapshot: NodeSnapshot) -> FileLink? {
        posting(in: snapshot) == nil ? nil : claim.link(in: snapshot)
    }
}

extension FileLink {
    /// The link to the file's page for readers.
    public var page: String { text(at: node, name: "") }
    /// The link without its node, so that it leads to the node that has sent the page.
    public var path: String { text(at: "", name: name) }
    public var pagePath: String { text(at: "", name: "") }

    private func text(at node: String, name: String) -> String {
        var link = self
        (link.node, link.name) = (node, name)
        return link.description
    }
}

extension String {
    public var withoutExtension: String { lastIndex(of: ".").map { String(self[..<$0]) } ?? self }
}
