import Primitives
import Routing

// What a request shows of what its client can do.
extension HTTPRequestHead {
    private static let segmentEndings = [".ts", ".m4s", ".cmfv", ".cmfa", ".fmp4"]

    var userAgent: ArraySlice<UInt8> { only("user-agent").map { bytes[$0] } ?? [] }

    /// git follows a redirect only for the first request of a clone.
    var followsRedirects: Bool { !isAgent("git/") && !isAgent("jgit/") }

    /// Whether wget asks for the rest of a file. Without `--continue`, it forgets after a redirect that it has the beginning, and
    /// reports success with a cut file, or with the whole file appended to that beginning.
    var mayForgetRange: Bool { method == .get && isAgent("wget/1.") && has("range") && !isWgetOnTrial }

    /// Whether that has happened. See `Connection.tryRedirectOnWget`.
    var hasForgottenRange: Bool { isWgetOnTrial && method == .get && !has("range") }

    /// The query as the reader's link has it, without what that redirect has added.
    public var queryOfLink: String? {
        guard isWgetOnTrial, let text = queryText else { return queryText }
        let others = text.split(separator: "&", omittingEmptySubsequences: false).filter { $0 != "rest" }
        return others.isEmpty ? nil : others.joined(separator: "&")
    }

    private var isWgetOnTrial: Bool { queryValue("rest")?.isEmpty == true && isAgent("wget/1.") }

    /// wget gives a file the server's date only once it is complete. So a later date in its `If-Modified-Since` may be that of a cut file.
    func mayHaveCutFile(modified: Int64?) -> Bool {
        guard isAgent("wget"), let modified, let date = date(in: "if-modified-since") else { return false }
        return date > modified
    }

    /// Other programs often read parts of a file of which they have nothing.
    var asksForRangesToResume: Bool { isAgent("wget") }

    /// wget gives a saved file the server's date.
    var keepsDates: Bool { isAgent("wget") }

    /// curl does so with `--remote-time`.
    var mayKeepDates: Bool { isAgent("curl/") }

    /// Whether rclone asks for a path, here or before a redirect. It deletes its copy of a file if `HEAD` fails, or if an attachment
    /// has a `filename`, which version 1.73 takes for the whole path.
    func isSyncing(_ link: RequestedLink) -> Bool { (link.isAtPath || queryValue("at") != nil) && isAgent("rclone/") }

    /// Whether a folder's own `index.html` takes the place of its list. A browser could only save that file, and rclone would delete
    /// its copies of all that it does not name.
    var wantsOwnIndex: Bool { !isAgent("mozilla/") && !isAgent("rclone/") && queryOfLink == nil }

    /// ffmpeg, and the players that are built on it, keep one connection for the segments of a stream until they are redirected.
    func losesConnection(forFileCalled name: [UInt8]) -> Bool {
        (isAgent("lavf/") || isAgent("libmpv"))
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

    /// Adds what the client will do with the file, and what the node that has sent it here says.
    func describe(_ request: FileRequest, in query: inout RoutingQuery) {
        query.isPlayer = only("sec-fetch-dest").map { matches($0, "video") || matches($0, "audio") } ?? false
        query.losesConnection = losesConnection(forFileCalled: request.link.name)
        // Safari and Apple's players begin with these two bytes.
        query.wantsAllParts = request.bytes == 0..<2
        guard !query.tried.isEmpty else { return }
        let back = queryValue("back").flatMap { WayBack(text($0)) }
        // A player uses the address again when it seeks, and fails if it is then sent elsewhere.
        if request.bytes.lowerBound == 0 { query.wayBack = back }
        guard query.tried.count == 1, queryValue("via") != nil else { return }
        query.sender = RoutingQuery.Sender(node(in: "from") ?? back?.node, canServe: queryValue("full") == nil)
    }

    private func isAgent(_ start: StaticString) -> Bool {
        guard let agent = only("user-agent") else { return false }
        return matches(agent.prefix(start.utf8CodeUnitCount), start)
    }

    /// A node in a parameter of a redirect.
    func node(in parameter: StaticString) -> ShortID? {
        queryValue(parameter).flatMap { UInt64(text($0), radix: 16) }.map { ShortID($0) }
    }
}
