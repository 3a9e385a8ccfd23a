import Catalogue
import Operations
import Primitives
import Routing

/// The keys in an index of names. Their letters are in the order in which the entries are written.
enum NameKey: UInt8 {
    /// `ChannelEntry`, by collection.
    case channel = 0x63
    /// `ItemEntry`, by the publication's ID.
    case item = 0x65
    /// The account whose item a file's plain link is. Its key has the file's ID in place of an owner.
    case file = 0x66
    /// A list of `MirrorSettings`, as JSON.
    case mirrors = 0x6D
    /// `NamedEntry`
    case stableName = 0x6E
    /// `PathEntry`
    case path = 0x70
    /// `OwnerEntry`
    case owner = 0x77

    /// - Parameter owner: an account or a source.
    func of(_ owner: String, _ rest: String = "") -> [UInt8] { [rawValue] + owner.utf8 + [0] + rest.utf8 }
}

/// Says that an account or a source has its name at the network's name, unless another publisher's is older.
struct OwnerEntry: WireCodable, Equatable {
    /// Accounts, sources and retired names together.
    static let limit = 3000

    var since: WallTime
    var isSource = false
    /// Whether it has paths that the index must not have.
    var hasUnlisted = false
    var hasPublications = false
    var treeVersion = 0

    init(since: WallTime) { self.since = since }

    func encode(into writer: inout WireWriter) {
        writer.write(since)
        for flag in [isSource, hasUnlisted, hasPublications] { writer.write(flag) }
        writer.write(short: UInt64(treeVersion))
    }

    init(from reader: inout WireReader) throws(WireError) {
        (since, isSource, hasUnlisted, hasPublications) = try (
            reader.wallTime(), reader.bool(), reader.bool(), reader.bool()
        )
        treeVersion = Int(clamping: try reader.shortUInt64())
    }
}

/// A file that a path or a stable name leads to.
struct NamedContent: WireCodable, Equatable {
    /// Nil if its claim has ended.
    var file: FileID?
    var isBlocked = false
    var namesOwner = false
    var length = ByteCount.zero
    /// In seconds since 1970.
    var modified: Int64 = 0
    var expires: WallTime?
    /// See `TreeFile`.
    var versions = 0..<Int.max
    var keptUntil = WallTime.latest

    init(_ file: FileID?, isBlocked: Bool) { (self.file, self.isBlocked) = (isBlocked ? nil : file, isBlocked) }

    /// The file, or why readers do not get it.
    func file(at now: WallTime) -> Result<FileID, Gone> {
        guard let file else { return .failure(Gone(reason: isBlocked ? .blocked : .withdrawn)) }
        return expires ?? .latest > now ? .success(file) : .failure(Gone(reason: .expired))
    }

    struct Gone: Error { let reason: GoneReason }

    func encode(into writer: inout WireWriter) {
        let flags = [file != nil, isBlocked, namesOwner, expires != nil, versions.upperBound != .max]
        writer.write(flags.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) })
        if let file { writer.write(file) }
        for number in [length.bytes, modified, Int64(versions.lowerBound)] {
            writer.write(short: UInt64(max(0, number)))
        }
        if let expires { writer.write(expires) }
        guard versions.upperBound != .max else { return }
        writer.write(short: UInt64(versions.count))
        writer.write(keptUntil)
    }

    init(from reader: inout WireReader) throws(WireError) {
        func number(upTo limit: Int64) throws(WireError) -> Int64 {
            let number = try reader.shortUInt64()
            guard number <= limit else { throw .malformed("a number that is too large") }
            return Int64(number)
        }
        let flags = try reader.uint8()
        (file, isBlocked, namesOwner) = (flags & 1 == 0 ? nil : try reader.fileID(), flags & 2 != 0, flags & 4 != 0)
        // Such an ID would open a private file without its key.
        guard file?.isPrivate != true else { throw .malformed("a private file") }
        (length, modified) = try (ByteCount(number(upTo: 1 << 50)), number(upTo: WallTime.latest.milliseconds / 1000))
        let first = Int(try number(upTo: 1 << 50))
        expires = flags & 8 == 0 ? nil : try reader.wallTime()
        versions = first..<(flags & 16 == 0 ? .max : first + Int(try number(upTo: 1 << 50)))
        keptUntil = flags & 16 == 0 ? .latest : try reader.wallTime()
    }
}

/// The files that are kept for a path, the latest first.
struct PathEntry: WireCodable {
    /// Empty if only the publisher knows the path's file; see `FleetingFiles`.
    var files: [NamedContent]

    init(_ files: some Sequence<NamedContent>) { self.files = Array(files.prefix(Trees.versionLimit)) }

    func encode(into writer: inout WireWriter) { writer.write(shortList: files) }

    init(from reader: inout WireReader) throws(WireError) {
        files = try reader.shortList(limit: Trees.versionLimit, what: "versions of a path")
    }
}

/// What a stable name leads to.
struct NamedEntry: WireCodable {
    var content: NamedContent
    /// The file's name in its link.
    var name = ""
    /// Whether the link has to say since when the name leads to it.
    var isReturned = false

    init(_ content: NamedContent) { self.content = content }

    func encode(into writer: inout WireWriter) {
        writer.write(content)
        writer.write(name)
        writer.write(isReturned)
    }

    init(from reader: inout WireReader) throws(WireError) {
        content = try reader.value()
        name = String(decoding: try reader.counted(limit: TreePath.limit, what: "a name"), as: UTF8.self)
        isReturned = try reader.bool()
    }
}

/// A public link without its node.
struct LinkEntry: Codable {
    let file: FileID
    let name: String
    let namesOwner: Bool

    init?(_ link: FileLink?) {
        guard let link, link.key == nil else { return nil }
        (file, name, namesOwner) = (link.file, link.name, link.account != nil)
    }

    func link(at site: String, of account: String) -> FileLink {
        var link = FileLink(node: site, file: file, name: name)
        link.account = namesOwner ? account : nil
        return link
    }
}

struct ChannelEntry: Codable {
    var channel: Channel
    let cover: LinkEntry?
    let offersTorrents: Bool
    /// Only for the channel of a whole account.
    var appeal: Appeal?
}

/// What pages and feeds show of a publication, and nothing else of it.
struct ItemEntry: Codable {
    let link: LinkEntry
    let image: LinkEntry?
    let type: String
    let length: ByteCount
    let title: String
    let summary: String
    let collection: String?
    let originalName: String?
    let feedChoice: Publication.FeedChoice?
    var episode: EpisodeDetails?
    let seconds: Int?
    /// In milliseconds since 1970, since these decide the order.
    let postedAt: Int64
    let date: Int64?
    let endsAt: WallTime?

    init?(_ item: Listing.Item) {
        guard let link = LinkEntry(item.link) else { return nil }
        let own = item.publication
        (self.link, image, type, length) = (link, LinkEntry(item.image), own.shownType, own.length)
        (title, summary, collection, originalName) = (own.title, own.summary, own.collection, own.originalName)
        (feedChoice, episode, seconds) = (own.feedChoice, own.episode, own.duration)
        (postedAt, date, endsAt) = (own.postedAt.milliseconds, own.date?.milliseconds, own.expires)
        episode?.importedAs = nil
        episode?.receipt = nil
        episode?.statedSeconds = nil
    }

    func item(_ id: String, of account: String, at site: String) -> Listing.Item {
        func time(_ milliseconds: Int64) -> WallTime {
            WallTime(milliseconds: min(max(0, milliseconds), WallTime.latest.milliseconds - 86_400_000))
        }
        var publication = Publication(
            id: id, account: account, file: link.file, name: link.name, mediaType: type,
            length: min(max(.zero, length), ByteCount(1 << 50)), postedAt: time(postedAt))
        (publication.title, publication.summary, publication.collection) = (title, summary, collection)
        (publication.originalName, publication.feedChoice, publication.episode) = (originalName, feedChoice, episode)
        publication.episode?.statedSeconds = nil
        publication.media = MediaFacts(seconds: seconds.map { max(0, $0) })
        (publication.date, publication.endsAt) = (date.map(time), endsAt)
        return Listing.Item(
            publication: publication, link: link.link(at: site, of: account), image: image?.link(at: site, of: account))
    }
}
