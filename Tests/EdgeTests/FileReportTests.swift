import Primitives
import Synchronization
import Testing
import Transport

@testable import Edge

@Suite("Reports of files")
struct FileReportTests {
    private let path = PeerRequestKind.fileReport.path

    @Test
    func `are taken from members alone, and only so many`() async throws {
        let world = try await EdgeWorld(length: 10)
        let report = try #require(FileReport(of: world.file, reason: "Das ist verboten."))
        func send(_ body: [UInt8], by signer: Identity? = nil) async throws -> RawClient.Response {
            try await world.client().exchange(world.signed("POST", path, body: body, by: signer), body)
        }
        #expect(try await send(report.wireBytes, by: .generate()).status == 403)
        let unsigned = "POST \(path) HTTP/1.1\r\nHost: a\r\nContent-Length: \(report.wireCount)\r\n\r\n"
        #expect(try await world.client().exchange(unsigned, report.wireBytes).status == 401)
        #expect(try await send(report.wireBytes + [0]).status == 400)
        #expect(world.backend.reports.withLock { $0.isEmpty })

        let taken = try await send(report.wireBytes)
        #expect(taken.status == 200 && taken.body == [])
        #expect(world.backend.reports.withLock { $0.map(\.report) } == [report])
        #expect(world.backend.reports.withLock { $0.map(\.from) } == [world.member.nodeID])

        world.backend.takesReports.withLock { $0 = false }
        let refused = try await send(report.wireBytes)
        #expect(refused.status == 429 && refused.text == "This node takes no more reports from your node today.\n")
        await world.stop()
    }
}
