import Catalogue
import Operations
import Primitives

/// A file as an account has published it. The node has one posting for each content, so several publications can share
/// a posting.
struct Publication: StoredRecord {
    static let kind = "publication"
    /// The most publications of an account that are not withdrawn. All records are kept in memory.
    static let limit = 5000
    /// The most withdrawn publications that are kept for an account, so that their names still explain what happened.
    static let withdrawnLimit = 1000
    /// For all descriptions of an account together.
    static let descriptionsLimit = ByteCount.megabytes(20)
    /// The most earlier files whose downloads count for a publication. Beyond this, the oldest are left out.
    static let versionLimit = 100

    enum Role: String, Codable, Sendable {
        /// It has a stable name, and is on the account's page and in its feed.
        case listed
        /// It is private, or only some nodes may hold it.
        case unlisted
        /// It is the image of a channel or of another publication.
        case image
    }

    /// Why a publication is not listed yet.
    enum Hold: String, Codable, Sendable {
        case draft
        /// Until its date.
        case scheduled
    }

    enum FeedChoice: String, Codable, Sendable {
        /// Unless it only accompanies the episodes of a show.
        case automatic
        case always, never
    }

    /// Says whether the node has already posted a new publication's file.
    enum Origin {
        /// The node did not offer the content before.
        case new
        /// The node offered it already, for another publication or for its operator.
        case postedBefore
        /// It was posted for this publication: with `node post --as`, or by an attempt that a crash has interrupted.
        case own
    }

    /// Also identifies the item in feeds.
    var id = Secret.make(byteCount: 10)
    var account: String
    var file: FileID
    var name: String
    var mediaType: String
    var length: ByteCount
    var role: Role
    var postedAt: WallTime
    var expires: WallTime?
    var title = ""
    var summary = ""
    var collection: String?
    /// The ID of the image's publication.
    var image: String?
    var isWithdrawn = false
    /// Whether the node's operator has posted the content too. The posting then outlasts its publications.
    var isOperatorsFile = false
    /// True if somebody else had these bytes' plain link first. The links of this publication then name its account.
    var namesAccount: Bool?
    /// When the account wants the publication to end. The posting may last longer, for another publication.
    var endsAt: WallTime?
    /// How many copies the account has asked for; nil if that is not known.
    var copies: Int?
    /// True if a file of the account's tree has taken the stable name.
    var hasLostName: Bool?
    var hold: Hold?
    /// The date that the publisher has chosen.
    var date: WallTime?
    /// Nil in records of version 0.2, which means `always`.
    var feedChoice: FeedChoice?
    var episode: EpisodeDetails?
    /// Nil until the file has been read.
    var media: MediaFacts?
    /// The file's own name, if that says more than the stable name.
    var originalName: String?
    /// The stable name, if a file with another extension has replaced the first.
    var firstName: String?
    /// The `statisticsID` of each file that this publication had before.
    var earlierIDs: [FileID]?
    /// If this record only keeps a replaced file: the ID of the publication that had it.
    var replacedIn: String?

    init(of posting: Posting, by account: String, named name: String, role: Role, at now: WallTime) {
        self.account = account
        file = posting.file
        self.name = name
        mediaType = posting.mediaType
        length = posting.length
        self.role = role
        postedAt = now
        expires = posting.expires
        feedChoice = .automatic
    }

    var key: String { id }
    var shownTitle: String { title.isEmpty ? originalName ?? name : title }
    var shownDate: WallTime { date ?? postedAt }
    var guid: String { episode?.guid ?? "potluck-\(id)" }
    var isListed: Bool { role == .listed && hold == nil }
    /// False for images and replaced files, which belong to another publication or to a channel.
    var standsAlone: Bool { role != .image && replacedIn == nil }
    /// In seconds.
    var duration: Int? { media?.seconds ?? episode?.statedSeconds }
    var stableName: StableName? {
        isListed && hasLostName != true ? StableName(account: account, name: firstName ?? name) : nil
    }

    /// The same bytes may have been posted under another name first.
    func mediaType(of posting: Posting) -> String {
        let own =
            MediaTypeTable.ending(of: name) == MediaTypeTable.ending(of: posting.name)
            ? nil : MediaTypeTable.common.type(of: name)
        return String((own ?? posting.mediaType).prefix { $0 != ";" })
    }

    /// Makes it a draft, or lets it appear at its date. A draft without a date gets the present one when it appears.
    mutating func schedule(asDraft isDraft: Bool, at now: WallTime) {
        let wasHeld = hold != nil
        hold = role != .listed ? nil : isDraft ? .draft : date ?? now > now ? .scheduled : nil
        if wasHeld, hold == nil { postedAt = min(date ?? now, now) }
    }

    /// A stable name such as `latest.mp3` does not tell episodes apart.
    mutating func note(originalName original: String, isNameReused: Bool) {
        func hasNumber(_ name: String) -> Bool { name.withoutExtension.contains(where: \.isNumber) }
        guard original != name,
            isNameReused || name.lowercased().contains("latest") || hasNumber(original) && !hasNumber(name)
        else { return }
        originalName = original
    }

    /// Nil if the file is no longer offered: it may have expired, or the operator may have withdrawn it.
    func posting(in snapshot: NodeSnapshot) -> Posting? {
        hasEnded(at: snapshot.facts.wallClock) ? nil : snapshot.posting(here: file)
    }

    func hasEnded(at now: WallTime) -> Bool { isWithdrawn || endsAt ?? .latest <= now }

    var accountInLinks: String? { namesAccount == true ? account : nil }

    var statisticsID: FileID { file.statisticsID(for: accountInLinks) }
    var statisticsIDs: [FileID] { [statisticsID] + (earlierIDs ?? []) }

    /// The link to this version of the file; nil if it is no longer offered.
    func link(in snapshot: NodeSnapshot) -> FileLink? {
        var link = posting(in: snapshot).flatMap { FileLink(snapshot.link(to: $0)) }
        link?.name = name
        link?.account = accountInLinks
        return link
    }
}

extension Posting {
    /// Whether everybody may learn of the file.
    var isPublic: Bool { !file.isPrivate && audience == .network }
}

extension FileLink {
    /// The link to the file's page for readers.
    var page: String { text(at: node, name: "") }
    /// The link without its node, so that it leads to the node that has sent the page.
    var path: String { text(at: "", name: name) }
    var pagePath: String { text(at: "", name: "") }

    private func text(at node: String, name: String) -> String {
        var link = self
        (link.node, link.name) = (node, name)
        return link.description
    }
}

extension String {
    var withoutExtension: String { lastIndex(of: ".").map { String(self[..<$0]) } ?? self }
}
