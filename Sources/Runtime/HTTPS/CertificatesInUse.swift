import Certificates
import Edge
import Synchronization

/// The certificates with which the public server answers.
final class CertificatesInUse: Sendable {
    enum Purpose: CaseIterable {
        /// For the host in this node's own URL.
        case ownHost
        /// For the network's domain name, which several members share.
        case networkName
    }

    private let server: ServerCertificates
    private let state = Mutex<[Purpose: IssuedCertificate]>([:])

    init(_ server: ServerCertificates) {
        self.server = server
    }

    /// The certificate for a purpose, which may have expired; nil if there is none.
    subscript(purpose: Purpose) -> IssuedCertificate? { state.withLock { $0[purpose] } }

    /// Replaces the certificate for this purpose. If the new one cannot be used, keeps the old one and throws.
    func use(_ certificate: IssuedCertificate, for purpose: Purpose) throws {
        try state.withLock { state in
            var changed = state
            changed[purpose] = certificate
            // The certificate for the node's own host comes first, since the server uses the first one for clients that
            // name no host.
            try server.replace(
                with: Purpose.allCases.compactMap { changed[$0] }.map {
                    ServerCertificate(chain: $0.shortestChain, key: $0.key, hosts: $0.subjects.map(\.description))
                })
            state = changed
        }
    }
}
