import Crypto
import Foundation
import SwiftASN1
import X509

@testable import Certificates

/// Issues certificates for tests. Only tests that are told to trust it do.
struct TestIssuer {
    private let key = P256.Signing.PrivateKey()

    /// A certificate as PEM for the subjects and the key of a signing request.
    func certificate(for request: [UInt8]) throws -> String {
        let request = try CertificateSigningRequest(derEncoded: request)
        guard request.publicKey.isValidSignature(request.signature, for: request),
            let names = try request.attributes.extensionRequest?.extensions.subjectAlternativeNames
        else { throw CocoaError(.coderInvalidValue) }
        return try certificate(for: Array(names), request.publicKey, days: 90)
    }

    /// A certificate that is its own authority, and its key.
    /// - Parameter mail: an e-mail address that the certificate is for besides the hosts.
    static func selfSigned(
        for subjects: [CertificateSubject], mail: String? = nil
    ) throws -> (chain: String, key: String) {
        let issuer = TestIssuer()
        let names = (mail.map { [GeneralName.rfc822Name($0)] } ?? []) + subjects.map(\.generalName)
        let chain = try issuer.certificate(for: names, Certificate.PublicKey(issuer.key.publicKey), days: 1)
        return (chain, issuer.key.pemRepresentation + "\n")
    }

    private func certificate(
        for names: [GeneralName], _ publicKey: Certificate.PublicKey, days: Double
    ) throws -> String {
        let name = try DistinguishedName { CommonName("Test issuer") }
        let certificate = try Certificate(
            version: .v3, serialNumber: Certificate.SerialNumber(bytes: [0x87, 0x65, 0x43, 0x21] as [UInt8]),
            publicKey: publicKey,
            notValidBefore: Date(timeIntervalSinceNow: -3600), notValidAfter: Date(timeIntervalSinceNow: days * 86_400),
            issuer: name, subject: name, signatureAlgorithm: .ecdsaWithSHA256,
            extensions: Certificate.Extensions([
                Certificate.Extension(SubjectAlternativeNames(names), critical: false),
                Certificate.Extension(AuthorityKeyIdentifier(keyIdentifier: [1, 2, 3]), critical: false),
            ]
            ),
            issuerPrivateKey: Certificate.PrivateKey(key))
        return try certificate.serializeAsPEM().pemString + "\n"
    }
}
