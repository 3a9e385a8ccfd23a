import Catalogue
import Claims
import Primitives
import Testing

@Suite struct ClaimTests {
    private let now = WallTime(milliseconds: 100)
    private let soon = WallTime(milliseconds: 200)
    private let later = WallTime(milliseconds: 300)
    private let own = NodeID(Bytes32(1, 0, 0, 0))
    private let friend = NodeID(Bytes32(2, 0, 0, 0))
    private let other = NodeID(Bytes32(3, 0, 0, 0))

    private func claim(
        _ owner: String, _ name: String, _ terms: Terms = Terms(), _ change: (inout Claim) -> Void = { _ in }
    ) -> Claim {
        var claim = Claim(
            on: FileID(.zero), by: .account(owner), .publication, key: name, name: name, mediaType: "audio/mpeg",
            terms: terms, since: now)
        change(&claim)
        return claim
    }

    private func posting(_ claims: Claim...) -> WantedPosting? {
        WantedPosting(for: claims, by: own, usualCopies: 3, at: now)
    }

    @Test func `a posting lasts as long as its live claims`() {
        let (short, long) = (claim("anna", "a", Terms(expires: soon)), claim("bob", "b", Terms(expires: later)))
        let ended = claim("carl", "c") { $0.isWithdrawn = true }
        #expect(posting(short, long, ended)?.expires == later)
        #expect(posting(short, claim("bob", "b")).map(\.expires) == .some(nil))
        #expect(posting(ended, claim("anna", "a", Terms(expires: now))) == nil)
    }

    @Test func `a posting admits the holders of all released claims`() {
        let listed = claim("anna", "a", Terms(list: [own, friend]))
        let draft = claim("anna", "a", Terms(copies: 9)) { $0.isUnreleased = true }
        #expect(posting(listed, claim("bob", "b", Terms(list: [other])))?.audience == .named([own, friend, other]))
        #expect(posting(listed, draft)?.replicas == 1)
        #expect(posting(draft)?.audience == .named([]))
        let open = posting(listed, draft, claim("bob", "b"))
        #expect(open?.audience == .network && open?.replicas == 3 && open?.name == "b")
    }

    @Test func `a correction keeps all terms`() {
        let terms = Terms(copies: 1, list: [friend], expires: soon, budget: .gigabytes(1))
        #expect(Terms().continuing(terms) == terms)
    }

    @Test func `a link stays with its claim after that has ended`() {
        let (ended, second) = (claim("anna", "a.mp3") { $0.isWithdrawn = true }, claim("anna", "latest.mp3"))
        let others = claim("bob", "a.mp3") { $0.namesOwner = true }
        let all = [ended, second, others]
        #expect([ended].linksMustName(.account("bob")) && ![ended].linksMustName(.account("anna")))
        #expect(
            ["a.mp3", "a.mp3.torrent", "latest.mp3", ""].map { all.claim(linkedAs: $0, by: nil, at: now) } == [
                ended, ended, second, second,
            ])
        #expect(all.claim(linkedAs: "a.mp3", by: "bob", at: now) == others)
    }

    @Test func `another account's path does not bring a link back`() {
        let ended = claim("anna", "LICENSE", Terms(expires: now))
        let path = claim("bob", "LICENSE") { ($0.kind, $0.namesOwner) = (.path, true) }
        #expect([ended, path].claim(linkedAs: "LICENSE", by: nil, at: now) == ended)
    }

    @Test func `a budget stays apart after another owner has come and gone`() {
        let visitor = claim("bob", "b") { ($0.isWithdrawn, $0.since) = (true, soon) }
        #expect([claim("anna", "a"), visitor].soleOwner(at: later) == nil)
        #expect([claim("anna", "a") { $0.since = later }, visitor].soleOwner(at: later) == .account("anna"))
    }

    @Test func `a page that a draft shares shows the other claim`() {
        let link = claim("", "b") { ($0.owner, $0.kind) = (.nodeOperator, .link) }
        #expect([claim("anna", "a") { $0.isUnreleased = true }, link].claim(linkedAs: "", by: nil, at: now) == link)
    }
}
