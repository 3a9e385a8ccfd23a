import Foundation
import IOTestSupport
import Primitives
import Transport

@testable import Certificates

/// Let's Encrypt's test authority, with a name server that leads every name to this machine.
struct Pebble {
    static let programs = [
        "/usr/bin/pebble", "/usr/bin/pebble-challtestsrv", LocalResponder.python, LocalResponder.openssl,
    ]

    let folder: TemporaryFolder
    /// Where it connects to for its checks.
    let ports: (http: UInt16, tls: UInt16)
    private let directory: String
    private let authority: String
    private let processes: [Program]
    private let httpClient: HTTPClient

    init() async throws {
        folder = try TemporaryFolder()
        httpClient = try HTTPClient()
        let free = try FreePorts.take(5)
        let (own, names, control) = (free[0], free[1], free[2])
        ports = (free[3], free[4])
        let (certificate, key) = try TestIssuer.selfSigned(for: [.address(.v4(0x7F00_0001))])
        authority = try folder.write(certificate, to: "authority.pem")
        try folder.write(key, to: "authority.key")
        try folder.write(
            """
            {"pebble": {
                "listenAddress": "127.0.0.1:\(own)", "managementListenAddress": "",
                "certificate": "authority.pem", "privateKey": "authority.key",
                "httpPort": \(ports.http), "tlsPort": \(ports.tls)
            }}
            """, to: "settings.json")
        directory = "https://127.0.0.1:\(own)/dir"
        processes = [
            try Program(
                Self.programs[1],
                [
                    "-dns01", "127.0.0.1:\(names)", "-management", "127.0.0.1:\(control)", "-http01", "", "-https01",
                    "",
                    "-tlsalpn01", "", "-defaultIPv6", "",
                ], in: folder),
            // Without these variables, it makes random pauses, refuses some nonces, and leaves out some checks.
            try Program(
                Self.programs[0], ["-config", "settings.json", "-dnsserver", "127.0.0.1:\(names)"], in: folder,
                environment: ["PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"]),
        ]
        for port in [control, own] { try await httpClient.waitForServer(at: port) }
        try await Self.waitForNameServer(at: names)
    }

    /// Returns when a program of this machine receives datagrams at a port of the loopback address.
    private static func waitForNameServer(at port: UInt16) async throws {
        let socket = "0100007F:" + String(format: "%04X", Int(port))
        for _ in 0..<200 {
            if try String(contentsOfFile: "/proc/net/udp", encoding: .utf8).contains(socket) { return }
            try await Task.sleep(for: .milliseconds(50))
        }
        throw HTTPClientError.unreachable
    }

    /// A client with an account of its own. This authority trusts one in a hundred earlier checks of the same account,
    /// whatever its settings say, so a test of the checks needs a new account for each certificate.
    func client() -> ACMEClient {
        var client = ACMEClient(
            directory: directory, email: "operator@example.org", acmeAccountKey: ACMEAccountKey(), send: send)
        // This authority is faster than real ones.
        client.sleep = { try await Task.sleep(for: $0 / 5) }
        return client
    }

    @Sendable
    private func send(_ request: ACMERequest) async throws(CertificateError) -> ACMEResponse {
        var sent = HTTPClientRequest(request.method, request.url, body: request.body)
        sent.fields = [HeaderField(name: "User-Agent", value: "potluck-tests")]
        if let type = request.contentType { sent.fields.append(HeaderField(name: "Content-Type", value: type)) }
        sent.authority = authority
        sent.timeLimit = .seconds(10)
        do throws(HTTPClientError) {
            let answer = try await httpClient.send(sent)
            return ACMEResponse(
                status: answer.status, fields: answer.head.fields.map { ($0.name, $0.value) }, body: answer.body)
        } catch {
            throw .unreachable("\(error)")
        }
    }
}
