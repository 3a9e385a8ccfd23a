import Primitives
import Routing
import Serving
import Transport

// What a request means, given the traits of its client. See Sources/Design/Serving.md#resumed-downloads for ranges and dates.
extension HTTPRequestHead {
    private static let segmentEndings = [".ts", ".m4s", ".cmfv", ".cmfa", ".fmp4"]

    var userAgent: ArraySlice<UInt8> { only("user-agent").map { bytes[$0] } ?? [] }

    /// Whether the client has been redirected to the same address; see `Verdict.Target.trial`.
    private var isOnTrial: Bool { traits.contains(.losesRange) && queryValue("rest")?.isEmpty == true }

    /// Whether it has failed that trial.
    var hasForgottenRange: Bool { isOnTrial && method == .get && !has("range") }

    /// Whether it needs that trial before any other redirect.
    var mayLoseRange: Bool { traits.contains(.losesRange) && method == .get && has("range") && !isOnTrial }

    /// The query as the reader's link has it, without what that redirect has added.
    public var queryOfLink: String? {
        guard isOnTrial, let text = queryText else { return queryText }
        let others = text.split(separator: "&", omittingEmptySubsequences: false).filter { $0 != "rest" }
        return others.isEmpty ? nil : others.joined(separator: "&")
    }

    /// Whether the date in `If-Modified-Since` may be that of a cut file.
    func mayHaveCutFile(modified: Int64?) -> Bool {
        guard traits.contains(.keepsDates), let modified, let date = date(in: "if-modified-since") else { return false }
        return date > modified
    }

    /// Whether a program that syncs asks for a path, here or before a redirect.
    func isSyncing(_ link: RequestedLink) -> Bool {
        traits.contains(.syncs) && (link.isAtPath || queryValue("at") != nil)
    }

    /// Whether a folder's own `index.html` takes the place of its list.
    var wantsOwnIndex: Bool { !traits.contains(.readsLists) && queryOfLink == nil }

    func losesConnection(forFileCalled name: [UInt8]) -> Bool {
        traits.contains(.losesConnection)
            && Self.segmentEndings.contains { name.suffix($0.utf8.count).elementsEqual($0.utf8) }
    }

    /// - Parameter local: the port at which the request has arrived.
    func linkPort(at local: Int?, isFromProxy: Bool) -> RoutingQuery.LinkPort {
        let host = only("host").map { bytes[$0] } ?? []
        let colon = host.last == UInt8(ascii: "]") ? nil : host.lastIndex(of: UInt8(ascii: ":"))
        // A web server may drop the port, or put this node's own in its place.
        guard let colon, !isFromProxy else {
            return local == 80 || local == 443 || isFromProxy && colon == nil && namesHTTPS == true
                ? .standard : .ofOwnURL
        }
        return host[colon...].elementsEqual(":443".utf8) || host[colon...].elementsEqual(":80".utf8)
            ? .standard : .other
    }

    /// Programs such as pacman add an ending to the address that they were sent to, and mean a neighbour of the path
    /// that they have asked for. So a redirect's address ends with that path.
    /// - Returns: the path that the request means, if it is of this kind.
    func neighbour(of link: RequestedLink) -> [UInt8]? {
        guard let path = decodedQueryValue("at"), let name = path.split(separator: UInt8(ascii: "/")).last,
            name.count > link.name.count, name.starts(with: link.name)
        else { return nil }
        return path
    }

    /// A node in a parameter of a redirect.
    func node(in parameter: StaticString) -> ShortID? {
        queryValue(parameter).flatMap { UInt64(text($0), radix: 16) }.map { ShortID($0) }
    }

    /// The nodes that the reader has been sent to for this file, if its token is valid.
    func tried(for file: FileID, _ shared: SharedServerState) -> [ShortID] {
        guard let token = queryValue("via") else { return [] }
        return shared.services.via().tried(in: text(token), for: file, at: shared.services.wallTime())
    }
}
