public import Primitives

/// Which files an existing site hands to its node. The lines for old links in `deploy` have the same values.
public enum OldLink {
    /// For a shorter file, a redirect takes about as long as the download.
    public static let leastLength = ByteCount(500_000)

    /// A link has a token if a parameter's name has one of these words, or if a name of up to four letters and digits has a value of 16
    /// or more. Those that only track readers have longer names.
    public static let tokenWords = ["token", "sig", "key", "auth", "ticket", "secret", "hash", "nonce", "expires"]

    /// Pages, programs, and what a browser expects from the page's own host. These stay with the site at any length.
    public static let siteEndings = [
        "html", "htm", "xhtml", "shtml", "xml", "rss", "atom", "svg", "ico", "css", "js", "mjs", "wasm", "woff",
        "woff2", "ttf", "otf",
        "php", "phtml", "cgi", "fcgi", "pl", "py", "asp", "aspx", "jsp",
    ]
}
