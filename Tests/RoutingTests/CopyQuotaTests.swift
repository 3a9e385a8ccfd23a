import Primitives
import Testing

@testable import Routing

@Suite struct CopyQuotaTests {
    private let file = Table.file(holders: [], own: .complete)

    /// How many of these members get a whole copy, one after the other.
    private func copies(for members: [UInt64], from router: inout Router, after time: Duration = .zero) -> Int {
        members.count { router.grantCopy(of: file, size: file.length, to: Table.id($0), at: Table.now + time) != nil }
    }

    @Test func `a branch gets four copies of a file, and one more each week`() {
        var tree = InviteTree(founder: Table.own)
        for number in 11...19 as ClosedRange<UInt64> { tree.note(inviter: Table.id(10), of: Table.id(number)) }
        var router = Table.router([])
        router.apply(.invitations(tree))
        #expect(copies(for: Array(10...19), from: &router) == 4)
        #expect(copies(for: Array(1...9), from: &router) == 9)
        #expect(copies(for: Array(10...19), from: &router, after: .seconds(6 * 86_400)) == 0)
        #expect(copies(for: Array(10...19), from: &router, after: .seconds(8 * 86_400)) == 1)
    }

    @Test func `only the bytes that were sent count`() throws {
        var router = Table.router([])
        for _ in 0..<16 {
            let grant = router.grantCopy(of: file, size: file.length, to: Table.id(1), at: Table.now)
            router.settle(try #require(grant), sent: file.length / 8)
        }
        #expect(copies(for: [1, 1, 1, 1], from: &router) == 2)
    }

    @Test func `a full table keeps the branches that have used the most`() {
        var quotas = CopyQuotas()
        func take(_ size: ByteCount, for branch: UInt64) -> Bool {
            quotas.take(size, of: file.id, length: file.length, for: Table.id(branch), at: Table.now) != nil
        }
        for _ in 0..<4 { #expect(take(file.length, for: 0)) }
        for branch in 1...2 * CopyQuotas.limit { _ = take(.kibibytes(16), for: UInt64(branch)) }
        #expect(!take(file.length, for: 0))
        #expect(quotas.count <= CopyQuotas.limit)
    }
}
