import Foundation
public import Primitives

/// A plain web server that has the files of a folder or a source. It is also the body of `POST /v1/mirrors`.
public struct MirrorSettings: Codable, Hashable, Sendable {
    public var url: String
    /// An account or a source, or a folder in one: `project/releases/`.
    public var folder: String
    /// The other hosts to which it may redirect.
    public var follow: [String]?
    /// The most that it is asked for in a period of the node's allowance.
    public var amount: ByteCount?
    /// True if it is kept for when the share runs low.
    public var isReserve: Bool?
    /// True if its trial has shown that it refuses links from other sites.
    public var refusesReferrers: Bool?
    /// True if it was added on the website, whose addresses lead into no private network.
    public var isFromWebsite: Bool?

    /// A country or coordinates, if its address does not show where it answers.
    public var location: String?
    /// The countries whose readers it gets, or else those whose readers it does not.
    public var only: [String]?
    public var except: [String]?
    public var isPaused: Bool?
    /// True if it is on the public page of mirrors, which has these two as well.
    public var isListed: Bool?
    public var sponsor: String?
    public var sponsorLink: String?
    /// Made by the node. With it in `keyField`, a download is known as the mirror's own.
    public var key: String?

    public static let keyField = "Potluck-Mirror"
    /// The most mirrors of a node.
    public static let limit = 32
    private static let hostLimit = 16

    public init(_ url: String, for folder: String) { (self.url, self.folder) = (url, folder) }

    /// Its host, with the port if the URL has one.
    public var name: String { String(url.split(separator: "/").dropFirst().first ?? "") }
    public var host: String { URL(string: url)?.host() ?? "" }
    public var owner: String { String(folder.prefix { $0 != "/" }) }

    public var place: Place? { location.flatMap { CountryPlaces.place(of: $0.uppercased()) ?? Place($0) } }

    /// Nil if other nodes must not use it. They could not count towards an amount, and may know nothing of countries.
    public var forMembers: MirrorSettings? {
        var shared = self
        shared.key = nil
        return amount == nil && isPaused != true && only == nil && except == nil ? shared : nil
    }

    public func covers(_ path: String) -> Bool { path.utf8.starts(with: folder.utf8) }

    /// - Parameter path: below its URL.
    public func url(of path: String) -> String { url + TreePath.encoded(path) }

    /// With its URL, folder and hosts in their usual form, which ends the first two with a slash.
    public func checked() throws(AdminError) -> MirrorSettings {
        var mirror = self
        mirror.url = try Self.checked(url: url)
        var text = folder.trimmingCharacters(in: .whitespacesAndNewlines)
        if text.contains("://"), let path = URL(string: text)?.path(percentEncoded: false) { text = path }
        let segments = TreePath.segments(of: text)
        guard let owner = segments.first else {
            throw AdminError(
                .unusable, "Name the posted folder or the source that the mirror has, such as project/releases/.")
        }
        mirror.folder = try TreePath.checked([owner.lowercased()] + segments.dropFirst()) + "/"
        let hosts = (follow ?? []).flatMap { $0.split { $0 == "," || $0.isWhitespace } }.map { Source.host(String($0)) }
        if let host = hosts.first(where: { !Source.isHost($0) }) {
            throw AdminError(
                .unusable, "“\(host.excerpt)” is not a host's name; write for example cdn.example.org or *.example.org."
            )
        }
        guard hosts.count <= Self.hostLimit else {
            throw AdminError(.unusable, "A mirror may redirect to at most \(Self.hostLimit) hosts.")
        }
        guard (ByteCount.megabytes(1)...ByteCount(1 << 50)).contains(amount ?? .megabytes(1)) else {
            throw AdminError(.unusable, "A mirror's amount has to be between 1MB and 1000TB; write for example 50GB.")
        }
        (mirror.follow, mirror.isReserve) = (hosts.isEmpty ? nil : hosts, isReserve == true ? true : nil)
        guard location == nil || place != nil else {
            throw AdminError(
                .unusable, "“\(location?.excerpt ?? "")” is not a place; write a country such as DE, or 52.52,13.40.")
        }
        (mirror.only, mirror.except) = (try Self.countries(in: only), try Self.countries(in: except))
        guard mirror.only == nil || mirror.except == nil else {
            throw AdminError(.unusable, "Name either the only countries for a mirror, or those that it is kept from.")
        }
        guard sponsor.map({ $0.isPrintable && (1...100).contains($0.count) }) ?? (sponsorLink == nil),
            sponsorLink.map({ $0.wholeMatch(of: #/https?://\S{1,500}/#) != nil }) ?? true
        else {
            throw AdminError(
                .unusable, "A sponsor needs a name of up to 100 characters, and its link has to begin with https://.")
        }
        mirror.isListed = isListed == true || sponsor != nil ? true : nil
        return mirror
    }

    private static func countries(in given: [String]?) throws(AdminError) -> [String]? {
        let words = (given ?? []).flatMap { $0.uppercased().split { $0 == "," || $0.isWhitespace } }
        let codes = words.map { $0 == "UK" ? "GB" : String($0) }
        // Tables of addresses have these two for what they cannot assign to a country.
        let unfit = codes.first { CountryPlaces.place(of: $0) == nil || ["EU", "AP"].contains($0) }
        if let code = unfit ?? (codes.isEmpty ? given?.first : nil) {
            throw AdminError(.unusable, "“\(code.excerpt)” is not a country; write its two letters, such as DE or GB.")
        }
        return codes.isEmpty ? nil : Set(codes).sorted()
    }

    public static func checked(url given: String) throws(AdminError) -> String {
        let text = given.trimmingCharacters(in: .whitespacesAndNewlines)
        var parts = URLComponents(string: text.contains("://") ? text : "https://" + text) ?? URLComponents()
        guard parts.user == nil, parts.query == nil else {
            throw AdminError(
                .unusable,
                "Readers see a mirror's URL, and paths are added to it; give one without a password or a “?”.")
        }
        (parts.scheme, parts.encodedHost, parts.fragment) = (
            parts.scheme?.lowercased(), parts.encodedHost?.lowercased(), nil
        )
        guard ["http", "https"].contains(parts.scheme), parts.host?.isEmpty == false, text.isPrintable,
            let url = parts.string,
            url.utf8.count <= TreePath.limit
        else {
            throw AdminError(
                .unusable,
                "“\(text.excerpt)” is not the URL of a folder on the web; write for example https://mirror.example/project/."
            )
        }
        return url.hasSuffix("/") ? url : url + "/"
    }

    /// Reads `50GB` and `50GB/month`.
    public static func amount(in text: String) throws(AdminError) -> ByteCount {
        let parts = text.split(separator: "/").map { $0.trimmingCharacters(in: .whitespaces) }
        guard let amount = parts.first.flatMap({ ByteCount($0) }),
            parts.dropFirst().allSatisfy({ $0.lowercased() == "month" })
        else {
            throw AdminError(.unusable, "“\(text.excerpt)” is not a monthly amount; write for example 50GB.")
        }
        return amount
    }
}

/// The body of `POST /v1/mirror-removals`.
public struct MirrorRemoval: Codable, Equatable, Sendable {
    /// Its URL, or its host.
    public var mirror: String

    public init(_ mirror: String) { self.mirror = mirror }
}

/// The body of `POST /v1/mirror-pauses`.
public struct MirrorPause: Codable, Equatable, Sendable {
    /// Its URL, or its host.
    public var mirror: String
    public var isPaused: Bool

    public init(_ mirror: String, isPaused: Bool) { (self.mirror, self.isPaused) = (mirror, isPaused) }
}

/// `GET /v1/mirrors` lists all mirrors.
public struct MirrorView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable {
        case serving, silent, exhausted
        /// It has other bytes for some files, or has been behind for many readers.
        case stale
        /// It lacks the files, refuses them, or cannot be checked.
        case failing
    }

    /// The downloads that it could not take for one reason, since the node has started.
    public struct Miss: Codable, Equatable, Sendable {
        public let count: Int
        public let reason: String

        public init(_ count: Int, since reason: String) { (self.count, self.reason) = (count, reason) }
    }

    /// Stands for it where holders are listed.
    public var id: NodeID
    public var mirror: MirrorSettings
    public var state = State.serving
    public var place: Place?
    /// Those that have passed a check.
    public var files = 0
    /// What readers were sent there for in this period, with this node's checks.
    public var sent = ByteCount.zero
    /// The date of the first file that it lacks, among those that are newer than all that it has.
    public var behindSince: WallTime?
    public var missed: [Miss]?
    /// What is wrong, and what to do.
    public var problem: String?
    /// For a mirror that has just been added: what it has, and what will not work.
    public var remarks: [String]?

    public init(_ mirror: MirrorSettings, id: NodeID) { (self.mirror, self.id) = (mirror, id) }

    public var node: NodeReference { NodeReference(id: id, name: mirror.name) }

    public var condition: String {
        guard mirror.isPaused != true else { return "paused" }
        if let behindSince, [.serving, .stale].contains(state) {
            return "behind since \(HumanReadable.time(behindSince))"
        }
        return switch state {
        case .serving: mirror.isReserve == true ? "in reserve" : problem == nil ? "serving" : "serving in part"
        case .silent: "does not answer"
        case .exhausted: "has used up its amount"
        case .stale, .failing: state.rawValue
        }
    }

    public var summary: String {
        let misses = (missed ?? []).map {
            "; could not take \(HumanReadable.count($0.count, "download", "downloads")), since \($0.reason)"
        }
        let terms = [
            mirror.location.map { "; placed in \($0)" }, mirror.only.map { "; only for \($0.joined(separator: ", "))" },
            mirror.except.map { "; not for \($0.joined(separator: ", "))" },
        ]
        return "\(condition); \(HumanReadable.count(files, "file", "files")) checked; asked for \(sent)"
            + (mirror.amount.map { " of \($0)" } ?? "") + " in this period"
            + (terms.compactMap(\.self) + misses).joined()
    }
}

/// A supporter's or a mirror's copy of one file.
public struct OutsideCopyView: Codable, Equatable, Sendable {
    public enum Kind: String, Codable, Sendable { case supporter, mirror }
    public enum State: String, Codable, Sendable {
        case complete, filling, unchecked, checking, missing, different, refused
    }

    public let kind: Kind
    public let node: NodeReference
    public let state: State
    public let isAlive: Bool
    public var place: Place?
    /// Nil without a limit.
    public var remaining: ByteCount?
    /// The file's URL at a mirror.
    public var url: String?

    public init(at node: NodeReference, _ kind: Kind, _ state: State, isAlive: Bool) {
        (self.node, self.kind, self.state, self.isAlive) = (node, kind, state, isAlive)
    }

    /// Why the router was not offered it, worded to follow its name.
    func exclusion(forFileOf length: ByteCount) -> String {
        guard isAlive else { return "does not answer" }
        if let remaining, remaining < length * (state == .complete ? 1 : 2) {
            return "has only \(remaining) left to send"
        }
        return switch state {
        case .complete: "does not suit this reader now; `\(program) mirror list` says why"
        case .filling: "does not have all of it yet"
        case .unchecked, .checking: "has not been checked for this file yet; downloads cause that"
        case .missing: "does not have it"
        case .different: "has other bytes at its path"
        case .refused: "cannot be checked; `\(program) status` says why"
        }
    }
}
