import Foundation
import Primitives
import Testing

@testable import Website

struct ListenerKeysTests {
    private static let (letters, digits) = ("abcdefghijklmnopqrstuvwxyz", "0123456789")
    private static let (hexadecimal, base64) = (digits + "abcdef", letters + letters.uppercased() + digits + "-_")

    private func isPublic(_ address: String) -> Bool {
        var keys = ListenerKeys()
        keys.add(from: URL(string: "https://" + address))
        return keys.isEmpty
    }

    /// The pattern has a `#` for each sign of a key.
    private func addresses(_ count: Int, like pattern: String, of signs: String) -> [String] {
        var generator = SeededGenerator(seed: 1)
        let signs = Array(signs)
        return (0..<count).map { _ in
            String(pattern.compactMap { $0 == "#" ? signs.randomElement(using: &generator) : $0 })
        }
    }

    @Test func `usual paths and the IDs of public hosts are no keys`() {
        let open = [
            "a.example/feed/podcast/?feed=rss2&cat=12", "a.example/TheDailyBeeShow/season2024.xml",
            "a.example/h%C3%B6rspiel-der-woche/mp3", "a.example/wp-content/rss2-mp3-m4a/podcast-mp3-128k.xml",
            "feeds.simplecast.com/54nAGcIl", "anchor.fm/s/1a2b3c4d/podcast/rss",
        ]
        #expect(open.filter { !isPublic($0) } == [])
    }

    @Test func `long words and slugs of several languages are no keys`() {
        let names = """
            nachtschwaermer NACHTSCHWAERMER geschichtsschreibung herbstschnupfen donaudampfschifffahrtsgesellschaft
            ndr-info-ard-zdf catchphrase strengthspodcast stuffyoushouldknow thisamericanlifewithiraglass HowIBuiltThis
            slechtstschrijvend kindercarnavalsoptocht sjukvardsupplysningen wszczebrzeszynie bezwzgledny ctvrtstoleti
            lentokonesuihkuturbiini anticonstitutionnellement precipitevolissimevolmente nadie-sabe-nada
            vzglyad-iz-moskvy zhongguoxinwen nihongonokaiwa
            """.split(whereSeparator: \.isWhitespace)
        #expect(names.flatMap { ["a.example/\($0)/feed.xml", "a.example/?show=\($0)"] }.filter { !isPublic($0) } == [])
    }

    @Test(
        arguments: [digits, hexadecimal, letters, letters.uppercased(), letters + "234567", base64],
        ["a.example/feeds/*.rss", "a.example/?*", "anchor.fm/rss?u=*", "a.example/nachtschwaermer-*/feed"])
    func `a random text of usual length is a key`(signs: String, pattern: String) {
        let pattern = pattern.replacing("*", with: String(repeating: "#", count: 24))
        #expect(addresses(100, like: pattern, of: signs).filter(isPublic) == [])
    }

    @Test(arguments: [
        ("########-####-####-####-############", hexadecimal, 0), ("##############", hexadecimal, 0),
        ("################", letters + digits, 1), ("################", base64, 1), ("################", letters, 4),
        ("############", letters + digits, 2), ("####-####-####-####", letters + digits, 6),
    ])
    func `few short keys pass for words`(pattern: String, signs: String, percent: Int) {
        #expect(addresses(1000, like: "a.example/\(pattern)", of: signs).count(where: isPublic) <= percent * 10)
    }
}
