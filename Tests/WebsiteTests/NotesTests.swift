import Drawing
import Testing

@testable import Website

@Suite("Notes")
struct NotesTests {
    @Test(arguments: [
        ("1 < 2 &amp; <anna@example>\nList<T>", "1 &lt; 2 &amp;amp; &lt;anna@example&gt;<br>List&lt;T&gt;"),
        (
            #"<P onclick=x>With <a href="https://a.example/?b&amp;c" target=_top>her</a>"#,
            #"<p>With <a href="https://a.example/?b&amp;c">her</a></p>"#
        ),
        ("<p>List<T> &eacute; <3 R&D 🐝</p>", "<p>List&lt;T&gt; é &lt;3 R&amp;D 🐝</p>"),
        ("<b>a</b> <i>b</i>\nc", "<b>a</b> <i>b</i><br>c"),
        ("<p>a</p><!-- <p>b</p> -->c", "<p>a</p>c"),
        ("<p>a</p></body></html>b", "<p>a</p>b"),
        ("<p>a&NewLine;&check;</p>", "<p>a&NewLine;&check;</p>"),
        ("<p dir=rtl>שלום\u{200F}</p>", "<p dir=\"rtl\">שלום\u{200F}</p>"),
        ("见：https://a.example/B_(c)。", #"见：<a href="https://a.example/B_(c)">https://a.example/B_(c)</a>。"#),
    ])
    func `keep their text and their safe markup`(text: String, html: String) {
        #expect(Notes(text).html.text == html)
        #expect(Notes(text).omitted.isEmpty)
    }

    @Test(arguments: [
        "<script>x()</script>a", "<a href=' Java&#9;Script:x()'>a</a>", "<svg><a href=x>b</a></svg>a",
        "<a href='data:text/html,x'>a</a>",
    ])
    func `say that they leave out what could run`(text: String) {
        #expect(Notes(text).html.text == "a")
        #expect(Notes(text).omitted.count == 1)
    }

    @Test func `lose no text in deep nesting`() {
        #expect(Notes(String(repeating: "<b>", count: 15_000) + "end</b>").excerpt == "end")
    }
}
