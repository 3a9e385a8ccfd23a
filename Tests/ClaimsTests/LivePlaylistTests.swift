import Claims
import Primitives
import Testing

@Suite("A live playlist") struct LivePlaylistTests {
    private func text(_ numbers: ClosedRange<Int>, lineEnd: String = "\n") -> String {
        (["#EXTM3U"] + numbers.flatMap { ["#EXTINF:2.0,", "s\($0).ts"] }).map { $0 + lineEnd }.joined()
    }

    @Test(arguments: ["\n", "\r\n"]) func `names each new segment once, and at most the last three`(lineEnd: String) {
        var playlist = LivePlaylist()
        let added = [0...4, 0...4, 1...5, 10...19].map { playlist.take(text($0, lineEnd: lineEnd)) }
        #expect(added == [[], [], ["s5.ts"], ["s17.ts", "s18.ts", "s19.ts"]])
    }

    @Test func `has segments, and no end`() {
        #expect(LivePlaylist.isLive(text(0...1)))
        #expect(!LivePlaylist.isLive(text(0...1) + "#EXT-X-ENDLIST\n"))
        #expect(!LivePlaylist.isLive("#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\n0/stream.m3u8\n"))
    }

    @Test func `has an audience while three addresses keep asking`() {
        var playlist = LivePlaylist()
        for address: UInt32 in [1, 2, 1, 2] { playlist.note(viewer: .v4(address), at: .zero) }
        #expect(!playlist.hasAudience(at: .zero))
        playlist.note(viewer: .v4(3), at: .zero + .seconds(10))
        #expect(playlist.hasAudience(at: .zero + .seconds(10)) && !playlist.hasAudience(at: .zero + .seconds(16)))
    }
}
