internal import NIOCore
public import Primitives

/// Shows how the proxy in front of this node changes requests. For this, the node sends a request to its own URL
/// through the proxy. When the request arrives, the node answers with the properties below, one per line.
public struct ProxyEcho: Equatable, Sendable {
    /// The path as it arrived.
    public var path: String
    /// The address from which the proxy connected.
    public var proxy: IPAddress
    /// Whether the proxy passes its client's address on to the node.
    public var namesClient: Bool

    /// The path to request. Its file name has characters that change if a proxy decodes and re-encodes the path.
    public static let requestedPath = "/f/\(mark)/a%20b%3Bc%3Dd%26e%2Bf%252A%27%28%C3%BC%29~%21.txt"
    /// The path of a request that tests whether the proxy stores whole responses. The response is larger than all
    /// memory buffers between the node and a client together. So if the proxy receives the whole response while its
    /// client reads almost nothing, the proxy must be writing the response to disk.
    public static let largePath = "/f/\(mark)/large"
    static let largeLength = 40 << 20
    /// A proxy that needs longer than this to receive the large response counts as not buffering.
    static let bufferingTime = TimeAmount.seconds(2)
    /// The node answers every path that contains this text, since some proxies add or remove a path prefix.
    static let mark = "potluck-proxy-check"

    init(path: String, proxy: IPAddress, namesClient: Bool) {
        (self.path, self.proxy, self.namesClient) = (path, proxy, namesClient)
    }

    /// Nil if the text is not the answer of a node.
    public init?(_ text: String) {
        let lines = text.split(separator: "\n").map(String.init)
        guard lines.count == 3, lines[0].contains(Self.mark), let proxy = IPAddress(lines[1]),
            let namesClient = Bool(lines[2])
        else { return nil }
        self.init(path: lines[0], proxy: proxy, namesClient: namesClient)
    }

    var text: String { "\(path)\n\(proxy)\n\(namesClient)" }
}
