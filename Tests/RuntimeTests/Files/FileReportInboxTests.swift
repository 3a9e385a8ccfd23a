import Primitives
import Testing
import Transport

@testable import Runtime

@Suite struct FileReportInboxTests {
    private let midnight = WallTime(milliseconds: 1_777_593_600_000)

    private func node(_ number: Int) -> NodeID { NodeID(Bytes32(UInt64(number), 0, 0, 0)) }

    private func report(_ number: Int, _ reason: String = "It is illegal.") throws -> FileReport {
        try #require(FileReport(of: FileID(Bytes32(UInt64(number), 1, 1, 1)), reason: reason))
    }

    @Test func `of each member, the latest report about a file is kept, also after a restart`() throws {
        let reports = FileReportInbox("no JSON")
        #expect(reports.all(at: midnight).isEmpty)
        #expect(try reports.add(report(1), by: node(1), at: midnight))
        #expect(try reports.add(report(1, "Das ist “falsch”."), by: node(2), at: midnight + .seconds(1)))
        #expect(try reports.add(report(2), by: node(1), at: midnight + .seconds(2)))
        #expect(try reports.add(report(1, "It is harmful."), by: node(1), at: midnight + .seconds(3)))
        let now = midnight + .seconds(4)
        let kept = reports.all(at: now)
        #expect(kept.map(\.reason) == ["It is harmful.", "It is illegal.", "Das ist “falsch”."])
        #expect(kept.map(\.reporter) == [node(1), node(1), node(2)])
        #expect(kept.map(\.at) == [3, 2, 1].map { midnight + .seconds($0) })
        #expect(FileReportInbox(reports.text).all(at: now) == kept)
    }

    @Test func `a member can send only so many on a day, and keeps no other from reporting`() throws {
        let reports = FileReportInbox(nil)
        let limit = FileReportInbox.dailyLimit
        let taken = try (0...limit).map { try reports.add(report($0 % 3), by: node(1), at: midnight) }
        #expect(taken == Array(repeating: true, count: limit) + [false])
        #expect(try reports.add(report(1), by: node(2), at: midnight))
        #expect(try reports.add(report(1), by: node(1), at: midnight + .seconds(86_400)))
    }

    @Test func `reports are forgotten after a month, and the oldest when there are too many`() throws {
        let reports = FileReportInbox(nil)
        #expect(try reports.add(report(0), by: node(0), at: midnight))
        #expect(reports.all(at: midnight + FileReportInbox.lifetime + .seconds(-1)).count == 1)
        #expect(reports.all(at: midnight + FileReportInbox.lifetime).isEmpty)
        for number in 1...FileReportInbox.limit {
            #expect(try reports.add(report(number), by: node(number), at: midnight + .seconds(1)))
        }
        let kept = reports.all(at: midnight + .seconds(1))
        #expect(kept.count == FileReportInbox.limit && !kept.contains { $0.reporter == node(0) })
        // One member that sends as many as it can leaves room for others.
        #expect(FileReportInbox.dailyLimit * 31 < FileReportInbox.limit)
    }
}
