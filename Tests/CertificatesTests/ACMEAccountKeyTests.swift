import Crypto
import Foundation
import Testing

@testable import Certificates

@Suite struct ACMEAccountKeyTests {
    /// The key of RFC 7515, appendix A.3.
    private static let known = (
        x: "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU", y: "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0",
        secret: "jpsQnnGQmL-YBIffH1136cspYG6-0iY7X1fCE9-E9LI"
    )

    private func knownKey() throws -> ACMEAccountKey {
        let key = try P256.Signing.PrivateKey(rawRepresentation: Data(base64URL: Self.known.secret))
        return try #require(ACMEAccountKey(pem: key.pemRepresentation))
    }

    @Test func `the header of a new account has the public key`() throws {
        let key = try knownKey()
        let body = try SignedBody(
            key.sign(Array("{}".utf8), for: "https://a.example/b", nonce: "n-1", acmeAccount: nil))
        #expect(body.header["alg"] as? String == "ES256")
        #expect(body.header["url"] as? String == "https://a.example/b")
        #expect(body.header["nonce"] as? String == "n-1")
        #expect(body.header["kid"] == nil)
        let jwk = try #require(body.header["jwk"] as? [String: String])
        #expect(jwk == ["kty": "EC", "crv": "P-256", "x": Self.known.x, "y": Self.known.y])
        #expect(body.payload == Data("{}".utf8))
        #expect(body.isSigned(by: try P256.Signing.PublicKey(jwk: jwk)))
    }

    @Test func `the header of a known account has its URL instead`() throws {
        let body = try SignedBody(
            try knownKey().sign(
                [], for: "https://a.example/b", nonce: "n-1", acmeAccount: "https://a.example/account/1"))
        #expect(body.header.keys.sorted() == ["alg", "kid", "nonce", "url"])
        #expect(body.header["kid"] as? String == "https://a.example/account/1")
        #expect(body.payload.isEmpty)
        #expect(body.isSigned(by: try P256.Signing.PublicKey(jwk: ["x": Self.known.x, "y": Self.known.y])))
    }

    /// The whole example of RFC 7515, appendix A.3. It shows that `SignedBody` checks signatures in the right form.
    @Test func `the signature of the standard's example is valid`() throws {
        let example = """
            {"protected":"eyJhbGciOiJFUzI1NiJ9",\
            "payload":"eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ",\
            "signature":"DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q"}
            """
        let body = try SignedBody(Array(example.utf8))
        #expect(body.isSigned(by: try P256.Signing.PublicKey(jwk: ["x": Self.known.x, "y": Self.known.y])))
        #expect(!body.isSigned(by: P256.Signing.PrivateKey().publicKey))
    }

    /// The hash of `{"crv":"P-256","kty":"EC","x":"…","y":"…"}`, computed with `openssl dgst -sha256 -binary`.
    @Test func `the key authorization has the token and the fingerprint`() throws {
        #expect(try knownKey().authorization(for: "token-1") == "token-1.oKIywvGUpTVTyxMQ3bwIIeQUudfr_CkLMjCE19ECD-U")
    }

    @Test func `a key is read as it was written`() throws {
        let key = ACMEAccountKey()
        #expect(ACMEAccountKey(pem: key.pem)?.thumbprint == key.thumbprint)
        #expect(ACMEAccountKey().thumbprint != key.thumbprint)
        #expect(ACMEAccountKey(pem: "") == nil)
        #expect(ACMEAccountKey(pem: String(key.pem.dropFirst(40))) == nil)
    }
}
