import Primitives
import Testing

@testable import Runtime

@Suite struct SupportPlanTests {
    /// Each file has 10 MB, and those with higher numbers are newer.
    private func file(_ number: Int, downloads: Int64 = 0, isHeld: Bool = false, supporters: Int = 0)
        -> SupportPlan.File
    {
        SupportPlan.File(
            id: FileID(Bytes32(UInt64(number), 0, 0, 0)), length: .megabytes(10), read: .megabytes(10 * downloads),
            postedAt: WallTime(milliseconds: Int64(number)), isHeld: isHeld, supporters: supporters)
    }

    /// The numbers of the files to take, and of those to drop. Sizes are in megabytes.
    private func plan(
        _ files: [SupportPlan.File], room: Int64 = 1000, lendable: Int64 = 1000, forCopies: Int64 = 1000,
        forUnread: Int64 = 1000
    ) -> [[UInt64]] {
        let means = SupportPlan.Means(
            room: .megabytes(room), lendable: .megabytes(lendable), forCopies: .megabytes(forCopies),
            forUnread: .megabytes(forUnread), forUrgent: .megabytes(15))
        let plan = SupportPlan(for: files, with: means)
        return [plan.take, plan.drop].map { $0.map(\.bytes.words.0) }
    }

    @Test func `the most read come first, then the latest as far as the budget goes`() {
        let files = [file(1, downloads: 3), file(2, downloads: 9), file(3), file(4), file(5, isHeld: true)]
        #expect(plan(files) == [[2, 1, 4, 3], []])
        #expect(plan(files, forUnread: 30) == [[2, 1, 4], []])
        #expect(plan(files, forUnread: -5) == [[2, 1], []])
        #expect(plan(files, forCopies: 19) == [[2], []])
        #expect(plan((1...50).map { file($0) })[0].count == 32)
    }

    @Test func `a copy has to serve two readers`() {
        let files = [file(1, downloads: 1), file(2, downloads: 3, supporters: 1), file(3, downloads: 4, supporters: 1)]
        #expect(plan(files, forUnread: 0) == [[3], []])
        #expect(plan(files, lendable: 19) == [[], []])
    }

    @Test func `a large new file gets its first copy before its readers, within a budget of its own`() {
        var files = [file(1), file(2), file(3, supporters: 1), file(4)]
        for index in 0..<3 { files[index].isUrgent = true }
        #expect(plan(files, forUnread: 0) == [[2], []])
    }

    @Test func `a full disk gives up a file only for one that is read much more`() {
        let held = [file(1, downloads: 4, isHeld: true), file(2, downloads: 2, isHeld: true)]
        #expect(plan(held + [file(3, downloads: 4), file(4)], room: 0) == [[], []])
        #expect(plan(held + [file(3, downloads: 5), file(4, downloads: 6)], room: 0) == [[4], [2]])
    }

    @Test(arguments: [
        ("https://anna.example", ""), ("anna.example/Show/feed.xml?a=/b", "show"),
        ("<https://anna.example/-/sign-in>", ""),
        ("http://a:1/f/\(FileID(.zero))/talk.mp3", "\(FileID(.zero))"),
        ("http://a:1/f/\(FileID(.zero))-secretkey/talk.mp3", ""),
    ])
    func `a supporter tells the account or the public file of its link, and no key`(link: String, scope: String) {
        #expect(ApplicationSender.scope(of: link) == scope)
    }
}
