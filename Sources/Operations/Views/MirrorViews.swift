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

    /// The most mirrors of a node.
    public static let limit = 32
    private static let hostLimit = 16

    public init(_ url: String, for folder: String) { (self.url, self.folder) = (url, folder) }

    /// Its host, with the port if the URL has one.
    public var name: String { String(url.split(separator: "/").dropFirst().first ?? "") }
    public var host: String { URL(string: url)?.host() ?? "" }
    public var owner: String { String(folder.prefix { $0 != "/" }) }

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
        return mirror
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

/// `GET /v1/mirrors` lists all mirrors.
public struct MirrorView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable {
        case serving, silent, exhausted
        /// It has other bytes for some files.
        case stale
        /// It lacks the files, refuses them, or cannot be checked.
        case failing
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
    /// What is wrong, and what to do.
    public var problem: String?
    /// For a mirror that has just been added: what it has, and what will not work.
    public var remarks: [String]?

    public init(_ mirror: MirrorSettings, id: NodeID) { (self.mirror, self.id) = (mirror, id) }

    public var node: NodeReference { NodeReference(id: id, name: mirror.name) }

    public var summary: String {
        let condition =
            switch state {
            case .serving: mirror.isReserve == true ? "in reserve" : "serving"
            case .silent: "does not answer"
            case .exhausted: "has used up its amount"
            case .stale, .failing: state.rawValue
            }
        return "\(condition); \(HumanReadable.count(files, "file", "files")) checked; asked for \(sent)"
            + (mirror.amount.map { " of \($0)" } ?? "") + " in this period"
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
        case .complete: "is slow to answer"
        case .filling: "does not have all of it yet"
        case .unchecked, .checking: "has not been checked for this file yet; downloads cause that"
        case .missing: "does not have it"
        case .different: "has other bytes at its path"
        case .refused: "cannot be checked; `\(program) status` says why"
        }
    }
}
