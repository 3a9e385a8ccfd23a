import Synchronization
import Testing

@Suite("A withdrawal on the website") struct UnsentWithdrawalTests {
    @Test(arguments: [false, true]) func `says so if the members cannot be told`(isSpent: Bool) async throws {
        let site = try await Site()
        let olga = try await site.person("olga")
        let published = try await olga.publish("talk.txt", "hello")
        site.node.isSpent.withLock { $0 = isSpent }
        let next = try #require(try await olga.submit(published.page + "/withdraw").fields["Location"])
        #expect(try await olga.page(next).text.contains("they go on serving") == isSpent)
    }
}
