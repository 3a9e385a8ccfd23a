import Drawing
import Primitives

extension Website {
    /// The owner's call for supporters, on the pages for readers.
    public struct Appeal: Sendable {
        private let url: String
        private let supporters: [(name: String, account: String?)]

        /// - Parameters:
        ///   - url: this node's own, since a name that several nodes share may lead to another one.
        ///   - supporters: those who have agreed to be named, each with the account that it supports.
        public init(url: String, thanking supporters: [(name: String, account: String?)]) {
            (self.url, self.supporters) = (url, supporters)
        }

        /// - Parameter account: whose page it is; nil for a page of the whole node.
        func markup(for account: String?, in language: any ReaderLanguage, isRefusal: Bool = false) -> Markup {
            let names: [Markup] = supporters.filter { account == nil || $0.account ?? account == account }.enumerated()
                .map {
                    "\($0 == 0 ? "" : ", ")<bdi>\($1.name)</bdi>"
                }
            let thanks: Markup = #"<p class="quiet">\#(language.word(.helpThanks)) \#(each: names)</p>"#
            let link = url + "/" + (account.map { $0 + "/" } ?? "")
            // People paste these commands, and a URL may have characters that a shell gives a meaning.
            let isPlain = link.utf8.allSatisfy {
                $0 > 127 ? false : Character(UnicodeScalar($0)).isLetter || "0123456789:/._-".utf8.contains($0)
            }
            let content: Markup = """
                <p class="take">\(language.word(.helpAdvice))</p>
                <ol><li><code>sudo apt install ./potluck_*.deb</code></li>
                <li><code>sudo potluck join --support \(isPlain ? link : "'\(link.replacing("'", with: "%27"))'")</code></li></ol>
                <p class="take">\(language.word(.helpTerms))</p>
                """
            return
                "\(markup: .folded(language.word(.helpHeading), isOpen: isRefusal, content))\(if: !names.isEmpty && !isRefusal, thanks)"
        }
    }
}
