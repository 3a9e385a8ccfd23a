import Foundation
import Primitives
import Testing

@testable import Certificates

@Suite struct IssuedCertificateTests {
    private static let openssl = "/usr/bin/openssl"

    private func refusal(_ chain: String, _ key: String) -> CertificateError? {
        do throws(CertificateError) {
            _ = try IssuedCertificate(chain: chain, key: key)
            return nil
        } catch {
            return error
        }
    }

    @Test func `the hosts and the validity are read from the first certificate`() throws {
        let first = try TestIssuer.selfSigned(
            for: [.name("Potluck.example.org"), .name("*.example.org")], mail: "a@example.org")
        let second = try TestIssuer.selfSigned(for: [.name("other.example.org")])
        let certificate = try IssuedCertificate(chain: first.chain + second.chain, key: first.key)
        #expect(certificate.subjects == [.name("potluck.example.org"), .name("*.example.org")])
        #expect(certificate.notAfter - certificate.notBefore == .seconds(86_400 + 3600))
        #expect(!"\(certificate)".contains("PRIVATE KEY"))
        #expect(refusal(first.chain + second.chain, second.key) == .wrongKey)
    }

    @Test func `text that is no certificate or key is an error`() throws {
        let (chain, key) = try TestIssuer.selfSigned(for: [.name("a.example.org")])
        for text in ["", "hello", key, String(chain.dropLast(60)), chain.replacing("M", with: "?")] {
            #expect(refusal(text, key) == .unreadableCertificate)
        }
        for text in ["", "hello", chain, String(key.dropLast(60)), key.replacing("M", with: "?")] {
            #expect(refusal(chain, text) == .unreadableKey)
        }
        let long = String(repeating: "\n", count: IssuedCertificate.lengthLimit)
        #expect(refusal(long + chain, key) == .unreadableCertificate)
        let mail = try TestIssuer.selfSigned(for: [], mail: "a@example.org")
        #expect(refusal(mail.chain, mail.key) == .noSubject)
    }

    /// The forms in which operators have certificates from elsewhere.
    @Test(
        .enabled(if: Program.isInstalled(openssl), "openssl is not installed"),
        arguments: [
            "rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-256", "ec -pkeyopt ec_paramgen_curve:P-384", "ed25519",
        ])
    func `files that OpenSSL made are read`(kind: String) async throws {
        let folder = try TemporaryFolder()
        func run(_ arguments: String) async throws {
            let program = try Program(Self.openssl, arguments.split(separator: " ").map(String.init), in: folder)
            #expect(await program.wait() == 0)
        }
        try await run(
            "req -x509 -nodes -newkey \(kind) -subj /CN=a -addext subjectAltName=DNS:a.example.org,IP:2001:db8::1 "
                + "-keyout key.pem -out chain.pem")
        let (chain, key) = (try folder.read("chain.pem"), try folder.read("key.pem"))
        let subjects: [CertificateSubject] = [
            .name("a.example.org"), .address(.v6(high: 0x2001_0DB8_0000_0000, low: 1)),
        ]
        #expect(try IssuedCertificate(chain: chain, key: key).subjects == subjects)
        // Some programs want both in one file.
        #expect(try IssuedCertificate(chain: key + chain, key: key + chain).subjects == subjects)
        try await run("pkey -in key.pem -aes256 -passout pass:secret -out encrypted.pem")
        #expect(refusal(chain, try folder.read("encrypted.pem")) == .encryptedKey)
        guard kind != "ed25519" else { return }
        try await run("pkey -in key.pem -traditional -out traditional.pem")
        #expect(try IssuedCertificate(chain: chain, key: folder.read("traditional.pem")).subjects == subjects)
        try await run("pkey -in key.pem -traditional -aes256 -passout pass:secret -out encrypted.pem")
        #expect(refusal(chain, try folder.read("encrypted.pem")) == .encryptedKey)
    }

    @Test func `the served chain has neither the root nor repetitions, but always the first certificate`() throws {
        let own = try TestIssuer.selfSigned(for: [.name("potluck.example.org")])
        let root = try TestIssuer.selfSigned(for: [.name("root.example.org")])
        let certificate = try IssuedCertificate(chain: own.chain + own.chain + root.chain, key: own.key)
        #expect(certificate.shortestChain.split(separator: "\n") == own.chain.split(separator: "\n"))
    }
}
