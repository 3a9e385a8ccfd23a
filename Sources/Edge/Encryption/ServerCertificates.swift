internal import NIOSSL
internal import Synchronization

/// A certificate chain with its private key, and the hosts that it is for.
public struct ServerCertificate: Equatable, Sendable {
    /// The certificate, followed by the certificates of its issuers, as PEM.
    public var chain: String
    /// The private key, as PEM.
    public var key: String
    /// Host names and IP addresses as text. A name may begin with `*.`.
    public var hosts: [String]

    public init(chain: String, key: String, hosts: [String]) {
        self.chain = chain
        self.key = key
        self.hosts = hosts
    }
}

/// The public server's TLS certificates, and its answers to the checks of certificate authorities. Such a check tests
/// whether a host name leads to this node. Certificates and answers can be replaced while the server runs. Connections
/// keep the certificate that they began with.
public final class ServerCertificates: Sendable {
    private struct Entry {
        let hosts: [String]
        let context: NIOSSLContext

        func isFor(_ name: String) -> Bool {
            hosts.contains { host in
                host == name || host.hasPrefix("*.") && name.drop { $0 != "." } == host.dropFirst()
            }
        }
    }

    private struct State {
        var entries: [Entry] = []
        /// Answers to checks over HTTP (`http-01`), by token.
        var answers: [String: String] = [:]
        /// Certificates for checks over TLS (`tls-alpn-01`), by host name.
        var proofs: [String: NIOSSLContext] = [:]
    }

    /// The protocol with which a certificate authority checks a host over TLS (RFC 8737).
    private static let checkProtocol = "acme-tls/1"

    private let state = Mutex(State())

    public init() {}

    /// Replaces all certificates. If one of them cannot be used, for example because the key belongs to another
    /// certificate, throws and changes nothing.
    public func replace(with certificates: [ServerCertificate]) throws {
        let entries = try certificates.map { certificate in
            Entry(
                hosts: certificate.hosts.map { $0.lowercased() },
                context: try Self.context(for: certificate, speaking: "http/1.1"))
        }
        state.withLock { $0.entries = entries }
    }

    // MARK: Checks of an authority

    /// Sets the answer to checks over HTTP that ask for this token. Nil removes the answer.
    public func setAnswer(_ answer: String?, to token: String) {
        state.withLock { $0.answers[token] = answer }
    }

    func answer(to token: String) -> String? { state.withLock { $0.answers[token] } }

    /// Sets the certificate that answers checks of this host over TLS. Nil removes the certificate.
    public func setProof(_ certificate: ServerCertificate?, of host: String) throws {
        let context = try certificate.map { try Self.context(for: $0, speaking: Self.checkProtocol) }
        state.withLock { $0.proofs[host.lowercased()] = context }
    }

    // MARK: Connections

    /// The TLS context for a connection that begins with this message; nil if there is no certificate. If the client
    /// names no host, or a host without a certificate, it gets the first certificate, since the client may have
    /// connected by IP address.
    func context(for hello: ClientHello) -> NIOSSLContext? {
        state.withLock { state in
            if hello.protocols.contains(Self.checkProtocol) { return hello.serverName.flatMap { state.proofs[$0] } }
            let named = hello.serverName.flatMap { name in state.entries.first { $0.isFor(name) } }
            return (named ?? state.entries.first)?.context
        }
    }

    private static func context(for certificate: ServerCertificate, speaking name: String) throws -> NIOSSLContext {
        let chain = try NIOSSLCertificate.fromPEMBytes(Array(certificate.chain.utf8))
        let key = try NIOSSLPrivateKey(bytes: Array(certificate.key.utf8), format: .pem)
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        configuration.minimumTLSVersion = .tlsv12
        configuration.applicationProtocols = [name]
        return try NIOSSLContext(configuration: configuration)
    }
}
