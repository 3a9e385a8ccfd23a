import Primitives

@testable import Certificates

extension Subject {
    /// Certificates, and the answers of the authority that issues them.
    static let certificates: [Subject] = [certificate, problem]

    private static let certificate = Subject(
        name: "tls-certificate", limit: 2000, shortRun: 2000,
        seeds: { [Array(Sample.chain.utf8)] },
        words: ["-----BEGIN CERTIFICATE-----\n", "-----END CERTIFICATE-----\n", "\n", "\r\n", "=", "MII"],
        check: { bytes in
            let text = String(decoding: bytes, as: UTF8.self)
            let certificate: IssuedCertificate
            do throws(CertificateError) {
                certificate = try IssuedCertificate(chain: text, key: Sample.key)
            } catch {
                try claimPrintable("\(error)", "the error")
                return false
            }
            try claim(!certificate.subjects.isEmpty, "a certificate for no host")
            try claimPrintable("\(certificate)", "the description")
            return true
        })

    private static let problem = Subject(
        name: "authority-problem", limit: 1000,
        seeds: {
            [
                #"{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many","status":429}"#,
                #"{"type":"urn:ietf:params:acme:error:userActionRequired","detail":"new","instance":"https://a.example"}"#,
                #"{"title":"no","subproblems":[{"detail":"a.example: no"},{"detail":"b.example: no"}]}"#,
            ].map { Array($0.utf8) }
        },
        words: ["{", "}", "[", "]", "\"", "\\u202e", "\\n", "null", "1e999", "detail", "urn:ietf:params:acme:error:"],
        check: { bytes in
            let problem = ProblemDocument(ACMEResponse(status: 400, fields: [], body: bytes))
            let sentence = "\(problem.error(retryAfter: nil))"
            try claimPrintable(sentence, "the error")
            try claim(sentence.unicodeScalars.count < 700, "a sentence of \(sentence.unicodeScalars.count) characters")
            return problem.title != "status 400"
        })

    /// For `a.example.org` and 192.0.2.1.
    private enum Sample {
        static let chain = """
            -----BEGIN CERTIFICATE-----
            MIIBjTCCATOgAwIBAgIUcEiggmzH/x7KMH0vMfBK045MCj0wCgYIKoZIzj0EAwIw
            DDEKMAgGA1UEAwwBYTAeFw0yNjEyMjIwMjIyMjhaFw0zNjEyMTkwMjIyMjhaMAwx
            CjAIBgNVBAMMAWEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAASEFVTJPEKMtffV
            jDfroushqruHIssI3FVcqx2H+SUy/Q9pNanc9RueHS8liAC/yj9RL+SLv5H3aw9Y
            8x69zL6fo3MwcTAdBgNVHQ4EFgQUmv90TfTPjdYY0M/pL4xKy1qF0AowHwYDVR0j
            BBgwFoAUmv90TfTPjdYY0M/pL4xKy1qF0AowDwYDVR0TAQH/BAUwAwEB/zAeBgNV
            HREEFzAVgg1hLmV4YW1wbGUub3JnhwTAAAIBMAoGCCqGSM49BAMCA0gAMEUCIQC5
            yyMvWSdQk5aPl59KhY4YrCmLfwH2HekAoDRrtWXseAIgGtrXMlaAFGvyfbpCpHsg
            UuVdkUf6gj8QAee9JiZlgKc=
            -----END CERTIFICATE-----

            """
        static let key = """
            -----BEGIN PRIVATE KEY-----
            MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgI8D/umH9dRQfN5Kx
            ri0fcXKwTbNchb+jDkrrGbfttIehRANCAASEFVTJPEKMtffVjDfroushqruHIssI
            3FVcqx2H+SUy/Q9pNanc9RueHS8liAC/yj9RL+SLv5H3aw9Y8x69zL6f
            -----END PRIVATE KEY-----

            """
    }
}
