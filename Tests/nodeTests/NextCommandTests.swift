import Primitives
import Testing

@testable import Operations
@testable import node

/// Commands that are called with --data suggest other commands with the same option.
@Suite struct NextCommandTests {
    private let option = " --data /srv"

    @Test func `advice on files names the node`() throws {
        func complaint(_ text: String) -> String? {
            #expect(throws: CommandError.self) {
                try PostedFileArgument.file(named: text, among: [], option: option) { _ in true }
            }?.description
        }
        #expect(complaint("a.mp4")?.hasSuffix("`node list --data /srv` shows the files.") == true)
        #expect(complaint("http://a.example/b")?.contains("`node list --data /srv` print") == true)
    }

    @Test func `so does advice on members that take no copy`() {
        let member = MemberWithoutCopyView(
            node: NodeReference(id: NodeID(.zero), name: "m0"), state: .waiting, obstacle: .sourceUnreached)
        #expect(
            MissingCopiesForecast.reasons([member], option: option).contains(
                "(`node status --data /srv` says what to do)"))
    }

    @Test func `what the node itself says gets the option as well`() {
        #expect(
            DataOption.adding(option, to: "Denied; `node deny --undo a` or `node list`.")
                == "Denied; `node deny --data /srv --undo a` or `node list --data /srv`.")
        #expect(
            DataOption.adding(option, to: "Unknown; `node invite --list` shows all.")
                == "Unknown; `node invite --data /srv --list` shows all.")
        let other = "This network needs an invite; ask one of its members to run `node invite`."
        #expect(DataOption.adding(option, to: other) == other)
        #expect(DataOption.adding("", to: "See `node list`.") == "See `node list`.")
    }
}
