import Testing

@testable import Edge

@Suite struct EdgeCountsTests {
    @Test func `the names of reasons in node status --json stay as released`() {
        let released = [
            "connections", "connectionsOfPrefix", "displaced", "strangers", "malformed", "oversized", "signature",
            "method", "late", "slow", "requestsOfPrefix", "portion", "lookUps", "descriptors",
        ]
        #expect(EdgeCounts.Reason.allCases.map(\.rawValue) == released + ["crawler", "blocked", "memory"])
    }
}
