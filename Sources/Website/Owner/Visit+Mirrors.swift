import Drawing
import Library
import Operations

// The part of the owner's page *Network* for mirrors.
extension Visit {
    func mirrors(_ views: [MirrorView]) -> Markup {
        let items: [Markup] = views.map {
            let remove = action(
                "Remove", "remove-mirror", on: $0.mirror.url, asking: "Send \($0.mirror.name) no more readers?")
            let isPaused = $0.mirror.isPaused == true
            let pause = action(
                isPaused ? "Resume" : "Pause", isPaused ? "resume-mirror" : "pause-mirror", on: $0.mirror.url)
            return
                "<li>\($0.mirror.url)\(markup: pause)\(markup: remove)<p>For <bdi>\($0.mirror.folder)</bdi> · \($0.summary)</p>\(markup: .warning($0.problem))</li>"
        }
        let fields: Markup = """
            \(markup: .hidden("action", "add-mirror"))
            \(markup: .field("The address of the folder at the mirror", "what", hint: "For example https://ftp.example.edu/pub/project/", "required"))
            \(markup: .field("Your folder or source that it has", "for", hint: "For example project/releases/", "required"))
            \(markup: .field("Monthly amount", "amount", hint: "For example 50GB; empty for no limit."))
            \(markup: .field("Hosts to which it may redirect", "follow", hint: "Usually none."))
            \(markup: .checkbox("Use it only when this node’s share runs low", "reserve", isOn: false))
            """
        let form = Markup.folded(
            "Add a mirror", isOpen: false, postForm(to: Self.networkPath, fields, button: "Try and add"))
        return .section(
            "Mirrors", id: "mirrors",
            "A mirror is any web server that has copies of your public files. Nothing is installed there.",
            "\(markup: .list(items))\(markup: form)")
    }

    /// Returns what the trial has shown.
    func addMirror(at url: String) async throws -> Markup {
        let checked = try MirrorSettings.checked(url: url)
        // The options that the form lacks stay as they are.
        var mirror = site.library.mirrors.first { $0.url == checked } ?? MirrorSettings(checked, for: "")
        (mirror.folder, mirror.isPaused) = (try form.line("for", limit: TreePath.limit), nil)
        let amount = try form.line("amount", limit: 100)
        mirror.amount = amount.isEmpty ? nil : try MirrorSettings.amount(in: amount)
        (mirror.follow, mirror.isReserve) = ([try form.line("follow", limit: 2000)], !form["reserve"].isEmpty)
        mirror.isFromWebsite = true
        let view = try await site.node.operations.mirrors.add(mirror)
        site.node.forgetSnapshot()
        return .section("Your new mirror", view.mirror.url, .list((view.remarks ?? []).map { "<li>\($0)</li>" }))
    }
}
