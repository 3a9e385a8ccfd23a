import Foundation
import Primitives
import Synchronization
import Testing

@testable import Certificates

@Suite("Ways to a valid certificate") struct RecoveryTests {
    private let name = CertificateSubject.name("potluck.example.org")

    @Test func `if the check at port 80 fails, port 443 is tried`() async throws {
        let responder = TestResponder()
        let authority = MockAuthority { request, answer in
            guard request == "POST /check/0", responder.open.map(\.kind) == [.http01] else { return }
            answer.body.replace("valid".utf8, with: "invalid".utf8)
        }
        #expect(try await authority.client().obtainWithFallbacks([name], responder: responder).subjects == [name])
        #expect(responder.begun.map(\.kind) == [.http01, .tlsALPN01])
    }

    @Test func `if the second host is refused, the first is ordered alone`() async throws {
        let orders = Counter()
        let authority = MockAuthority { request, answer in
            if request == "POST /order", orders.next() == 1 { answer.status = 400 }
        }
        let hosts = [name, .name("refused.example")]
        #expect(try await authority.client().obtainWithFallbacks(hosts, responder: TestResponder()).subjects == [name])
    }

    @Test(arguments: [false, true]) func `a renewal names its predecessor, unless that is refused`(isRefused: Bool)
        async throws
    {
        let orders = Mutex(0)
        let authority = MockAuthority { request, answer in
            guard request == "POST /order", orders.withLock({ exchange(&$0, with: $0 + 1) }) == 1, isRefused else {
                return
            }
            (answer.status, answer.body) = (409, Array(#"{"type":"urn:ietf:params:acme:error:alreadyReplaced"}"#.utf8))
        }
        var client = authority.client()
        client.replaced = try await client.obtain([name], responder: TestResponder())
        #expect(try await client.obtain([name], responder: TestResponder()).subjects == [name])
        #expect(authority.order.contains("AQID.AIdlQyE") == !isRefused)
    }

    @Test func `a revoked certificate is renewed at once`() async throws {
        let authority = MockAuthority { request, answer in
            guard request == "GET /renewal/AQID.AIdlQyE" else { return }
            let body = #"{"suggestedWindow":{"start":"2025-01-02T04:00:00.123456Z","end":"2025-01-03T05:00:00+01:00"}}"#
            answer = MockAuthority.Answer(fields: ["Retry-After": "900"], body: Array(body.utf8))
        }
        let certificate = try await authority.client().obtain([name], responder: TestResponder())
        let (window, pause) = await authority.client().renewalWindow(of: certificate, at: certificate.notBefore)
        #expect(window.map { $0.upperBound - $0.lowerBound } == .seconds(86_400) && pause == .seconds(900))
        var schedule = RenewalSchedule()
        #expect(!schedule.isDue(certificate, at: certificate.notBefore))
        schedule.suggestedWindow = window
        #expect(schedule.isDue(certificate, at: certificate.notBefore))
    }

    @Test func `another authority replaces the certificate, whatever has failed at the first`() throws {
        let path = NSTemporaryDirectory() + "/certificates-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let folder = CertificateFolder(path: path)
        #expect(folder.choose(authority: "https://trial.example", for: name))
        var schedule = RenewalSchedule()
        schedule.failed(because: .rateLimited("no", retryAfter: .seconds(9999)), at: WallTime(milliseconds: 1))
        try folder.save(schedule, for: name)
        for _ in 0..<2 { #expect(!folder.choose(authority: "https://real.example", for: name)) }
        #expect(folder.schedule(for: name).explanation == nil)
        try folder.save(issuer: "https://real.example", for: name)
        #expect(folder.choose(authority: "https://real.example", for: name))
    }
}
