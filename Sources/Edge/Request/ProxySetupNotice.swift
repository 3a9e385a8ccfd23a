public import Primitives

/// A notice to the operator about proxies in front of this node.
public enum ProxySetupNotice: Hashable, Sendable {
    /// These proxies send their clients' addresses, but `trustedProxies` does not list them.
    case unconfirmed([IPAddress])
    /// Requests from this address do not contain the clients' addresses.
    case unnamed(IPAddress)
    /// This proxy takes whole files from the node before its clients have read them.
    case buffering(IPAddress)
    /// This proxy takes bytes from the node only as fast as its clients read them.
    case streaming(IPAddress)
    /// This proxy now sends its clients' addresses, and no other proxy still omits them.
    case named(IPAddress)
    /// This address has reached the limits for one reader, and says that it asks for others.
    case further(IPAddress)
    /// The web server names this local address for more readers than one could be.
    case local(IPAddress)

    /// What the problem is, and what to do.
    public var sentence: String {
        switch self {
        case .unconfirmed(let proxies):
            let list = proxies.map(\.description).joined(separator: ", ")
            return
                "Readers connect through a proxy at \(list), which the settings do not list; if it is yours and sets "
                + "X-Forwarded-For itself, confirm it in node.yaml with trustedProxies: \(list)"
        case .unnamed(let address):
            return "Requests from \(address) do not name the readers' addresses, so this node cannot locate readers or "
                + "count them separately; if a proxy runs there, make it send them (nginx: proxy_set_header X-Forwarded-For "
                + "$remote_addr; Apache: ProxyAddHeaders On; Caddy: remove header_up -X-Forwarded-For)"
        case .buffering(let address):
            return
                "The web server at \(address) stores whole files before readers have them, so this node counts bytes that "
                + "nobody gets; turn off its buffering (nginx: remove proxy_ignore_headers X-Accel-Buffering;)"
        case .further(let address):
            return "Readers were turned away because all requests from \(address) count as one reader's, although it "
                + "claims to be a proxy; if it is your CDN, add the CDN's addresses to trustedProxies in node.yaml."
        case .local(let address):
            return
                "Your web server names \(address) as the address of many readers, so this node cannot locate or limit them; "
                + "if a proxy runs there that sets X-Forwarded-For itself, let the web server believe it (nginx: set_real_ip_from \(address); "
                + "real_ip_header X-Forwarded-For; Apache: RemoteIPInternalProxy \(address); Caddy: trusted_proxies static \(address))"
        case .streaming(let address): return "The web server at \(address) no longer buffers whole files."
        case .named(let address):
            return "The proxy at \(address) now sends the addresses of its readers."
        }
    }
}
