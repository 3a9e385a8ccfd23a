internal import Foundation
public import Primitives
internal import SwiftASN1
internal import X509

/// A certificate chain and its private key.
public struct IssuedCertificate: Equatable, Sendable {
    /// The certificate, followed by the authorities' certificates that it depends on, as PEM.
    public let chain: String
    /// The private key, as PEM.
    public let key: String
    /// The hosts that the certificate is for.
    public let subjects: [CertificateSubject]
    public let notBefore: WallTime
    public let notAfter: WallTime
}

extension IssuedCertificate {
    /// The greatest length of a chain or key in bytes. Chains have about 6 kB.
    static let lengthLimit = 256 << 10
    /// The most subjects that are read. Public authorities allow 100.
    private static let subjectLimit = 1_000

    /// Reads a certificate and key, from an authority or the operator. Checks that they belong together. Does not check
    /// who issued the certificate, or whether it is valid now.
    public init(chain: String, key: String) throws(CertificateError) {
        let certificate = try Self.certificate(in: chain)
        guard try Self.privateKey(in: key).publicKey == certificate.publicKey else { throw .wrongKey }
        let names = (try? certificate.extensions.subjectAlternativeNames) ?? SubjectAlternativeNames()
        let subjects = names.prefix(Self.subjectLimit).compactMap(CertificateSubject.init)
        guard !subjects.isEmpty else { throw .noSubject }
        self.init(
            chain: chain, key: key, subjects: subjects, notBefore: WallTime(certificate.notValidBefore),
            notAfter: WallTime(certificate.notValidAfter))
    }

    /// How the authority knows the certificate (RFC 9773, section 4.1); nil if it does not name its issuer's key.
    var renewalID: String? {
        guard let certificate = try? Self.certificate(in: chain),
            let issuer = try? certificate.extensions.authorityKeyIdentifier?.keyIdentifier
        else { return nil }
        let serial = Array(certificate.serialNumber.bytes)
        // In DER, a positive number does not begin with a set bit.
        return Array(issuer).base64URL + "." + ((serial.first ?? 0x80) >= 0x80 ? [0] + serial : serial).base64URL
    }

    /// Whether Let's Encrypt's authority for trials has issued the certificate.
    var isFromStaging: Bool { (try? Self.certificate(in: chain))?.issuer.description.contains("(STAGING)") == true }

    /// The chain without repetitions and without the root, which clients must have anyway. Every handshake pays for it.
    public var shortestChain: String {
        guard let documents = try? PEMDocument.parseMultiple(pemString: chain) else { return chain }
        var needed: [PEMDocument] = []
        for document in documents
        where document.discriminator == Certificate.defaultPEMDiscriminator && !needed.contains(document) {
            let isRoot = (try? Certificate(pemDocument: document)).map {
                $0.issuer == $0.subject && $0.publicKey.isValidSignature($0.signature, for: $0)
            }
            if needed.isEmpty || isRoot != true { needed.append(document) }
        }
        return needed.isEmpty ? chain : needed.map { $0.pemString + "\n" }.joined()
    }

    private static func certificate(in text: String) throws(CertificateError) -> Certificate {
        guard let document = documents(in: text).first(where: { $0.discriminator == "CERTIFICATE" }),
            let certificate = try? Certificate(pemDocument: document)
        else { throw .unreadableCertificate }
        return certificate
    }

    private static func privateKey(in text: String) throws(CertificateError) -> Certificate.PrivateKey {
        // The key need not come first: OpenSSL writes the parameters of an elliptic curve before it.
        guard let document = documents(in: text).first(where: { $0.discriminator.hasSuffix("PRIVATE KEY") }),
            let key = try? Certificate.PrivateKey(pemDocument: document)
        else { throw text.contains("ENCRYPTED") ? .encryptedKey : .unreadableKey }
        return key
    }

    private static func documents(in text: String) -> [PEMDocument] {
        guard text.utf8.count <= lengthLimit else { return [] }
        return (try? PEMDocument.parseMultiple(pemString: text)) ?? []
    }
}

extension IssuedCertificate: CustomStringConvertible {
    /// Without the private key, so that no log contains it.
    public var description: String { "certificate for \(subjects.map(\.description).joined(separator: ", "))" }
}

extension CertificateSubject {
    /// Nil if the name is not a host, for example if it is an e-mail address.
    fileprivate init?(_ name: GeneralName) {
        switch name {
        case .dnsName(let name):
            guard name.isPrintable else { return nil }
            self = .name(name.lowercased())
        case .ipAddress(let octets):
            guard let address = IPAddress(networkOrder: octets.bytes) else { return nil }
            self = .address(address)
        default: return nil
        }
    }

    /// The form of the subject in certificates and signing requests (RFC 5280, section 4.2.1.6).
    var generalName: GeneralName {
        switch self {
        case .name(let name): .dnsName(name)
        case .address(let address): .ipAddress(ASN1OctetString(contentBytes: address.networkOrder[...]))
        }
    }
}

extension WallTime {
    init(_ date: Date) { self.init(milliseconds: Int64((date.timeIntervalSince1970 * 1000).rounded())) }
}
