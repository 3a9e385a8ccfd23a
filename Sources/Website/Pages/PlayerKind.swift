import Drawing

/// The HTML element that plays a file. It loads nothing until it is started.
enum PlayerKind: String {
    case audio, video

    init?(_ mediaType: String) {
        self.init(rawValue: mediaType == "application/ogg" ? "audio" : String(mediaType.prefix { $0 != "/" }))
    }

    /// - Parameter width: for other sites, which have no rules for the player: its largest width in pixels.
    func markup(playing link: String, poster: String?, width: Int? = nil) -> Markup {
        let image: Markup? = self == .video ? poster.map { #" poster="\#($0)""# } : nil
        let style: Markup? = width.map {
            #" style="width:100%;max-width:\#($0)px\#(if: self == .video, ";aspect-ratio:16/9;background:#000")""#
        }
        return
            #"<\#(rawValue) controls preload="none" src="\#(link)"\#(markup: image)\#(markup: style)></\#(rawValue)>"#
    }

    static let usualWidth = 720

    /// `"1:02:05 h"` or `"2:05 min"`
    static func clock(_ seconds: Int) -> String {
        func two(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
        return (seconds < 3600 ? "\(seconds / 60)" : "\(seconds / 3600):\(two(seconds / 60 % 60))") + ":"
            + two(seconds % 60) + (seconds < 3600 ? "\u{A0}min" : "\u{A0}h")
    }
}
