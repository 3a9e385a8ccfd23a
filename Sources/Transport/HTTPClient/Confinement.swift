internal import CCurl
internal import Glibc
public import Primitives

/// Whether a request may go to an endpoint. It is asked for each connection, after the host's name is resolved, so neither a redirect
/// nor a name server that changes its answer gets past it.
public typealias Confinement = @Sendable (Endpoint) -> Bool

extension Endpoint {
    /// Where libcurl is about to connect; nil if that is neither IPv4 nor IPv6.
    init?(_ target: UnsafeMutablePointer<curl_sockaddr>) {
        var bytes = [UInt8](repeating: 0, count: 16)
        let count = curl_address_bytes(target, &bytes)
        guard let address = IPAddress(networkOrder: bytes.prefix(Int(count))) else { return nil }
        // In both families, the port comes first.
        let port = withUnsafeBytes(of: target.pointee.addr.sa_data) { UInt16($0[0]) << 8 | UInt16($0[1]) }
        self.init(address: address, port: port)
    }
}
