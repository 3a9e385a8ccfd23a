import Drawing
import Edge
import Library
import Operations
import Primitives
import Routing

// The public pages that name servers.
extension Visit {
    /// `<link>?mirrorlist`
    func holdersPage() async throws -> WebResponse {
        guard let file = request.file else { throw HTTPError.notFound }
        let (text, mirrors) = (language, try await listedMirrors())
        let items: [Markup] = request.holders.map { holder in
            let host = holder.link.hasPrefix("/") ? site.settings.name : MirrorSettings(holder.link, for: "").name
            let distance = holder.kilometres.map { "\(Int($0 / 100) * 100) km" } ?? ""
            let sponsor = mirrors.first { $0.id == holder.id }.flatMap { self.sponsor(of: $0.mirror) }
            return
                #"<li><a rel="nofollow noreferrer" href="\#(holder.link)">\#(host)</a><small>\#(distance)</small>\#(markup: sponsor)</li>"#
        }
        let advice = text.word(items.isEmpty ? .noHolders : .pickHolder)
        let name = request.holders.first?.link.prefix { $0 != "?" }.split(separator: "/").last
        return Page(
            title: name.flatMap { PercentEncoding.decode($0) } ?? text.word(.download),
            lead: "\(text.size(file.length))",
            content: #"<p class="take">\#(advice)</p>\#(markup: .list(items))"#, language: text
        ).response(.ok, at: site.settings)
    }

    /// Exists once the owner has listed a mirror.
    func mirrorsPage() async throws -> WebResponse {
        let (text, views) = (language, try await listedMirrors())
        guard !views.isEmpty else { throw HTTPError(.notFound, "This node lists no mirrors.") }
        let items: [Markup] = views.map { view in
            let isUsed = view.mirror.isPaused != true && [.serving, .stale].contains(view.state)
            let lag = view.behindSince.map { "\(text.word(.mirrorBehindSince)) \(text.date($0))" }
            let state =
                isUsed
                ? lag ?? text.word(view.state == .stale ? .mirrorStale : .mirrorServing) : text.word(.mirrorUnused)
            return """
                <li><a rel="nofollow" href="\(view.mirror.url)">\(view.mirror.name)</a>\
                <small><bdi>\(view.mirror.folder)</bdi> · \(state)</small>\(markup: sponsor(of: view.mirror))</li>
                """
        }
        return Page(title: text.word(.mirrors), content: .list(items), language: text, isListed: true)
            .response(.ok, at: site.settings)
    }

    private func listedMirrors() async throws -> [MirrorView] {
        guard site.library.mirrors.contains(where: { $0.isListed == true }) else { return [] }
        return try await site.node.recent().facts.support.mirrors?.filter { $0.mirror.isListed == true } ?? []
    }

    private func sponsor(of mirror: MirrorSettings) -> Markup? {
        guard let name = mirror.sponsor else { return nil }
        let shown: Markup = "<bdi>\(name)</bdi>"
        let linked: Markup? = mirror.sponsorLink.map { #"<a href="\#($0)">\#(markup: shown)</a>"# }
        return "<p>\(language.word(.helpThanks)) \(markup: linked ?? shown)</p>"
    }
}
