import Foundation
import Operations
import Primitives
import Testing

@testable import Website

@Suite("Feeds of other hosts")
struct ForeignFeedTests {
    @Test(arguments: [
        "Fri, 03 Nov 2023 08:26:00 GMT", "3 November 2023 9:26 +0100", "Friday, 03-Nov-23 01:26:00 PDT",
        "2023-11-03T13:56:00.5+05:30", "2023-11-03 08:26",
        "Nov 3, 2023 8:26 am", "Fri, 03 Nov 2023 09:26:00 GMT+1", "Fri, 03 Nov 2023 04:26:00 -0400 (EDT)",
        "Fri, 03 Nov 2023 18:26:00 +1000",
    ])
    func `a date is read as hosts write it`(text: String) {
        #expect(WallTime(written: text) == WallTime(milliseconds: 1_698_999_960_000))
    }

    @Test(arguments: ["", "soon", "2023-02-30", "1969-01-01", "9999-12-31", "2023-11-03 25:00", "03/11/2023"])
    func `other text is no date`(text: String) { #expect(WallTime(written: text) == nil) }

    @Test(arguments: [
        ("<html><p>A page", "not an RSS feed"), ("", "not an RSS feed"), ("<rss>\n<channel>&\n\n", "line 2"),
        (#"<!DOCTYPE rss [<!ENTITY a SYSTEM "absent">]><rss><channel>&a;</channel></rss>"#, "entities"),
    ])
    func `a refusal names its cause`(text: String, cause: String) {
        let error = #expect(throws: AdminError.self) { try ForeignFeed(Array(text.utf8), at: nil) }
        #expect(error?.sentence.contains(cause) == true)
    }

    @Test func `an address keeps its percent signs`() {
        #expect(
            URL(web: "https://a.example/b%20c d.mp3?e=%2F")?.absoluteString == "https://a.example/b%20c%20d.mp3?e=%2F")
        #expect(URL(web: "file:///absent") == nil)
    }
}
