/// Who sends a file that a reader wants from an existing site. See Sources/Design/Sources.md#old-links.
public enum SiteAnswer: Sendable {
    case node
    /// The file is small, and the source gives it to everybody.
    case site
    /// The site may protect the file, and has to decide on a request that comes from the reader.
    case unknown
    /// A folder does not show what the site protects. The site has to request the link from itself, and then ask again.
    case unchecked
}

extension SiteAnswer {
    var response: WebResponse {
        switch self {
        case .node: WebResponse(.noContent)
        case .site: WebResponse(.forbidden, fields: [("Potluck-Public", "1")])
        case .unknown: WebResponse(.forbidden)
        case .unchecked: WebResponse(.unauthorized)
        }
    }
}

extension HTTPRequestHead {
    /// Whether a web server asks who sends a file, or only whether this node hangs.
    var isSiteQuestion: Bool {
        method == .head && has("potluck-site") && !namesClient && (asksIfRunning || value(of: "potluck-site") == "ask")
    }

    var asksIfRunning: Bool { pathText == "/-/running" }
}
