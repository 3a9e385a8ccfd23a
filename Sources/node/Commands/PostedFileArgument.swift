import ArgumentParser
import Operations
import Primitives

/// The file that a command is about, given by its link, or by a name or identifier that the running node knows.
struct PostedFileArgument: ParsableArguments {
    @Argument(help: PostedFileArgument.help)
    var word: String

    @Argument(help: .hidden)
    var furtherWords: [String] = []

    static let help = ArgumentHelp(
        "The link of the file, its name, its stable name, or the first letters of its ID (the 52 characters in the link).",
        valueName: "file")

    /// A name with spaces that was typed without quotes arrives as several words.
    var text: String { ([word] + furtherWords).joined(separator: " ") }

    /// The file's identifier, from the link or from the node.
    func id(at daemon: @autoclosure () throws -> DaemonClient) async throws -> FileID {
        if let file = FileLink.file(in: text) { return file }
        let daemon = try daemon()
        if let file = FileLink.file(in: try await StableNameLookup.resolve(text, at: daemon)) { return file }
        let files = try await daemon.files(for: [text])
        return try Self.file(named: text, among: files, option: daemon.option, preferring: \.isOffered).id
    }

    /// Returns the link that the user gave. If the user gave a name or an identifier instead, returns a link to that
    /// file at the node on this machine.
    /// - Parameter authority: a PEM file with a certificate authority to trust as well.
    func link(at data: DataOption, trusting authority: String? = nil) async throws -> FileLink {
        if let link = FileLink(typed: text) { return link }
        if let link = try await StableNameLookup.link(behind: text, trusting: authority) { return link }
        let text = await StableNameLookup.file(named: text, at: try? data.daemon())?.description ?? text
        let option = try data.option()
        try Self.refuseURL(text, option)
        let known: (files: [FileView], status: StatusView)
        do {
            let daemon = try data.daemon()
            known = try await (daemon.files(for: [text]), daemon.ask(AdminAPI.Path.status))
        } catch {
            throw CommandError(
                "“\(text.excerpt)” is not a link, and without a running node, its name cannot be looked up; give the "
                    + "whole link, http://<host>/f/…, or check your node with `\(program) status\(option)`.")
        }
        let file = try Self.file(named: text, among: known.files, option: option, preferring: \.isOffered)
        if !file.isOffered {
            // This request fails, and its error says why the file is not offered.
            let _: FileDetailView = try await data.daemon().ask("\(AdminAPI.Path.files)/\(file.id)")
        }
        var link = FileLink(
            node: Self.local(known.status.listen), file: file.id, name: Self.otherName(of: file, in: text) ?? file.name)
        if file.isPrivate == true {
            guard let known = FileLink(file.link) else {
                throw CommandError(
                    "“\(file.name.excerpt)” is private, and this node does not know its link; ask "
                        + "\(ListCommand.publisher(file).printable), which posted it, for the link.")
            }
            (link.file, link.key) = (known.file, known.key)
        }
        return link
    }

    /// The URL at which the node can be reached from its own machine. The public address is not used, since behind a
    /// router it often does not work from within the local network.
    static func local(_ listen: String) -> String {
        for (everywhere, loopback) in [("0.0.0.0:", "127.0.0.1:"), ("[::]:", "[::1]:")]
        where listen.hasPrefix(everywhere) {
            return "http://\(loopback)\(listen.dropFirst(everywhere.count))"
        }
        return "http://\(listen)"
    }

    /// The file with this name, or with an identifier that begins with this text. Throws unless there is exactly one.
    static func file(
        named text: String, among files: [FileView], option: String = "", preferring isPreferred: (FileView) -> Bool
    ) throws(CommandError) -> FileView {
        try refuseURL(text, option)
        let shown = text.excerpt
        let meant = Self.files(named: text, among: files, preferring: isPreferred)
        guard let file = meant.first else {
            let words = text.split(separator: " ").map(String.init)
            if words.count > 1, words.contains(where: { !self.files(named: $0, among: files).isEmpty }) {
                throw CommandError(
                    "This node knows no file “\(shown)”; name one file at a time, as `\(program) list\(option)` shows it."
                )
            }
            let advice = advice(onUnknown: text, among: files, option) ?? "`\(program) list\(option)` shows the files."
            throw CommandError("This node knows no file “\(shown)”; \(advice)")
        }
        guard meant.count == 1 else {
            throw CommandError(
                "“\(shown)” may be \(ItemLookup.choice(of: meant.map(description))); give the first letters of the one you "
                    + "mean.")
        }
        return file
    }

    /// A suggestion for a text that names no file: to type more letters of an ID, or to use a similar name. Nil if
    /// neither applies.
    static func advice(onUnknown text: String, among files: [FileView], _ option: String) -> String? {
        let near = SpellingSuggestion.word(to: text, of: files.map(\.name).filter { !$0.isEmpty })
        return ItemLookup.advice(onShort: text, ids: files.lazy.map(\.id.description))
            ?? near.map { "did you mean “\($0.excerpt)”? `\(program) list\(option)` shows the files." }
    }

    /// Refuses a URL that is not a link to a file.
    static func refuseURL(_ text: String, _ option: String) throws(CommandError) {
        guard text.contains("://") else { return }
        throw CommandError(
            "“\(text.excerpt)” is not a link to a file; give one as `\(program) post` and `\(program) list\(option)` print them, "
                + "http://<host>/f/<52 characters>/<name>.")
    }

    /// The files with this name or ID. If there are none, the files that were also posted under this name. If some of
    /// the matches satisfy `isPreferred`, returns only those.
    static func files(
        named text: String, among files: [FileView], preferring isPreferred: (FileView) -> Bool = { _ in true }
    ) -> [FileView] {
        var named = items(named: text, in: files) { [$0.name] }
        if named.isEmpty { named = items(named: text, in: files) { $0.otherNames ?? [] } }
        let preferred = named.filter(isPreferred)
        return preferred.isEmpty ? named : preferred
    }

    /// If the text matches one of the file's other names, returns that name. Nil if the text matches the file's own
    /// name or its ID.
    static func otherName(of file: FileView, in text: String) -> String? {
        guard FileLink.file(in: text) == nil, items(named: text, in: [file], names: { [$0.name] }).isEmpty else {
            return nil
        }
        return file.otherNames?.first { name in !items(named: text, in: [file]) { _ in [name] }.isEmpty }
    }

    private static func items(named text: String, in files: [FileView], names: (FileView) -> [String]) -> [FileView] {
        let items = files.flatMap { file in
            file.idTexts.flatMap { id in names(file).map { (file: file, name: $0, id: id) } }
        }
        func find(_ text: String) -> [FileView] {
            // Several names of one file may differ only in case. The file is returned only once.
            ItemLookup.items(named: text, in: items, name: \.name, id: \.id).reduce(into: []) {
                found, item in
                if !found.contains(where: { $0.id == item.file.id }) { found.append(item.file) }
            }
        }
        let named = find(text)
        // A file that was posted as films/holiday.mp4 is called holiday.mp4, so the last part of a path is a name too.
        guard named.isEmpty, let last = text.split(separator: "/").last else { return named }
        return find(String(last))
    }

    /// `"pacxq6otikmq (“a.mp4”, 15.9 MB, posted at 2026-05-01 12:00:00Z by cellar)"`.
    private static func description(_ file: FileView) -> String {
        let id = file.id.description.prefix(ItemLookup.shownLetters)
        guard !file.name.isEmpty else { return "\(id) (\(file.standing.rawValue))" }
        if let time = file.withdrawnAt {
            return "\(id) (“\(file.name.excerpt)”, withdrawn at \(HumanReadable.time(time)))"
        }
        let standing = file.isOffered ? "" : ", \(file.standing.rawValue)"
        return "\(id) (“\(file.name.excerpt)”, \(file.length), posted at \(HumanReadable.time(file.postedAt)) by "
            + "\(ListCommand.publisher(file).printable)\(standing))"
    }
}
