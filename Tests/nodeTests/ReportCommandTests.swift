import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct ReportCommandTests {
    private let file = FileID(Bytes32(1, 2, 3, 4))
    private var letters: String { String(file.description.prefix(12)) }

    private func sent(_ outcomes: KeyValuePairs<String, ReportRecipientView.Outcome>) -> SentReportView {
        SentReportView(
            id: file, name: "a.mp4",
            recipients: outcomes.map { name, outcome in
                ReportRecipientView(node: NodeReference(id: NodeID(.zero), name: name), outcome: outcome)
            })
    }

    @Test func `a report says who was told, and who was not`() {
        let advice = "To keep the file off this node, use `node deny --data /srv \(letters)`."
        #expect(
            ReportCommand.lines(sent(["attic": .told]), option: " --data /srv") == [
                "“a.mp4” was reported to attic. Each node decides for itself.", advice,
            ])
        let mixed = sent([
            "attic": .told, "barn": .unreached, "cellar": .told, "shed": .unreached, "loft": .refused,
        ])
        #expect(
            ReportCommand.lines(mixed, option: " --data /srv") == [
                "“a.mp4” was reported to attic and cellar. Each node decides for itself.",
                "barn and shed could not be reached, and loft will not "
                    + "take another report from this node today; you can report the file again later.",
                advice,
            ])
    }

    @Test func `received reports come with what the operator can do`() {
        let time = WallTime(milliseconds: 1_777_636_800_000)
        func lines(isOwn: Bool, _ reports: [ReceivedReportView]?) -> [String] {
            let view = FileView(
                id: file, name: "a.mp4", mediaType: "video/mp4", length: .megabytes(1), link: "",
                publisher: NodeID(.zero), isOwn: isOwn, copy: CopyView(state: .complete), replicas: 0,
                replicasWanted: 0, postedAt: time, standing: .offered)
            return ReportCommand.received(
                FileDetailView(
                    file: view, pieceSize: .mebibytes(1), pieceCount: 1, holders: [], trackers: [], reports: reports))
        }
        let report = ReceivedReportView(
            reporter: NodeReference(id: NodeID(.zero), name: "cellar"), at: time, reason: "It is illegal.")
        #expect(lines(isOwn: false, nil) == [])
        #expect(
            lines(isOwn: false, [report]) == [
                "", "Reported by 1 member:", "cellar, \(HumanReadable.time(time)): It is illegal.",
                "You decide what this node serves: `node deny \(letters)` refuses the file, and `node deny --legal "
                    + "\(letters)` also tells readers that this is for legal reasons.",
            ])
        #expect(
            lines(isOwn: true, [report, report]).last
                == "You decide what this node serves: `node unpost \(letters)` withdraws the file from all nodes, and "
                + "`node deny --legal \(letters)` only stops serving it here.")
    }
}
