import Foundation
public import Primitives

/// Lists, adds and removes sources.
public protocol SourceAdministration: Sendable {
    func sources() async throws -> [SourceView]
    func perform(_ request: SourceRequest) async throws -> SourceView
    func purge(_ request: PurgeRequest) async throws -> PurgeView
    func check(_ request: SiteCheckRequest) async throws -> SiteCheckView
}

/// Where the files below a name come from. It has a folder, a URL or a bucket.
public struct Source: Codable, Equatable, Sendable {
    public var folder: String?
    public var url: String?
    /// See `BucketSettings`.
    public var s3: String?
    public var endpoint: String?
    public var region: String?
    public var keys: String?
    public var free: Bool?
    /// For a URL or a bucket: how much disk its files may fill.
    public var cache: ByteCount?
    /// For a folder or a bucket: false if it has no index pages.
    public var index: Bool?
    /// For a URL: whether files that come with a cookie are shared.
    public var cookies: Cookies?
    /// For a URL: the other hosts to which it may redirect.
    public var follow: [String]?
    /// For a URL: true if a link's query is a part of the file's name.
    public var query: Bool?
    /// The other sites whose pages may use its files; nil for all.
    public var embed: [String]?
    /// For how many seconds browsers may keep its files, whatever the origin says.
    public var lifetime: Int64?
    /// True if it has live streams in the format HLS.
    public var live: Bool?
    /// False if no member has to confirm that its site gives a file to strangers.
    public var outsideCheck: Bool?

    public enum Cookies: String, Codable, Sendable { case ignore, refuse }

    public static let usualCache = ByteCount.gigabytes(2)
    /// The most sources of a node.
    public static let limit = 64

    public init() {}

    /// The folder, or the URL with a slash at its end.
    public var place: String { folder ?? (url ?? s3).map { $0.hasSuffix("/") ? $0 : $0 + "/" } ?? "" }

    public var bucket: BucketSettings? {
        guard var bucket = s3.map({ BucketSettings($0) }) else { return nil }
        (bucket.endpoint, bucket.region, bucket.keys) = (endpoint, region, keys)
        (bucket.cache, bucket.isFree) = (cache ?? Self.usualCache, free == true)
        return bucket
    }

    /// - Parameter names: `*.example.org` stands for all hosts below that one.
    public static func hosts(_ names: [String], include host: String) -> Bool {
        names.contains { $0 == host || $0.hasPrefix("*.") && host.hasSuffix($0.dropFirst()) }
    }

    static func isHost(_ text: String) -> Bool { text.wholeMatch(of: #/(\*\.)?[a-z0-9-]+(\.[a-z0-9-]+)*/#) != nil }

    /// A host's name as people give it, perhaps as a link.
    public static func host(_ text: String) -> String {
        let rest = text.trimmingCharacters(in: .whitespaces).split(separator: "://").last ?? ""
        return rest.prefix { !"/:".contains($0) }.lowercased()
    }

    /// What is wrong with a source of this name, as the end of a sentence.
    public func complaint(as name: String) -> String? {
        guard name != "peer" else { return "the name “peer” is reserved for requests between nodes; choose another" }
        guard (try? StableName.account(named: name)) == name else {
            return
                "“\(name.excerpt)” cannot be a source's name; use 2 to 32 small letters from a to z, digits and hyphens"
        }
        guard [folder, url, s3].count(where: { $0 != nil }) == 1 else {
            return "“\(name)” needs either a folder or a url, or s3"
        }
        guard url != nil || cookies == nil && follow == nil && query == nil else {
            return "cookies, follow and query apply only to a url"
        }
        if let host = ((follow ?? []) + (embed ?? [])).first(where: { !Self.isHost($0) }) {
            return "“\(host.excerpt)” is not a host's name; write for example cdn.example.org or *.example.org"
        }
        guard (0...366 * 86_400).contains(lifetime ?? 0) else { return "a lifetime is at most a year" }
        if let bucket { return bucket.complaint }
        guard endpoint ?? region ?? keys == nil, free == nil else {
            return "endpoint, region, keys and free apply only to s3"
        }
        guard folder == nil ? index == nil : cache == nil else {
            return "a folder has no cache, and a url no index"
        }
        guard cache ?? .max >= .megabytes(1) else { return "a cache needs at least 1MB; write for example 2GB" }
        if let folder {
            return folder.hasPrefix("/") && folder.isPrintable
                ? nil : "“\(folder.excerpt)” is not a full path; write for example /var/www/downloads"
        }
        guard let parts = URLComponents(string: place), ["http", "https"].contains(parts.scheme?.lowercased()),
            parts.host?.isEmpty == false, parts.query == nil, parts.fragment == nil, parts.user == nil,
            place.isPrintable
        else {
            return
                "“\(place.excerpt)” is not the URL of a public folder; write for example https://blog.example/uploads/"
        }
        return nil
    }
}

/// The body of `POST /v1/sources`.
public struct SourceRequest: Codable, Equatable, Sendable {
    public var name: String
    /// Nil to remove it.
    public var source: Source?

    public init(name: String, source: Source?) { (self.name, self.source) = (name, source) }
}

/// `GET /v1/sources` lists all sources.
public struct SourceView: Codable, Equatable, Sendable {
    public var name: String
    public var source: Source
    public var link: String
    /// How many of its files are posted now, their size, and their downloads from all nodes.
    public var files = 0
    public var size = ByteCount.zero
    public var downloads = 0
    /// Why the source cannot be read, and what to do.
    public var problem: String?
    /// For a bucket: the names of the members that have the same source.
    public var siblings: [String]?
    public var requests: SourceCounts?
    /// For a source that has just been added: what is withheld, and what will probably not work.
    public var remarks: [String]?
    /// With this, the lines for old links show that a request has passed the site's rules.
    public var siteSecret: String?

    public init(name: String, source: Source, link: String) {
        (self.name, self.source, self.link) = (name, source, link)
    }
}

/// What has become of the requests for a source's files since the node started.
public struct SourceCounts: Codable, Equatable, Sendable {
    /// For files that were here, and for those that had to be fetched or hashed.
    public var hits = 0
    public var misses = 0
    public var notFound = 0
    /// By their cause.
    public var failures: [String: Int] = [:]

    public init() {}

    /// Such as “120 hits, 8 misses, 2 not found; failed: 3 cookie”.
    public var summary: String {
        let causes = failures.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { "\($1) \($0)" }
        return
            "\(hits) \(hits == 1 ? "hit" : "hits"), \(misses) \(misses == 1 ? "miss" : "misses"), \(notFound) not found"
            + (causes.isEmpty ? "" : "; failed: " + causes.joined(separator: ", "))
    }
}

/// The body of `POST /v1/purges`.
public struct PurgeRequest: Codable, Equatable, Sendable {
    /// A source's name with the beginning of paths, or the link of that.
    public var path: String

    public init(path: String) { self.path = path }
}

public struct PurgeView: Codable, Equatable, Sendable {
    public var path: String
    /// How many of the files that the node has known begin with it.
    public var files: Int

    public init(path: String, files: Int) { (self.path, self.files) = (path, files) }
}

/// The body of `POST /v1/site-checks`.
public struct SiteCheckRequest: Codable, Equatable, Sendable {
    public var source: String
    /// The site's link of the source's folder, or of one file. Nil if the node knows the site.
    public var link: String?

    public init(source: String, link: String?) { (self.source, self.link) = (source, link) }
}

public struct SiteCheckView: Codable, Equatable, Sendable {
    public struct Finding: Codable, Equatable, Sendable {
        public var link: String
        public var sentence: String
        /// Whether the owner has to change something.
        public var isFault: Bool

        public init(_ link: String, _ sentence: String, isFault: Bool) {
            (self.link, self.sentence, self.isFault) = (link, sentence, isFault)
        }
    }

    public var findings: [Finding] = []
    /// The member that has asked from outside.
    public var member: String?

    public init() {}
}
