import Primitives
import Routing

// What a request shows of what its client can do.
extension HTTPRequestHead {
    private static let segmentEndings = [".ts", ".m4s", ".cmfv", ".cmfa", ".fmp4"]

    var userAgent: ArraySlice<UInt8> { only("user-agent").map { bytes[$0] } ?? [] }

    /// git follows a redirect only for the first request of a clone.
    var followsRedirects: Bool { !userAgent.starts(with: "git/".utf8) && !userAgent.starts(with: "JGit/".utf8) }

    /// ffmpeg, and the players that are built on it, keep one connection for the segments of a stream until they are redirected.
    func losesConnection(forFileCalled name: [UInt8]) -> Bool {
        (userAgent.starts(with: "Lavf/".utf8) || userAgent.starts(with: "libmpv".utf8))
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

    /// A node in a parameter of a redirect.
    func node(in parameter: StaticString) -> ShortID? {
        queryValue(parameter).flatMap { UInt64(text($0), radix: 16) }.map { ShortID($0) }
    }
}
