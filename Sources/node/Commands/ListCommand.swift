import ArgumentParser
import Operations
import Primitives

struct ListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the files that this node knows: posted here, held for others, or requested here.",
        discussion: """
            HERE shows how much of a file is on this node's disk. If a file that was posted here, or that you denied, is no \
            longer offered, HERE shows why: withdrawn, expired, denied, or denied (legal). COPIES shows how many other nodes \
            have the whole file, and how many copies are wanted. ENDS appears if a link expires, as set with \
            `\(program) post --expires`, and shows when. LINK is “–” for private files of other nodes: only the \
            node that posted such a file knows its link.

            Expired files leave the list within an hour. Withdrawn files stay until a day after the link would have expired, \
            or for good if it had no expiry, so that members that were away learn of the withdrawal. They take no disk \
            space, and you cannot remove them.
            """)

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let daemon = try commonOptions.data.daemon()
        if commonOptions.json, try await daemon.print(AdminAPI.Path.printedFiles) { return }
        let files: [FileView] = try await daemon.ask(AdminAPI.Path.files)
        let isShort = !commonOptions.json && files.contains { $0.isOffered && $0.replicas < $0.replicasWanted }
        let status: StatusView? = isShort ? try await daemon.ask(AdminAPI.Path.status) : nil
        try commonOptions.show(files) { files in
            guard !files.isEmpty else {
                Terminal.remark(
                    "This node knows no files yet; share one with `\(program) post\(daemon.option) <file>`.")
                return
            }
            let shown = Self.shown(of: files)
            Terminal.print(Self.table(shown))
            if shown.count < files.count {
                Terminal.remark("\(files.count - shown.count) withdrawn files are listed only with --json.")
            }
            if let remark = status.flatMap({ Self.remark(on: files, $0.members) }) { Terminal.remark(remark) }
        }
    }

    /// Folders and sources withdraw thousands of files, whose names are not kept. These would bury the others.
    static func shown(of files: [FileView]) -> [FileView] {
        let named = files.filter { $0.withdrawnAt == nil || !$0.name.isEmpty }
        return files.count - named.count > 10 ? named : files
    }

    /// A remark that says when more copies will follow. It applies if a file has too few copies although every member
    /// that answers has one. Otherwise the result is nil.
    static func remark(on files: [FileView], _ members: MemberCounts) -> String? {
        // `replicasPossible` also counts members that are slow to answer, but `replicas` does not count their copies.
        // So the number of these members is added to `replicas`.
        let isAwaited = files.contains { file in
            guard let possible = file.replicasPossible else { return false }
            return file.replicas < file.replicasWanted && possible <= file.replicas + members.suspect
        }
        guard isAwaited else { return nil }
        return "If a file has fewer copies than wanted, such as 1/3, more follow as members join"
            + (members.suspect + members.dead > 0 ? " or answer again." : ".")
    }

    static func table(_ files: [FileView]) -> Table {
        let haveEnds = files.contains { $0.expires != nil }
        let columns: [Table.Column] = [
            .flexible("NAME"), .right("SIZE"), "FROM", "HERE", .right("COPIES"), "POSTED",
        ]
        let rows = files.flatMap { file -> [[String]] in
            let hasLength = file.isOffered || file.length > .zero
            var cells: [String] = [
                file.name.isEmpty ? "–" : file.name, hasLength ? file.length.description : "–", publisher(file),
                here(file), file.isOffered ? "\(file.replicas)/\(file.replicasWanted)" : "–",
                file.withdrawnAt == nil ? HumanReadable.time(file.postedAt) : "–",
            ]
            if haveEnds { cells.append(file.expires.map { HumanReadable.time($0) } ?? "–") }
            // Each link to the file under another name gets its own line.
            let blanks = [String](repeating: "", count: cells.count - 1)
            cells.append(file.link.isEmpty ? "–" : file.link)
            let others = file.otherLinks.map { link -> [String] in ["also \(link.name)"] + blanks + [link.description] }
            return [cells] + others
        }
        return Table(columns + (haveEnds ? ["ENDS"] : []) + ["LINK"], rows: rows)
    }

    static func publisher(_ file: FileView) -> String {
        file.isOwn ? "this node" : file.publisherName ?? file.publisher.short.description
    }

    static func here(_ file: FileView) -> String {
        guard file.isDeniedForLegalReasons != true else { return "denied (legal)" }
        guard file.isOffered else { return file.standing.rawValue }
        return switch file.copy.state {
        case .none: "no"
        case .filling: "\(file.copy.percent) %"
        case .complete: "yes"
        }
    }
}

extension FileView {
    /// The links to the file under its other names.
    var otherLinks: [FileLink] {
        guard let link = FileLink(link) else { return [] }
        return (otherNames ?? []).map { name in
            var other = link
            other.name = name
            return other
        }
    }

    var isOffered: Bool { standing == .offered }
    /// Whether the file can be withdrawn here.
    var isPostedHere: Bool { isOwn && isOffered }

    /// The file's IDs. A user can name the file by the first letters of any of them. A private file has a second ID,
    /// the one in its link.
    var idTexts: [String] {
        let linked = isPrivate == true ? FileLink(link)?.file.description : nil
        return [id.description] + (linked.map { [$0] } ?? [])
    }

    /// The first letters of the file's ID, enough to name the file in a command.
    var letters: String { String(id.description.prefix(ItemLookup.shownLetters)) }
}
