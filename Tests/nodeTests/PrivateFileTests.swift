import ArgumentParser
import Catalogue
import Primitives
import Testing

@testable import Operations
@testable import node

@Suite("A private file, as commands show it,") struct PrivateFileTests {
    private let link: PrivateLink
    private let posted = WallTime(milliseconds: 1_777_636_800_000)

    init() {
        var generator = SeededGenerator(seed: 1)
        link = PrivateLink(content: FileID(Bytes32(0x0123_4567_89AB_CDEF, 2, 3, 4)), key: LinkKey(using: &generator))
    }

    private func file(isOwn: Bool) -> FileView {
        FileView(
            id: link.file, name: "a.pdf", mediaType: "application/pdf", length: .megabytes(12),
            link: isOwn ? "http://x/f/\(link)/a.pdf" : "", publisher: NodeID(.zero), publisherName: "cellar",
            isOwn: isOwn, copy: CopyView(state: .complete), replicas: 1, replicasWanted: 3, postedAt: posted,
            standing: .offered, otherNames: isOwn ? ["b.pdf"] : nil, isPrivate: true)
    }

    private func post(endedLinks: [String]? = nil, openLink: String? = nil) -> PostedView {
        PostedView(
            id: link.file, link: "", name: "a.pdf", length: .zero, sha256: "", replicasWanted: 3, isPrivate: true,
            endedLinks: endedLinks, openLink: openLink)
    }

    @Test func `has its whole link where it was posted, and none elsewhere`() {
        let own = ListCommand.table([file(isOwn: true)]).lines()
        #expect(own[1].hasSuffix("  http://x/f/\(link)/a.pdf"))
        #expect(own[2].hasSuffix("  http://x/f/\(link)/b.pdf"))
        #expect(ListCommand.table([file(isOwn: false)]).lines()[1].hasSuffix("  –"))
        let detail = FileDetailView(
            file: file(isOwn: false), pieceSize: .kibibytes(256), pieceCount: 46, holders: [], trackers: [])
        #expect(ShowCommand.sheet(detail).lines[1].hasSuffix("  private; only cellar knows it"))
    }

    @Test func `is named by the first letters of its ID, or of the ID in its link`() throws {
        for id in [link.file, link.content] {
            let letters = String(id.description.prefix(12))
            let found = try PostedFileArgument.file(named: letters, among: [file(isOwn: true)]) { _ in true }
            #expect(found.id == link.file)
        }
    }

    @Test func `comes with what became of earlier links to its content`() {
        let (open, old) = ("http://x/f/y/a.pdf", "http://x/f/z/a.pdf")
        func remark(_ view: PostedView) -> String? { PostCommand.remark(onOtherLinksOf: view, option: " --data /srv") }
        #expect(remark(post()) == nil)
        #expect(remark(post(endedLinks: [old])) == "The earlier link \(old) has ended.")
        #expect(remark(post(endedLinks: [open, old])) == "The earlier links \(open) and \(old) have ended.")
        #expect(
            remark(post(openLink: open))
                == "Everybody can still open the same content at \(open); `node unpost --data /srv \(open)` ends that.")

        var other = file(isOwn: true)
        (other.id, other.link, other.isPrivate) = (link.content, open, nil)
        #expect(PostCommand.remark(onNamesakesOf: post(), among: [other]) != nil)
        #expect(PostCommand.remark(onNamesakesOf: post(openLink: open), among: [other]) == nil, "it is said already")
    }

    @Test func `is redirected to without a link if this node does not know it`() {
        let decision = DecisionView(
            file: link.file, name: "a.pdf", from: "192.0.2.7", choice: .redirect,
            redirect: NodeReference(id: NodeID(.zero), name: "attic"), candidates: [], exclusions: [])
        #expect(WhyCommand.lines(decision) == ["A reader from 192.0.2.7 (at an unknown place) is sent to attic."])
    }

    @Test func `can be opened by whom the help says, in a table that fits a terminal`() {
        let help = NodeCommand.helpMessage(for: PostCommand.self, columns: 80)
        for (options, readers) in [
            ("neither               ", "everybody with the link, and every member"),
            ("--to friends          ", "everybody with the link, and members on the list"),
            ("--private             ", "those you give the link, and every member"),
            ("--private --to friends", "those you give the link, and members on the list"),
        ] {
            #expect(help.contains("  \(options)  \(readers)\n"))
        }
    }
}
