import Catalogue
import Drawing
import Edge
import Library
import Operations
import Primitives
import Routing

extension Visit {
    /// Images up to this size are shown on their page. Larger ones would cost allowance without being asked for.
    private static let previewLimit = ByteCount.megabytes(2)
    private static let pictureTypes = ["image/png", "image/jpeg", "image/gif", "image/webp", "image/avif"]
    /// From this size on, the button fetches from several holders and verifies.
    private static let leastVerified = ByteCount.megabytes(32)

    /// The publication whose page is requested.
    var linkedPublication: Publication? {
        request.file.flatMap {
            site.library.permit(
                for: $0.id, of: $0.publisher, linkedAs: [], by: request.head.publishingAccount,
                isClaimedByMember: $0.isClaimedByMember
            )
            .publication(for: user?.account.name)
        }.flatMap { records.publications[$0] }
    }

    /// Every node shows this page for every file of the network. The file's title, description and image are known at its
    /// publisher, and at the network's name.
    func readersFilePage() async throws -> WebResponse {
        guard let file = request.file else { throw HTTPError.notFound }
        var snapshot = try await site.node.recent()
        if snapshot.posting(of: file.id) == nil { snapshot = try await site.node.current() }
        let account = request.head.publishingAccount
        let description = await description(
            of: file.id, from: file.publisher, as: linkedPublication, by: account, snapshot)
        let (text, posting, publication) = (language, snapshot.posting(of: file.id), description?.publication)
        guard var link = FileLink("\(description?.site ?? snapshot.siteURL)/f/\(parameters[0])/") else {
            throw HTTPError.notFound
        }
        let permit = site.library.permit(
            for: file.id, of: file.publisher, linkedAs: [], by: request.head.publishingAccount,
            isClaimedByMember: file.isClaimedByMember)
        (link.name, link.account) = (permit.name ?? file.name, permit.ownerInLinks)
        if linkedPublication == nil, let publication { (link.name, link.account) = (publication.name, account) }
        if publication == nil, form.has("path"), let name = await path(of: link)?.last { link.name = name }
        let (path, type) = (link.path, publication?.shownType ?? file.mediaType)
        let (player, cover) = (PlayerKind(type), description?.cover?.path)
        let isPicture = Self.pictureTypes.contains(type) && file.length <= Self.previewLimit
        var preview = await preview(of: link, type: type, description)
        if isPicture { preview.image = "\(link)" }

        let channel = description?.channel
        let subscription: Markup? = channel.map {
            #"<a class="button plain" href="\#($0.feedPath)">\#(text.word(.subscribe))</a>"#
        }
        let origin: Markup =
            channel.map { #"<a href="\#($0.path)" dir="auto">\#($0.title)</a>"# }
            ?? "<bdi>\(snapshot.name(of: file.publisher).shown)</bdi>"
        let lines = [
            publication.map(text.facts) ?? text.size(file.length),
            (permit.access.expires ?? posting?.expires).map { "\(text.word(.expires)) \(text.date($0))" },
            file.id.isPrivate ? text.word(.privateLink) : nil,
        ].compactMap(\.self)
        // Most mirrors let no script read their files, so it would take all from this node.
        var isVerified = file.length >= Self.leastVerified
        if isVerified, !site.library.mirrors.isEmpty {
            isVerified = try await site.library.mirroredPaths(of: file.id).isEmpty
        }
        let frame =
            link.key == nil
            ? player?.frame(playing: link, at: preview.path, title: preview.title, width: PlayerKind.usualWidth) : nil
        let embedding = frame.map {
            Markup.folded(
                text.word(.embed), .mainLink("HTML", $0.text, button: text.word(.copy), done: text.word(.copied)))
        }
        let oEmbed = "\(link.node)/-/oembed?url=\(PercentEncoding.encode(link.page))"
        let page = Page(
            title: preview.title, lead: "\(markup: origin)\(each: lines.map { "<br>\($0)" })",
            content: """
                \(if: isPicture, #"<img class="cover" src="\#(path)" alt="">"#)\(markup: player?.markup(playing: path, poster: cover, tracks: Subtitle.tracks(preview.subtitles, in: text)))
                <p class="actions"><a class="button" href="\(path)" download>\(text.word(.download))</a>\
                \(markup: publication?.isListed == true ? subscription : nil)</p>
                \(if: isVerified, verifiedDownload(of: file, at: path))
                \(markup: .notes(preview.summary))
                <div class="folds">\(markup: details(of: file, called: link.name, publication, snapshot))\(markup: embedding)\(markup: otherWays(to: "\(link)", snapshot))
                \(markup: (file.sha256 ?? posting?.sha256).map { checking($0, of: link.name, at: "\(link)") })\(markup: appeal(for: file))</div>
                """, language: text,
            head: #"\#(markup: preview.tags)<link rel="alternate" type="application/json+oembed" href="\#(oEmbed)">"#,
            isListed: publication?.isListed == true, hasScript: embedding != nil, hasPlayer: player != nil,
            cover: player == .video || isPicture ? nil : cover)
        return page.response(.ok, at: site.settings)
    }

    /// Only for the files that a supporter can get from this node.
    private func appeal(for file: RoutingFile) -> Markup? {
        guard file.publisher == site.settings.node, !file.id.isPrivate, file.permittedServers == .network,
            site.library.maySupport(file.id, for: nil)
        else { return nil }
        return site.library.appeal?.markup(for: site.library.account(publishing: file.id), in: language)
    }

    private func details(
        of file: RoutingFile, called name: String, _ publication: Publication?, _ snapshot: NodeSnapshot
    ) -> Markup {
        let text = language
        let copies =
            file.holders.count { $0.isComplete && $0.id != snapshot.facts.id } + (file.own == .complete ? 1 : 0)
        let facts: [(ReaderWord, String?)] = [
            (.size, text.size(file.length)), (.publisher, snapshot.name(of: file.publisher).shown),
            (.published, (publication?.shownDate ?? file.postedAt).map { text.date($0) }),
            (.copies, text.copies(copies)),
        ]
        let rows: [Markup] = facts.compactMap { word, value in
            value.map { "<dt>\(text.word(word))</dt><dd><bdi>\($0)</bdi></dd>" }
        }
        return .folded(text.word(.details), #"<p><bdi>\#(name)</bdi></p><dl class="facts">\#(each: rows)</dl>"#)
    }

    /// What `download.js` shows, and the words for it.
    private func verifiedDownload(of file: RoutingFile, at path: String) -> Markup {
        """
        <div id="verified" hidden data-worker="\(Asset.downloadWorker.path)" data-length="\(file.length.bytes)" \
        data-fetching="\(language.word(.fetching))" data-waiting="\(language.word(.waiting))" \
        data-done="\(language.word(.verified))" data-wrong="\(language.word(.wrongPiece))">
        <p role="status"></p><progress max="\(file.length.bytes)" aria-label="\(language.word(.download))"></progress>
        <ul></ul><p><a href="\(path)" download>\(language.word(.plainDownload))</a></p></div>
        \(markup: Asset.download.scriptElement)
        """
    }

    private func otherWays(to link: String, _ snapshot: NodeSnapshot) -> Markup? {
        guard var link = FileLink(link) else { return nil }
        link.node = ""
        let formats = snapshot.formats(of: link)
        let buttons: [Markup] = formats.named.map {
            #"<a class="button plain" rel="nofollow" lang="en" href="\#($1)">\#($0)</a>"#
        }
        let words: [ReaderWord] = formats.magnetV1 == nil ? [.torrentPrivacy] : [.torrentPrivacy, .magnetAdvice]
        let advice: Markup = #"<p class="take">\#(words.map(language.word).joined(separator: " "))</p>"#
        return .folded(
            language.word(.otherWays),
            #"\#(if: formats.torrent != nil, advice)<p class="actions">\#(each: buttons)</p>"#)
    }

    /// People paste the commands on this page. So the publisher's name for the file is used only if no shell gives it a
    /// meaning. Scalars are tested, since some letters form one character with whatever follows them.
    static func shellWord(for name: String) -> String {
        let isPlain = name.unicodeScalars.allSatisfy {
            $0.properties.isAlphabetic || $0.properties.generalCategory == .decimalNumber
                || " ._-".unicodeScalars.contains($0)
        }
        // A very long name would fill the page, since it is in three commands.
        return isPlain && name.unicodeScalars.first != "-" && name.count <= 80 ? "\"\(name)\"" : "FILE"
    }

    /// Rows for a list of facts.
    private static func checksumCommands(for file: String) -> Markup {
        """
        <dt>Linux</dt><dd><code>sha256sum <bdi>\(file)</bdi></code></dd>
        <dt>macOS</dt><dd><code>shasum -a 256 <bdi>\(file)</bdi></code></dd>
        <dt>Windows</dt><dd><code>certutil -hashfile <bdi>\(file)</bdi> SHA256</code></dd>
        """
    }

    private func checking(_ digest: Bytes32, of name: String, at link: String) -> Markup {
        let file = Self.shellWord(for: name)
        let advice = language.word(.checkAdvice) + (file == "FILE" ? " " + language.word(.placeholder) : "")
        return .folded(
            language.word(.checkHeading),
            """
            <p class="take">\(advice)</p>
            <dl class="facts"><dt>SHA-256</dt><dd><code>\(digest.hexadecimal)</code></dd>
            \(markup: Self.checksumCommands(for: file))
            <dt>\(language.word(.fileID))</dt><dd><code>\(String(parameters[0].prefix(52)))</code></dd></dl>
            <p class="take">\(language.word(.checkCommandAdvice))</p>
            <p><code>potluck get \(FileLink(link)?.page ?? link)</code></p>
            """)
    }
}
