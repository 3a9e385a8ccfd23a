import Drawing
import Edge
import Library

/// A page of the website, without the frame that all pages share.
struct Page {
    var title: String
    /// A sentence below the title.
    var lead: Markup?
    var content: Markup
    var language: any ReaderLanguage = English()
    var navigation: Markup?
    /// Confirms a change.
    var notice: Markup?
    /// Further elements for the head.
    var head: Markup?
    /// Whether search engines may list the page.
    var isListed = false
    var hasScript = false
    var hasPlayer = false
    /// The path of an image that stands beside the title.
    var cover: String?

    /// Posted files have the same origin as the pages. So the policy names the scripts by their hashes, and not by their
    /// origin. Images and media may be redirected to any node, and the player's script asks any node for samples.
    private var policy: String {
        """
        default-src 'none'; script-src '\(Asset.script.integrity)' '\(Asset.download.integrity)' \
        '\(Asset.player.integrity)'; worker-src 'self'; style-src 'self'; connect-src \(hasPlayer ? "http: https:" : "'self'"); \
        img-src http: https:; media-src http: https:\(hasPlayer ? " blob:" : ""); form-action 'self'; base-uri 'none'; frame-ancestors 'none'
        """
    }

    func response(_ status: HTTPStatus, at site: Website.Settings) -> WebResponse {
        WebResponse(
            status, contentType: "text/html; charset=utf-8", body: Array(markup(at: site).text.utf8),
            fields: [
                ("Content-Security-Policy", policy), ("Referrer-Policy", "same-origin"),
                ("Cache-Control", "private, no-cache"), ("Vary", "Accept, Accept-Language, Cookie"),
            ])
    }

    private func markup(at site: Website.Settings) -> Markup {
        """
        <!doctype html>
        <html lang="\(language.tag)"><meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <title>\(title == site.name ? title : "\(title) – \(site.name)")</title>
        <link rel="stylesheet" href="\(Asset.style.path)"><link rel="icon" href="\(Asset.icon.path)">
        \(if: !isListed, #"<meta name="robots" content="noindex">"#)\(if: hasScript, Asset.script.scriptElement)\
        \(if: hasPlayer, Asset.player.scriptElement)\(markup: head)
        <header><a class="brand" href="/"><b>Potluck</b> · <bdi>\(site.name)</bdi></a>\(markup: navigation)</header>
        <main>\(markup: notice.map { #"<p class="notice" role="status">\#(markup: $0)</p>"# })
        <div class="heading">\(markup: cover.map { #"<img src="\#($0)" alt="">"# })<div>
        <h1\(if: title.count > 60, #" class="long""#)><bdi>\(title)</bdi></h1>
        \(markup: lead.map { #"<p class="lead">\#(markup: $0)</p>"# })</div></div>
        \(markup: content)
        </main>
        \(markup: footer(site.details()))
        </html>

        """
    }

    private func footer(_ details: OperatorDetails) -> Markup? {
        let lines: [Markup] = [(ReaderWord.contact, details.contact), (.legalNotice, details.notice)].compactMap {
            word, text in
            text.map { "<p>\(language.word(word)): \(markup: Markup(trusted: $0.linkedHTML))</p>" }
        }
        return lines.isEmpty ? nil : "<footer>\(each: lines)</footer>"
    }
}

extension Page {
    init(explaining error: HTTPError, in language: any ReaderLanguage, appeal: Appeal? = nil) {
        let problem = ReaderProblem(error)
        let (headline, advice) = language.explanation(of: problem)
        let retry = error.pause.map { language.retry(after: $0) } ?? ""
        // The other kinds of errors have only one sentence each, which the headline says already.
        let hasDetails = [.tooManyRequests, .unavailable, .forbidden, .unusable, .failed].contains(problem)
        let details: Markup = """
            <p class="quiet">\(language.word(.details)): <span lang="en">\(error.sentence)</span></p>
            """
        let torrent: Markup? = error.seededTorrent.map {
            #"<p><a class="button" href="\#($0)">\#(language.word(.torrentOffer))</a></p><p>\#(language.word(.torrentPrivacy))</p>"#
        }
        let help = problem == .unavailable ? appeal?.call(for: nil, in: language, isOpen: true) : nil
        self.init(
            title: headline, lead: "\(advice) \(retry)",
            content:
                #"\#(markup: torrent)\#(if: hasDetails, details)\#(markup: help)<p><a href="/">\#(language.word(.frontPage))</a></p>"#,
            language: language)
    }

    /// Tells somebody who has signed in why a change was refused.
    init(failure sentence: String) {
        self.init(
            title: "That did not work",
            content: #"<p class="problem">\#(sentence)</p><p>Go back in your browser to change your entries.</p>"#)
    }
}
