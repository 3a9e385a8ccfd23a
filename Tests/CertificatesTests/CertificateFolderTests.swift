import Foundation
import Glibc
import Primitives
import Synchronization
import Testing

@testable import Certificates

@Suite struct CertificateFolderTests {
    private let place: TemporaryFolder
    private let path: String
    private let reported = Reports()
    private let folder: CertificateFolder
    private let host = CertificateSubject.name("potluck.example.org")

    private final class Reports: Sendable {
        private let errors = Mutex<[CertificateError]>([])

        func add(_ error: CertificateError) { errors.withLock { $0.append(error) } }

        /// The errors since the last call.
        func take() -> [CertificateError] {
            errors.withLock { errors in
                defer { errors = [] }
                return errors
            }
        }
    }

    init() throws {
        place = try TemporaryFolder()
        path = place.path + "/certificates"
        folder = CertificateFolder(path: path, report: reported.add)
    }

    private func mode(of path: String) -> mode_t {
        var facts = stat()
        return stat(path, &facts) == 0 ? facts.st_mode & 0o777 : 0
    }

    private func certificate(for subjects: CertificateSubject...) throws -> IssuedCertificate {
        let (chain, key) = try TestIssuer.selfSigned(for: subjects)
        return try IssuedCertificate(chain: chain, key: key)
    }

    @Test func `keys and certificates are kept for the owner only`() throws {
        let address = CertificateSubject.address(.v6(high: 0x2001_0DB8_0000_0000, low: 1))
        #expect(folder.certificate(for: host) == nil)
        let key = try folder.acmeAccountKey()
        let certificates = [try certificate(for: host, address), try certificate(for: address)]
        try folder.save(certificates[0], for: host)
        try folder.save(certificates[1], for: address)
        #expect(try folder.acmeAccountKey().thumbprint == key.thumbprint)
        #expect(folder.certificate(for: host) == certificates[0])
        #expect(folder.certificate(for: address) == certificates[1])
        let names = try FileManager.default.contentsOfDirectory(atPath: path).sorted()
        #expect(
            names == [
                "2001:db8::1.key", "2001:db8::1.pem", "account.key", "potluck.example.org.key",
                "potluck.example.org.pem",
            ])
        #expect(names.allSatisfy { mode(of: path + "/" + $0) == 0o600 })
        #expect(mode(of: path) == 0o700)
        #expect(reported.take().isEmpty)
    }

    @Test func `a new certificate replaces the old one, also after an interrupted attempt`() throws {
        try folder.save(certificate(for: host), for: host)
        try place.write("half a", to: "certificates/potluck.example.org.pem.new")
        let new = try certificate(for: host)
        try folder.save(new, for: host)
        #expect(folder.certificate(for: host) == new)
        #expect(try FileManager.default.contentsOfDirectory(atPath: path).count == 2)
    }

    @Test func `a damaged file counts as absent and is reported`() throws {
        let key = try folder.acmeAccountKey()
        try place.write("nonsense", to: "certificates/account.key")
        #expect(try folder.acmeAccountKey().thumbprint != key.thumbprint)
        #expect(reported.take() == [.damagedFile(path: path + "/account.key")])

        let damaged = CertificateError.damagedFile(path: path + "/potluck.example.org.pem")
        try folder.save(certificate(for: host), for: host)
        // The second chain does not fit the key.
        for text in ["", try certificate(for: host).chain] {
            try place.write(text, to: "certificates/potluck.example.org.pem")
            #expect(folder.certificate(for: host) == nil)
            #expect(reported.take() == [damaged])
        }
        try folder.save(certificate(for: .name("other.example.org")), for: host)
        #expect(folder.certificate(for: host) == nil)
        #expect(reported.take() == [damaged])
    }

    @Test func `a host cannot lead out of the folder`() throws {
        let host = CertificateSubject.name("../account")
        #expect(throws: CertificateError.uncheckable("../account")) {
            try folder.save(certificate(for: host), for: host)
        }
        #expect(folder.certificate(for: host) == nil)
    }

    @Test func `a folder that cannot be made is an error`() throws {
        try place.write("a file", to: "certificates")
        #expect(throws: CertificateError.fileFailed(path: path + "/account.key", code: ENOTDIR)) {
            try folder.acmeAccountKey()
        }
    }
}
