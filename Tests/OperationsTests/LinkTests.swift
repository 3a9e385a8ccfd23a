import Catalogue
import Foundation
import Operations
import Primitives
import Testing

@Suite struct LinkTests {
    private let file = FileID(Bytes32(1, 2, 3, 4))

    @Test(arguments: [
        "holiday.mp4", "Urlaub 2026 (1).mp4", "夏祭り.mp4", "отчёт 50%.pdf", "a&b?c#d.txt", "🍲.webm", "é", "+ +",
    ])
    func `a link reads back as what it was made of, whatever the name`(name: String) throws {
        let link = FileLink(node: "http://192.0.2.1:8080", file: file, name: name)
        #expect(FileLink(link.description) == link)
        #expect(link.description.utf8.allSatisfy { (33..<127).contains($0) })
    }

    @Test func `a link is written as browsers take it`() {
        let link = FileLink(node: "http://[2001:db8::1]:8080", file: file, name: "a b.mp4")
        #expect(link.description == "http://[2001:db8::1]:8080/f/\(file)/a%20b.mp4")
    }

    @Test func `queries, fragments, names and their slash may be missing or there`() {
        let bare = FileLink(node: "https://cdn.example", file: file, name: "")
        #expect(FileLink("https://cdn.example/f/\(file)") == bare)
        #expect(FileLink("https://cdn.example/f/\(file)/") == bare)
        #expect(FileLink("https://cdn.example/f/\(file)/x.mp4?via=abc#t=3")?.name == "x.mp4")
        #expect(FileLink("HTTPS://cdn.example/f/\(file)/夏.mp4")?.name == "夏.mp4")
    }

    @Test(arguments: [
        "", "holiday.mp4", "http://", "http:///f/x", "ftp://host/f/%/x", "http://host/f/", "http://host/g/%/x",
        "http://host/f/abc/x", "http://host", "http://host/f/%/%zz", "http://host/f/%/%ff",
    ])
    func `what is no link is nothing`(text: String) {
        #expect(FileLink(text.replacing("/%/", with: "/\(file)/")) == nil)
    }

    @Test func `a file is named by a link or by its identifier alone`() {
        #expect(FileLink.file(in: "\(file)") == file)
        #expect(FileLink.file(in: "http://host:1/f/\(file)/name") == file)
        #expect(FileLink.file(in: "\(file)a") == nil)
        #expect(FileLink.file(in: "name") == nil)
    }

    @Test(arguments: [
        "192.0.2.1:8080/f/%/a.mp4", " http://192.0.2.1:8080/f/%/a.mp4 \n", "192.0.2.1:8080/f/%/a.mp4?via=x",
    ])
    func `a link is read as browsers show it and mail programs break it`(text: String) {
        let text = text.replacing("/%/", with: "/\(file)/")
        #expect(FileLink(typed: text) == FileLink(node: "http://192.0.2.1:8080", file: file, name: "a.mp4"))
        #expect(FileLink.file(in: text) == file)
        #expect(FileLink(typed: "ftp://192.0.2.1/f/\(file)/a.mp4") == nil)
    }

    @Test func `a link to a private file has a key, and leads to the ID by which the nodes know the file`() throws {
        let privateLink = try Sample.privateLink()
        let link = FileLink(
            node: "https://cdn.example", file: privateLink.content, name: "a b.pdf", key: privateLink.key)
        #expect(link.description == "https://cdn.example/f/\(privateLink)/a%20b.pdf")
        #expect(FileLink(link.description + "?via=x") == link)
        #expect(link.target == privateLink.file)
        #expect(FileLink.file(in: "cdn.example/f/\(privateLink)") == privateLink.file)
        #expect(FileLink("https://cdn.example/f/\(privateLink.content)-/a") == nil)
        #expect(FileLink(node: "", file: file, name: "").target == file)
    }

    @Test func `mirrors that are not of this file are left away`() {
        let good = "http://192.0.2.1:8080/f/\(file)/a"
        let json =
            #"[{"url":"\#(good)","complete":true},{"url":"http://evil/f/x"},{"url":"http://h/f/\#(FileID(.zero))/a"}]"#
        #expect(FileLink.mirrors(in: Data(json.utf8), of: file).map(\.url) == [good])
        #expect(FileLink.mirrors(in: Data("<html>".utf8), of: file).isEmpty)
    }
}

@Suite struct FileNameTests {
    @Test(arguments: ["a", "夏祭り.mp4", "a b", ".hidden", "…", String(repeating: "x", count: 255)])
    func `names in any script pass`(name: String) throws {
        try FileNameCheck.check(name)
    }

    @Test(arguments: [
        ("", "at least one character"), (".", "directory"), ("..", "directory"), ("a/b", "no slashes"),
        ("a\nb", "control"), ("a\u{0}", "control"), ("\u{202E}gpj.exe", "direction"),
        ("a\u{200F}b", "direction"), ("a\u{2066}b", "direction"),
        (String(repeating: "x", count: 256), "256 bytes"), (String(repeating: "夏", count: 86), "258 bytes"),
    ])
    func `names that are none are refused with the reason`(name: String, reason: String) {
        let error = #expect(throws: AdminError.self) { try FileNameCheck.check(name) }
        #expect(error?.kind == .unusable)
        #expect(error?.sentence.contains(reason) == true)
    }

    @Test func `what is printed holds nothing that moves a cursor or turns the text`() {
        #expect(FileNameCheck.printable("a\u{1B}[2Jb\u{202E}c") == "a\u{FFFD}[2Jb\u{FFFD}c")
        #expect(FileNameCheck.printable("夏祭り 🍲") == "夏祭り 🍲")
    }
}

@Suite struct MediaTypeTests {
    @Test(arguments: [
        ("holiday.mp4", "video/mp4"), ("HOLIDAY.MP4", "video/mp4"), ("archive.tar.gz", "application/gzip"),
        ("夏.pdf", "application/pdf"), ("notes.txt", "text/plain; charset=utf-8"),
        ("README", "application/octet-stream"), (".mp4", "application/octet-stream"),
        ("a.", "application/octet-stream"), ("x.unheard", "application/octet-stream"),
        ("Das Buch.m4b", "audio/mp4"), ("a.ts", "video/mp2t"), ("a.heic", "image/heic"),
        ("a.azw3", "application/vnd.amazon.mobi8-ebook"),
        ("a.de.srt", "application/x-subrip"), ("a.cbz", "application/vnd.comicbook+zip"),
        ("a.flatpak", "application/vnd.flatpak"),
        ("a.stl", "model/stl"), ("a.qcow2", "application/x-qemu-disk"), ("a.m3u8", "application/vnd.apple.mpegurl"),
        ("a.rss", "application/rss+xml"), ("a.ttc", "font/collection"), ("a.cr2", "image/x-canon-cr2"),
    ])
    func `the ending of a name tells the type`(name: String, type: String) {
        #expect(MediaType.of(name: name) == type)
        #expect(MediaType.isWellFormed(type))
    }

    @Test func `endings that only this machine's own table has are found there`() throws {
        let system = try String(contentsOfFile: "/etc/mime.types", encoding: .utf8)
        try #require(system.contains("\nchemical/x-pdb"))
        #expect(MediaType.of(name: "water.mol") == "chemical/x-mdl-molfile")
    }

    @Test(arguments: ["", "video", "video/", "/mp4", "a/b/c", "vi deo/mp4", "video/mp4\r\nX: y", "видео/mp4"])
    func `what is no type is refused`(text: String) {
        #expect(!MediaType.isWellFormed(text))
    }

    @Test func `a type longer than a posting holds is refused`() {
        #expect(MediaType.isWellFormed("video/" + String(repeating: "x", count: 121)))
        #expect(!MediaType.isWellFormed("video/" + String(repeating: "x", count: 122)))
    }
}
