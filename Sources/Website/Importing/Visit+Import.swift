import Drawing
import Edge
import Library
import Operations
import Primitives
import Synchronization

// The owner's page that moves a show here.
extension Visit {
    func importPage() -> WebResponse {
        // A private show is published by importing it into the same place again.
        let targets = site.imports.withLock {
            $0.values.map { Channel.key(account: $0.job.account, collection: $0.job.collection) }
        }
        let held = targets.filter { records.channels[$0]?.held != nil }.min()
        let fields = [
            field("Address of its feed", "url", #"inputmode="url" placeholder="https://""#),
            fileField("Or a saved feed", "feed", hint: "An XML file of up to \(ImportRequest.feedLimit.shown)."),
            field(
                "Account", "as", value: held ?? account.name,
                hint: "Or account/collection. They are created if necessary.",
                "required"),
            checkbox(
                "Publish it for everybody, even if it is private at its old host (--publish)", "publish", isOn: false),
            checkbox(
                "Take files that may be cut off, and do without images and transcripts that fail (--as-is)", "asIs",
                isOn: false),
        ]
        let live = [importProgress]
        return respond(
            .ok,
            Page(
                title: "Import a podcast",
                lead:
                    "Episodes keep their identity, so apps take none of them for new. Importing again fetches only what is missing or wrong.",
                content: """
                    <div data-events="/-/import/events?state=\(live.state)"></div>\(markup: live[0].markup)
                    \(markup: postForm(to: "/-/import", hasFiles: true, "\(each: fields)", button: "Import"))
                    """, hasScript: true))
    }

    func importEvents() async throws -> WebResponse { try await events(every: .seconds(1)) { [importProgress] } }

    func changeImport() async throws -> WebResponse {
        try await withFiles(
            limit: 1, each: { _ in ImportRequest.feedLimit },
            { form, files in
                try await saving(form, or: { $0.importPage() }, { try await changeImport(by: form, files.first) })
            })
    }

    private func changeImport(by form: Form, _ file: Upload?) async throws -> WebResponse {
        func begin(_ feed: ImportRequest.Feed) async throws {
            var request = ImportRequest(feed, as: form["as"])
            (request.publishes, request.takesAsItIs) = (!form["publish"].isEmpty, !form["asIs"].isEmpty)
            _ = try await site.begin(request, isFromWebsite: true)
        }
        if form.has("stop") {
            await site.stopImports(for: form["stop"])
        } else if let file {
            try await begin(.document(site.library.uploads.open(file).prefix(.max)))
        } else if let url = try form.url("url") {
            try await begin(.url(url))
        } else {
            throw AdminError(.unusable, "Give the feed's address, or choose a file.", field: "url")
        }
        return .redirect(to: "/-/import")
    }

    private var importProgress: LiveSection {
        let views = site.imports.withLock { $0.values.map(\.job.view) }.sorted { $0.account < $1.account }
        let sections: [Markup] = views.map { view in
            let running: Markup = """
                <progress max="\(max(1, view.episodes))" value="\(view.done)" aria-label="Episodes"></progress>
                <p class="quiet">You can close this page meanwhile.</p>
                \(markup: postForm(to: "/-/import", hasFiles: true, .hidden("stop", view.account), button: "Stop"))
                """
            let cautions: [Markup] = (view.cautions ?? []).map { "<p>\($0)</p>" }
            let ended: Markup =
                #"\#(each: cautions)<p class="\#(view.isComplete ? "notice" : "problem")">\#(view.advice)</p>"#
            return .section(
                view.title.isEmpty ? view.account : view.title, view.episodes > 0 ? view.summary : nil,
                "\(markup: view.isRunning ? running : ended)\(each: view.remarks.map { #"<p class="quiet">\#($0)</p>"# })"
            )
        }
        return LiveSection(id: "imports", content: "\(each: sections)")
    }
}
