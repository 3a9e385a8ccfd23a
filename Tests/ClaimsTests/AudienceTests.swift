import Catalogue
import Claims
import Primitives
import Testing

@Suite struct AudienceTests {
    private static let now = WallTime(milliseconds: 100)
    private static let soon = WallTime(milliseconds: 200)
    private static let later = WallTime(milliseconds: 300)
    private static let friend = NodeID(Bytes32(2, 0, 0, 0))
    private static let other = NodeID(Bytes32(3, 0, 0, 0))
    private static let content = FileID(.zero)
    private static let secret = FileID(of: content, withKey: Bytes32(1, 2, 3, 4))

    private static let all: [Audience] = [Audience.Release.released, .scheduled(soon), .scheduled(later), .draft]
        .flatMap { release in [false, true].map { Audience(release, isPrivate: $0) } }
        .flatMap { start in
            [nil, [friend], [other]].flatMap { (list: [NodeID]?) in
                [nil, soon, later].map {
                    Audience(start.release, isPrivate: start.isPrivate, terms: Terms(list: list, expires: $0))
                }
            }
        }

    @Test func `a sender who states nothing changes nothing`() {
        #expect(Self.all.filter { Audience().sentAgain(after: $0) != $0 } == [])
    }

    @Test func `other bytes under a name are hidden in the same way, and keep their own expiry`() {
        for earlier in Self.all {
            var expected = earlier
            expected.terms.expires = Self.now
            #expect(Audience(terms: Terms(expires: Self.now)).heldBack(like: earlier) == expected)
        }
    }

    @Test func `no sender releases a file or makes it public, and a second run changes nothing`() {
        for earlier in Self.all {
            for stated in Self.all {
                for replaces in [false, true] {
                    let result = stated.sentAgain(after: earlier, replacingTerms: replaces)
                    #expect(result.release >= earlier.release && (result.isPrivate || !earlier.isPrivate))
                    #expect(stated.sentAgain(after: result, replacingTerms: replaces) == result)
                    #expect(!replaces || result.terms == stated.terms)
                }
            }
        }
    }

    @Test func `an expiry moves only to a later one that is stated`() {
        let (soon, later) = (Self.soon, Self.later)
        let ends: [(before: WallTime?, stated: WallTime?, after: WallTime?)] = [
            (nil, soon, nil), (soon, nil, soon), (soon, later, later), (later, soon, later), (nil, nil, nil),
        ]
        for end in ends {
            let earlier = Audience(terms: Terms(copies: 5, list: [Self.friend], expires: end.before))
            #expect(
                Audience(terms: Terms(list: [Self.other], expires: end.stated)).sentAgain(after: earlier).terms
                    == Terms(copies: 5, list: [Self.other], expires: end.after))
        }
    }

    @Test func `the operator's link gives way to a narrower claim of its name, or to a lost one`() {
        let limited = [
            claim { $0.isUnreleased = true }, claim { $0.file = Self.secret }, claim { $0.terms.list = [Self.friend] },
            claim { $0.terms.expires = Self.soon },
        ]
        for earlier in limited {
            #expect(widened([earlier], by: "a.mp3") == earlier)
            #expect(widened([earlier], by: "b.mp3") == nil)
            #expect(widened([earlier], by: "b.mp3", lost: [earlier.file]) == earlier)
            #expect(widened([earlier, claim { $0.key = "public" }], by: "a.mp3") == nil)
        }
        #expect(widened([limited[3]], by: "a.mp3", Terms(expires: Self.later)) == nil)
        #expect(widened([limited[2]], by: "a.mp3", Terms(list: [Self.other])) == nil)
        let hidden = claim { ($0.file, $0.name, $0.postedName) = (Self.secret, "latest.mp3", "latest.mp3") }
        #expect(widened([claim { $0.isWithdrawn = true }, hidden], by: "a.mp3") == hidden)
        let own = claim { ($0.file, $0.owner, $0.kind) = (Self.secret, .nodeOperator, .link) }
        #expect(widened([own], by: "b.mp3") == own)
    }

    @Test func `a claim from a backup is no wider than a later posting`() {
        let old = claim { $0.terms = Terms(copies: 2, list: [Self.friend, Self.other], expires: Self.later) }
        #expect(
            old.terms(within: [Self.other], until: Self.soon)
                == Terms(copies: 2, list: [Self.other], expires: Self.soon))
        #expect(old.terms(within: nil, until: nil) == old.terms)
        #expect(claim { $0.isUnreleased = true }.terms(within: [], until: nil) == Terms())
    }

    private func claim(_ change: (inout Claim) -> Void) -> Claim {
        var claim = Claim(
            on: Self.content, by: .account("anna"), .publication, key: "1", name: "a.mp3", mediaType: "audio/mpeg",
            terms: Terms(), since: Self.now)
        change(&claim)
        return claim
    }

    private func widened(_ claims: [Claim], by name: String, _ terms: Terms = Terms(), lost: Set<FileID> = []) -> Claim?
    {
        let link = Claim(
            on: Self.content, by: .nodeOperator, .link, key: name, name: name, mediaType: "audio/mpeg", terms: terms,
            since: Self.now)
        return claims.claim(widenedBy: link, lost: lost, at: Self.now)
    }
}
