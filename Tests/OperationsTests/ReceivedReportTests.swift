import Catalogue
import Overlay
import Primitives
import Testing

@testable import Operations

@Suite struct ReceivedReportTests {
    private func report(by reporter: NodeID, _ seconds: Int) -> ReceivedReportView {
        ReceivedReportView(
            reporter: NodeReference(id: reporter, name: nil), at: Sample.noon + .seconds(seconds),
            reason: "It is wrong.")
    }

    private func snapshot(_ overlay: OverlayNode, _ reports: [FileID: [ReceivedReportView]]) -> NodeSnapshot {
        var facts = Sample.facts
        facts.reports = reports
        return NodeSnapshot(facts: facts, overlay: overlay, usage: Sample.usage)
    }

    @Test func `reported files here are listed, and each shows its reports`() throws {
        let (own, film) = try (Sample.manifest().value.file, Sample.manifest(7, publisher: Sample.other))
        let reports = [report(by: Sample.other, -1), report(by: Sample.founder, -5)]
        let snapshot = snapshot(
            try Sample.overlay(knowing: film), [own: reports, film.value.file: reports, FileID(.zero): reports])
        // The second file is only on other nodes, and the third is not known.
        #expect(snapshot.status().reportedFiles == [ReportedFileView(id: own, name: "夏祭り.mp4")])
        #expect(snapshot.file(own)?.reports == reports)
        #expect(snapshot.file(film.value.file)?.reports == reports)
        let quiet = self.snapshot(try Sample.overlay(), [:])
        #expect(quiet.status().reportedFiles == nil && quiet.file(own)?.reports == nil)
    }

    @Test func `a file that was denied since then does not need attention any more`() throws {
        let file = try Sample.manifest().value.file
        let overlay = try Sample.overlay(denials: [.file(file): .legal])
        #expect(snapshot(overlay, [file: [report(by: Sample.other, -1)]]).status().reportedFiles == nil)
    }
}
