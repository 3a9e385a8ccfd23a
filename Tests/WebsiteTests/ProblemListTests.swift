import Operations
import Primitives
import Synchronization
import Testing

@testable import Library
@testable import Website

@Suite("The list of problems")
struct ProblemListTests {
    private static let stranger = NodeReference(id: NodeID(Bytes32(9, 9, 9, 9)), name: "<b>eve")

    @Test(arguments: [0, 1, 2])
    func `is the same on the website as in the status`(count: Int) async throws {
        let site = try await Site()
        let olga = try await site.person("olga")
        site.node.amendFacts.withLock {
            $0 = { facts in
                var liar = SupporterView(
                    Self.stranger, at: "http://192.0.2.9", SupportTerms(account: nil, isNamed: false))
                liar.state = .excluded
                if count > 0 { facts.support.supporters = [liar] }
                if count > 1 { facts.troubles = [Alert(kind: .clock, sentence: "It is late.", since: facts.wallClock)] }
            }
        }
        site.library.node.forgetSnapshot()
        let (problems, page) = (site.node.reading().status().problems(), try await olga.page("/-/node").text)

        let shown = page.matches(of: #/<p class="problem">(.*?)(?: <a .*?</a>)?</p>/#).map {
            String($0.1).replacing(#/</?code>/#, with: "`")
        }
        #expect(problems.count == count)
        #expect(shown == problems.map(\.sentence.escapedForHTML))
        #expect(page.contains("Everything is all right") == (count == 0))
        #expect(page.contains(#"<a href="/-/network">Open the page"#) == (count > 0))
        let front = try await olga.page("/").text
        #expect(front.firstMatch(of: #/(\d+) problems? needs? your attention/#).flatMap { Int($0.1) } ?? 0 == count)
    }
}
