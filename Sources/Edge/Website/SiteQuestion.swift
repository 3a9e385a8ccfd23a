import NIOCore

/// Who sends a file that a reader wants from an existing site. See Sources/Decisions/0073-Old-links.md.
public enum SiteAnswer: Sendable {
    case node
    /// The file is small, and the source gives it to everybody.
    case site
    /// The site may protect the file, and has to decide on a request that comes from the reader.
    case unknown
    /// A folder does not show what the site protects. The site has to request the link from itself, and then ask again.
    case unchecked
}

extension Connection {
    /// Answers a web server that asks who sends a file, or only whether this node hangs. Returns false for all other requests.
    func answerSiteQuestion() -> Bool {
        guard head.method == .head, head.has("potluck-site"), !head.namesClient, isOnThisMachine || mayBeProxy else {
            return false
        }
        if head.pathText == "/-/running" {
            respond(.node)
            return true
        }
        guard head.value(of: "potluck-site") == "ask", let paths = services.paths else { return false }
        let request = PathRequest(
            segments: (try? head.segments()) ?? [], encodedPath: head.pathText, head: head, client: client,
            connection: 0)
        ask {
            await paths.sender(of: request)
        } then: {
            $0.respond($1)
        }
        return true
    }

    private func respond(_ answer: SiteAnswer) {
        if isOnThisMachine { waivePageCost() }
        respond(bare: answer == .node ? .noContent : answer == .unchecked ? .unauthorized : .forbidden) {
            if answer == .site { $0.write(field: "Potluck-Public: ", "1") }
        }
    }
}
