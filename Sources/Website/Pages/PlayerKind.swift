import Drawing
import Library
import Operations
import Primitives

/// The HTML element that plays a file. It loads nothing until it is started.
enum PlayerKind: String {
    case audio, video

    init?(_ mediaType: String) {
        self.init(rawValue: mediaType == "application/ogg" ? "audio" : String(mediaType.prefix { $0 != "/" }))
    }

    /// The element for pages that have `player.js`.
    func markup(playing link: String, poster: String?, tracks: Markup? = nil) -> Markup {
        #"<\#(rawValue) \#(markup: attributes(poster: poster)) src="\#(link)">\#(markup: self == .video ? tracks : nil)</\#(rawValue)>"#
    }

    /// Plain HTML for other sites. If the first holder cannot be reached, the link's own node is asked for the bytes.
    /// Without `crossorigin`, browsers refuse to continue a file at another node than the first.
    func snippet(playing link: String, poster: String?) -> Markup {
        """
        <\(rawValue) \(markup: attributes(poster: poster)) crossorigin style="\(style(width: Self.usualWidth))">\
        \(markup: Self.sources(link))</\(rawValue)>
        """
    }

    /// The same for this node's pages, which allow no styles in elements.
    func markup(inList link: String, titled title: String) -> Markup {
        #"<\#(rawValue) \#(markup: attributes(poster: nil)) crossorigin aria-label="\#(title)">\#(markup: Self.sources(link))</\#(rawValue)>"#
    }

    private static func sources(_ link: String) -> Markup {
        let direct = link + (link.contains("?") ? "&direct" : "?direct")
        return #"<source src="\#(link)"><source src="\#(direct)">"#
    }

    /// The embedded player for other sites.
    /// - Parameters:
    ///   - path: lets the player follow the file's corrections.
    ///   - width: its largest width in pixels.
    func frame(playing link: FileLink, at path: [String]? = nil, title: String, width: Int) -> Markup {
        let sizing = style(width: width) + (self == .video ? ";height:auto" : "")
        let url = path.map { link.node + "/" + TreePath.encoded($0.joined(separator: "/")) } ?? link.page
        return """
            <iframe src="\(link.node)/-/player?url=\(PercentEncoding.encode(url))" title="\(title)" \
            width="\(width)" height="\(height(forWidth: width))" style="\(sizing);border:0" loading="lazy" \
            allowfullscreen></iframe>
            """
    }

    func height(forWidth width: Int) -> Int { self == .video ? width * 9 / 16 : 54 }

    private func attributes(poster: String?) -> Markup {
        let image: Markup? = self == .video ? poster.map { #" poster="\#($0)""# } : nil
        return #"controls preload="none"\#(markup: image)"#
    }

    private func style(width: Int) -> String {
        "width:100%;max-width:\(width)px" + (self == .video ? ";aspect-ratio:16/9;background:#000" : "")
    }

    static let usualWidth = 720

    /// `"1:02:05 h"` or `"2:05 min"`
    static func clock(_ seconds: Int) -> String {
        func two(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
        return (seconds < 3600 ? "\(seconds / 60)" : "\(seconds / 3600):\(two(seconds / 60 % 60))") + ":"
            + two(seconds % 60) + (seconds < 3600 ? "\u{A0}min" : "\u{A0}h")
    }
}
