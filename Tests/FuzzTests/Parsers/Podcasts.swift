import Drawing
import Foundation
import Operations
import Primitives
import XMLTree

@testable import Library
@testable import Website

extension Subject {
    /// What an import gets from an old host, and what publishers upload.
    static let podcasts: [Subject] = [feed, notes, date, media]

    private static let feed = Subject(
        name: "feed", shortRun: 500,
        seeds: {
            [
                """
                <rss xmlns:podcast="https://podcastindex.org/namespace/1.0"><channel><title>Q&A</title><link>/</link><item>
                <link>/1</link><description><![CDATA[<p>a</p>]]></description><enclosure url="1.mp3" length="5000"/>
                <podcast:transcript url="1.vtt"/></item></channel></rss>
                """,
                """
                <feed xmlns="http://www.w3.org/2005/Atom"><entry><id>1</id><title type="html">&nbsp;</title>
                <link rel="enclosure" href="//a.example/[1]%20.mp3"/><link rel="payment" href="pay"/></entry></feed>
                """,
            ].map { Array($0.utf8) }
        },
        words: [
            "&", "&#", ";", "<![CDATA[", "]]>", "<!--", "-->", "<item>", "</item>", "%", "@", "9223372036854775807",
        ],
        check: { bytes in
            guard let feed = try? ForeignFeed(bytes, at: URL(string: "https://anna:sesame@a.example/feed")) else {
                return false
            }
            for episode in feed.episodes {
                let extras = episode.details.extras ?? ""
                try claim(episode.title.unicodeScalars.count <= PublishedText.titleLimit, "too long a title")
                try claim(extras.isEmpty || Element(extras: extras) != nil, "extras that would break the feed")
                try claim(!"\(episode)".contains("sesame"), "the old host's password")
                _ = (References.all(inNotes: episode.notes, extras: extras), episode.fileName(avoiding: []))
            }
            return true
        })

    private static let notes = Subject(
        name: "notes", shortRun: 1000,
        seeds: {
            [#"<p>a &amp; <a href="https://a.example">b</a><img src='c'></p>"#, "https://a.example\n<b"].map {
                Array($0.utf8)
            }
        },
        words: ["<script>", "<!--", "-->", "javascript:", " onclick=", "</p>", "\"", "&#"],
        check: { bytes in
            func check(_ element: Element) throws {
                try claim(!["script", "style", "iframe", "svg"].contains(element.name), "an element that can run")
                for (name, value) in element.attributes {
                    let isScript = ["href", "src"].contains(name) && value.lowercased().hasPrefix("javascript:")
                    try claim(!name.hasPrefix("on") && !isScript, "an attribute that can run")
                }
                try element.children.forEach(check)
            }
            try check(Element(html: Notes(String(decoding: bytes, as: UTF8.self)).html.text))
            return true
        })

    private static let date = Subject(
        name: "date", limit: 100, shortRun: 300,
        seeds: { ["Fri, 03 Nov 2023 08:26:00 +0100", "2023-11-03T08:26Z", "3. März 2023"].map { Array($0.utf8) } },
        words: ["99", "0", ":", "-", "pm", " de "],
        check: { bytes in
            guard let time = WallTime(written: String(decoding: bytes, as: UTF8.self)) else { return false }
            try claim(WallTime(written: Feed.date(time)) ?? time == time, "a date changes when it is written")
            return true
        })

    private static let media = Subject(
        name: "media", shortRun: 200,
        seeds: {
            let frame: [UInt8] = [0xFF, 0xFB, 0x14, 0xC0] + repeatElement(0, count: 92)
            func box(_ type: String, _ content: [UInt8]) -> [UInt8] {
                UInt32(8 + content.count).wireBytes + Array(type.utf8) + content
            }
            let header = [0, 0, 0, 1000, 5000].flatMap { UInt32($0).wireBytes }
            let wave = "RIFF\0\0\0\0WAVEfmt \u{10}\0\0\0\u{1}\0\u{1}\0@\0\0\0@\0\0\0\u{1}\0\u{8}\0data\u{4}\0\0\0abcd"
            return [
                Array(repeatElement(frame, count: 6).joined()), Array(wave.utf8),
                box("ftyp", []) + box("moov", box("mvhd", header)) + box("mdat", [0]),
            ]
        },
        words: ["ID3\u{3}", "Xing", "OggS\0", "OpusHead", "fLaC", "moof", "traf", "trun", "mvex", "APETAGEX", "TAG"],
        check: { bytes in
            let condition = try MediaCondition.of(length: Int64(bytes.count)) {
                Array(bytes.dropFirst(Int($0)).prefix($1))
            }
            _ = ImageFacts(bytes)
            try claim(condition.duration ?? .seconds(1) > .zero, "a duration that is not positive")
            return condition.duration != nil
        })
}
