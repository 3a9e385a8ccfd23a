import Primitives
import Testing

@testable import Runtime

@Suite struct SupportScopeTests {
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
