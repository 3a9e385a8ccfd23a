import ArgumentParser
import Glibc
import Operations
import Primitives

struct UnpostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unpost",
        abstract: "Withdraw files that were posted here: every node deletes its copies.",
        discussion: """
            Afterwards, the link answers "410 Gone", unless another node has posted the same content. Nodes that are away \
            delete their copies when they return, as soon as they reach this node or a member that knows of the withdrawal. If \
            you post the file again, the link works again; only a private file gets a new link.

            With a link, an ID or a file's name, this ends everything that has the same content, also the episodes and \
            paths of accounts. With account/name, it ends that content in this account, and in no other. With --only, it \
            ends just the name that you give. On a terminal, it asks before it ends more than you have named. An episode \
            always takes its image and the files that corrections have replaced with it, and a path takes its earlier files.

            If this node has left a network, the members there are not told; they delete their copies when this node \
            joins that network again.

            With --json, several files are printed as a list.

            Examples:
              \(program) unpost holiday.mp4
              \(program) unpost holiday.mp4 "my party.mp4"
              \(program) unpost --only podcast/latest.mp3
              \(program) unpost project/1.0/          a folder, with a slash at its end
              \(program) unpost http://192.0.2.1:8080/f/…/holiday.mp4
            """)

    @OptionGroup var files: UnpostArguments

    @Flag(help: "End only the name that you give, and keep the other names of the same content.")
    var only = false

    @OptionGroup var commonOptions: CommonOptions

    private static let heldRemark =
        "This node was restored, and has not caught up yet. Until it has, other nodes keep their copies, and `\(program) list` "
        + "still shows what you have withdrawn. Files that you have posted since the backup, also corrections, come back then."

    func run() async throws {
        var daemon = try commonOptions.data.daemon()
        daemon.tellsOfMirrors = false
        if try await removeFolder(at: daemon) { return }
        var words: [String] = []
        for word in files.words { words.append(try await Self.resolve(word, at: daemon)) }
        let known = try await daemon.files(for: words)
        let meant = try await requests(for: words, among: known, at: daemon)
        var withdrawn: [WithdrawnView] = []
        do {
            for request in meant {
                let view: WithdrawnView = try await daemon.tell(AdminAPI.Path.withdrawals, request)
                withdrawn.append(view)
                guard !commonOptions.json else { continue }
                Terminal.print(Self.sentence(view, option: daemon.option))
                for line in Self.endedLines(view) { Terminal.print(line) }
                let remaining = view.remaining ?? []
                Self.name(staying: (remaining.count > 5 ? remaining : []) + (view.staying ?? []))
                if let remark = view.mirrorRemark { Terminal.print(remark) }
                if let remark = Self.remark(on: view, among: known) { Terminal.remark(remark) }
            }
        } catch {
            if commonOptions.json, !withdrawn.isEmpty { try Terminal.printJSON(withdrawn) }
            throw error
        }
        if withdrawn.contains(where: { $0.isHeld == true }) { Terminal.remark(Self.heldRemark) }
        guard commonOptions.json else { return }
        // One file is printed as an object, for compatibility with versions that accepted only one.
        if meant.count == 1 {
            try Terminal.printJSON(withdrawn[0])
        } else {
            try Terminal.printJSON(withdrawn)
        }
    }

    private static func resolve(_ word: String, at daemon: DaemonClient) async throws -> String {
        let resolved = try await StableNameLookup.resolve(word, at: daemon)
        guard resolved == word, let path = try? StableName(checking: word) else { return resolved }
        return try await StableNameLookup.file(claimedAs: path, at: daemon)?.description ?? word
    }

    /// - Parameter words: the arguments, with IDs in place of stable names.
    private func requests(for words: [String], among known: [FileView], at daemon: DaemonClient) async throws
        -> [WithdrawalRequest]
    {
        let named = try UnpostArguments.named(words, among: known, option: daemon.option, endsAllLinks: !only)
        var plan = UnpostPlan(isOnly: only)
        for (index, (resolved, file)) in named.enumerated() {
            // Several words may be one name with spaces.
            let text = named.count == words.count ? files.words[index] : resolved
            var path =
                FileLink.file(in: text) != nil ? nil : StableName(link: text) ?? (try? StableName(checking: text))
            var claims: [ClaimView]?
            if only || path != nil || Terminal.canAsk, known.contains(where: { $0.id == file && $0.isPostedHere }) {
                claims = try await (daemon.ask("\(AdminAPI.Path.files)/\(file)") as FileDetailView).claims
            }
            // Of a path on this machine, only the file's name counts. A mistyped account must not pass for such a path.
            if text == resolved, let claims {
                let accounts = claims.compactMap(\.account)
                if accounts.isEmpty || !accounts.contains(where: { $0 == path?.account }) && access(text, F_OK) == 0 {
                    path = nil
                }
            }
            try plan.add(text, at: path, file, claims: claims)
        }
        guard plan.question.map(Terminal.confirms) ?? true else {
            throw CommandError("Nothing was withdrawn; --only ends just the name that you give.", isCancellation: true)
        }
        return plan.requests
    }

    /// Returns false if the argument is no folder of a tree. Other paths with the same content stay.
    private func removeFolder(at daemon: DaemonClient) async throws -> Bool {
        guard files.words.count == 1, files.words[0].hasSuffix("/"),
            let folder = try? TreeFolder(checking: StableName(link: files.words[0])?.description ?? files.words[0]),
            (try? await daemon.change([], ["folder": "\(folder)"])) != nil
        else { return false }

        let view = try await daemon.change([], ["folder": "\(folder)", "delete": "1", "keep": "0"])
        guard view.deleted > 0 else { return false }
        try commonOptions.show(view) {
            Terminal.print(
                "“\(folder)” is removed, with \(HumanReadable.count($0.deleted, "file", "files")); any copies on other nodes are deleted, "
                    + "unless the same content has another name here."
            )
            Self.name(staying: $0.staying ?? [])
        }
        let mirrors: [MirrorView] = try await daemon.ask(AdminAPI.Path.mirrors)
        if !commonOptions.json, let remark = mirrors.map(\.mirror).remark(onWithdrawing: ["\(folder)"]) {
            Terminal.print(remark)
        }
        if view.isHeld == true { Terminal.remark(Self.heldRemark) }
        return true
    }

    private static func name(staying claims: [ClaimView]) {
        for claim in claims { Terminal.print("  the same content stays: \(claim.name) (\(claim.shownKind))") }
    }

    /// Points out files of other nodes with the same name: the user may have meant one of them.
    static func remark(on view: WithdrawnView, among files: [FileView]) -> String? {
        let others = files.filter {
            !$0.isOwn && $0.isOffered && $0.id != view.id && $0.name == view.name
        }
        guard !others.isEmpty else { return nil }
        let all = HumanReadable.list(
            others.prefix(3).map { "\(ListCommand.publisher($0)) (\($0.letters))" }, of: others.count)
        return "This withdrew the file posted here (\(view.id.description.prefix(ItemLookup.shownLetters))). "
            + (others.count == 1
                ? "Another file with this name, posted by \(all), stays."
                : "Other files with this name, posted by \(all), stay.")
    }

    /// Names each thing that has ended, unless `sentence` does.
    static func endedLines(_ view: WithdrawnView) -> [String] {
        guard let ended = view.ended, ended.contains(where: { $0.account != nil }),
            view.remaining == nil || ended.count > 1 || ended[0].kind == .source
        else { return [] }
        return ended.map {
            "  ended: \($0.name) (\($0.shownKind))"
                + ($0.kind == .source ? ", until its next reader; delete it at the source too" : "")
        }
    }

    static func sentence(_ view: WithdrawnView, option: String = "") -> String {
        if let remaining = view.remaining {
            return
                "This has ended \((view.ended ?? []).names). The content and the copies stay for \(remaining.names)."
        }
        if let others = view.otherPublishers, let first = others.first {
            let who =
                others.count == 1
                ? "\(first.shown) has"
                : "\(first.shown) and \(HumanReadable.count(others.count - 1, "other node", "other nodes")) have"
            return "“\(view.name)” is withdrawn here, but \(who) posted the same content: its links go on working, and "
                + "copies stay. To stop holding and serving the file here, use `\(program) deny\(option) "
                + "\(view.id.description.prefix(ItemLookup.shownLetters))`."
        }
        let links = view.otherNames.map {
            ", with its other \($0.count == 1 ? "link" : "links") \(HumanReadable.names($0))"
        }
        let withdrawn = "“\(view.name)” is withdrawn\(links ?? "")"
        guard view.isHeld != true else { return "\(withdrawn) here." }
        let drop =
            HumanReadable.count(view.holders, "other node deletes its copy", "other nodes delete their copies")
            + absence(view)
        guard let networks = view.leftNetworks, !networks.isEmpty else {
            return "\(withdrawn); \(view.holders == 0 ? noCopies(view) : drop)."
        }
        return "\(withdrawn)\(view.holders == 0 ? " here" : "; \(drop)"). \(elsewhere(networks))"
    }

    /// The message for a file of which this node knows no copies. After a restart, a node does not know the holders of
    /// its files. So members that have not answered since the restart might have a copy.
    private static func noCopies(_ view: WithdrawnView) -> String {
        guard let unheard = view.unheard, let first = unheard.first else { return "no other member had a copy" }
        return unheard.count == 1
            ? "\(first.shown) does not answer; if it has a copy, it deletes it when it answers again"
            : "\(unheard.count) members do not answer; those that have a copy delete it when they answer again"
    }

    /// Says when the holders that do not answer will delete their copies.
    private static func absence(_ view: WithdrawnView) -> String {
        guard let away = view.holdersAway, away > 0 else { return "" }
        let again = away == 1 ? "when it answers again" : "when they answer again"
        return away == view.holders ? " \(again)" : ", \(away) of them \(again)"
    }

    /// Points out that the withdrawal does not reach the members of networks that this node has left.
    private static func elsewhere(_ left: [LeftNetwork]) -> String {
        let founders = left.map { $0.isOwn == true ? "it" : $0.founderName?.printable ?? $0.founder.short.description }
        let (networks, those, their) =
            left.count == 1 ? ("network", "that network", "Its") : ("networks", "those networks", "Their")
        return "This node has left the \(networks) that \(HumanReadable.list(founders)) founded. \(their) members may "
            + "still serve copies, and delete them when this node joins \(those) again."
    }
}
