import ArgumentParser
import Foundation
import Operations
import Primitives

struct PostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "post",
        abstract: "Share files: your node stores them, other nodes make copies, and you get the links.",
        discussion: """
            This command first shows what sharing will cost. Then it streams each file to your running node. The node keeps \
            its own copy, so you may move or delete the original afterwards. The link works as soon as others can reach your \
            node; copies on other nodes follow.

            With --wait, the command waits for the copies and shows their progress. In a network with fewer members than \
            copies, one copy on each member is enough, unless you set --replicas. If nothing moves for five minutes, or no \
            member can take a copy, the command ends with status 75. The file is posted all the same, and the node goes on \
            making copies.

            A changed file gets a new link. The old link goes on serving the old version until you use `\(program) unpost`. \
            With --as, you also get a link that always leads to the latest version.

            A folder is posted with --as, and its files get their paths below that name. Posting it again sends only what has \
            changed, and all changes appear at one moment. Hidden files and links that lead out of it are left out, \
            unless you name them with --include.

            If a folder, or a list of several files, has a private key, a password file or a database dump, the command \
            names these files and stops. Run it again with --exclude or --include for each. For a folder, the node \
            remembers your choice; `\(program) secrets` shows it.

            A link keeps the name and type that it was posted with. If you post the same content again under another name, \
            both links work. Each has its own name, and the media type for that name's extension. Both then expire \
            at the later of the two times, and `\(program) unpost` with the first name ends both. To change the name, type \
            or expiry instead, post the file with --replace, or withdraw it first; links that you have given away go on \
            working. What an account has published with the same content is not changed by any of this.

            Posting a file again never widens its audience. It keeps its list and its expiry unless you state others, a \
            private file stays private, and a draft stays a draft. With --replace and without --as, it gets a link with \
            only the limits that you state.

            If a file changes while it is being read, it is read again. A file that is still being written to is not posted. \
            To share the output of a pipe, write it to a file first.

            Who can open a file, depending on these options:
              neither                 everybody with the link, and every member
              --to friends            everybody with the link, and members on the list
              --private               those you give the link, and every member
              --private --to friends  those you give the link, and members on the list

            An ordinary link is no secret: members see it, and whoever has the same file can work it out. The link to a \
            private file contains a key that only your node knows. A web server in front of a node logs the whole link, \
            unless its configuration is from `\(program) web-server`. To end the link, post the same file with --private --replace: you get a new link with the same list, \
            expiry and budget, and other nodes make new copies.

            Examples:
              \(program) post holiday.mp4
              \(program) post --wait --replicas 5 release-1.0.tar.gz release-1.0.zip
              \(program) post --name "Urlaub 2026.mp4" /tmp/export.mp4
              \(program) post --to friends --expires 30d party.mp4
              \(program) post --private contract.pdf
              \(program) post --as podcast/latest.mp3 --title "Bees in winter" episode-12.mp3
              \(program) post --as project/ --delete ./downloads
              \(program) post --node https://potluck.example.org --as project/nightly/ ./build
            """)

    @Argument(help: ArgumentHelp("The files to share, or one folder.", valueName: "file"), completion: .file())
    var words: [String]

    var files: [String] { ManyArguments.split(words) }

    @Option(
        help: ArgumentHelp("How many other nodes should hold a copy. Default: the setting 'replicas'.", valueName: "n"))
    var replicas: Int?

    @Option(help: ArgumentHelp("The name that readers see. Default: the file's own name.", valueName: "name"))
    var name: String?

    @Option(
        name: .customLong("as"),
        help: ArgumentHelp(
            "Let this stable name lead to the file from now on, and list the file on the account's page and in its feed.",
            valueName: "account/name"))
    var target: String?

    /// `--as`, with the account's name as it is stored.
    var stableName: String? {
        target.map { text in
            let account = String(text.prefix { $0 != "/" })
            return ((try? StableName.account(typed: account)) ?? account) + text.drop { $0 != "/" }
        }
    }

    @OptionGroup var episode: EpisodeOptions

    @Option(
        name: .customLong("type"),
        help: ArgumentHelp(
            "The media type, such as video/mp4. Default: chosen by the ending of the name.", valueName: "type"))
    var mediaType: String?

    @Option(
        help: ArgumentHelp(
            "Let only the nodes of this list in node.yaml hold copies and know of the file. Everybody with the link can "
                + "download it. Default: every member.", valueName: "list"))
    var to: String?

    @Flag(name: .customLong("private"), help: "Keep the file private: readers need the key in its link.")
    var isPrivate = false

    @Option(
        help: ArgumentHelp(
            "When the link expires: after a time such as 12h or 30d, or on a date such as 2027-01-31. "
                + "Default: never.", valueName: "when"))
    var expires: String?

    @Option(
        help: ArgumentHelp(
            "About how much all nodes together may send to the readers of each file in a period, such as 50GB. "
                + "Default: none.", valueName: "bytes"))
    var budget: String?

    @Flag(
        help: ArgumentHelp(
            "If the same content is already posted here, replace its name, type, expiry, list, budget and number "
                + "of copies. With --private, make a new link, which keeps what you do not set anew."))
    var replace = false

    @Flag(help: "For a folder: withdraw the files that are no longer in it.")
    var delete = false

    @Option(
        help: ArgumentHelp(
            "For a folder: how long replaced and deleted files stay, or 0. Default: 1h.", valueName: "time"))
    var keep: String?

    @Flag(help: "For a folder: only name the files that would be added, changed and deleted.")
    var dryRun = false

    @OptionGroup var choices: ChoiceOptions

    @Option(
        help: ArgumentHelp(
            "Post to this node elsewhere, with the token in \(RemoteNode.tokenVariable).", valueName: "url"))
    var node: String?

    @Flag(help: "Wait until the copies are complete, and show their progress.")
    var wait = false

    @Flag(name: .customLong("json"), help: "Print JSON, for programs.")
    var json = false

    @OptionGroup var data: DataOption

    func validate() throws {
        try validateFolderOptions()
        if let replicas, !(0...PostRequest.replicasLimit).contains(replicas) {
            throw ValidationError("--replicas must be a number from 0 to \(PostRequest.replicasLimit).")
        }
        if name != nil, files.count > 1 {
            throw ValidationError("--name applies to one file, but \(files.count) are given; post them one by one.")
        }
        if let stableName, files.count > 1, node == nil || !stableName.hasSuffix("/") {
            throw ValidationError("--as applies to one file, but \(files.count) are given; post them one by one.")
        }
        if stableName != nil, isPrivate || to != nil {
            throw ValidationError("Everybody can open a stable name, so --as cannot be used with --private or --to.")
        }
        if let mediaType, !MediaType.isWellFormed(mediaType) {
            throw ValidationError("“\(mediaType.printable)” is not a media type; give one such as video/mp4.")
        }
    }

    func run() async throws {
        if let node { return try await post(to: RemoteNode(node)) }
        if isFolder, let stableName { return try await postFolder(as: stableName, to: data.daemon()) }
        var postingOptions = try postingOptions()
        let sources = try await chosen(
            among: Self.sources(files, name: name, mediaType: mediaType), at: try? data.daemon())
        // `<account>/<name>/` is a stable name too.
        let stableName = try stableName.map {
            TreePath.segments(of: $0).count == 2
                ? try StableName(checking: $0) : try Self.stableName($0, for: sources[0].name)
        }
        try episode.check(for: stableName)
        postingOptions["for"] = stableName?.account
        postingOptions["as"] = stableName?.description
        postingOptions["correction"] = episode.correction ? "1" : nil
        let longest = sources.map(\.length).max() ?? .zero
        postingOptions["budget"] = try budget.map { "\(try Self.budget($0, forFilesUpTo: longest).bytes)" }
        let daemon = try data.daemon()
        if episode.correction, let stableName, await StableNameLookup.file(named: "\(stableName)", at: daemon) == nil,
            try await daemon.answers()
        {
            throw stableName.nothingToCorrect
        }
        let interrupt = InterruptHandler { "Nothing was posted; run the command again to share it." }
        try await estimate(sources, postingOptions, daemon)
        var sender = FileSender(
            postingOptions: postingOptions, isPrivate: isPrivate, daemon: daemon, interrupt: interrupt)
        var posted: [PostedView] = []
        // A script needs the links of the posted files even if a later step fails.
        defer { if json, !posted.isEmpty { try? Terminal.printJSON(posted) } }
        var shortage: (any Error)?
        while posted.count < sources.count {
            let spentBefore = wait ? try await ReplicationWaiter.bytesSent(daemon) : .zero
            let rest = sources[posted.count...]
            let views = try await sender.postNext(of: rest)
            posted += views
            // A refused correction is not posted, and so has no link.
            for view in views where !json && !episode.correction { Terminal.print(view.link) }
            if let stableName { posted[0].stableLink = try await assign(stableName, to: views[0], daemon) }
            for (view, source) in zip(views, rest) { await remark(on: view, from: source, daemon) }
            try await remark(onNamesakesOf: views, daemon)
            interrupt.now { [view = views[views.count - 1], posted = json ? posted : []] in
                if json { try? Terminal.printJSON(posted) }
                return "“\(view.name)” is posted, and the node goes on making copies; "
                    + "`\(program) show\(daemon.option) \(view.link)` shows the progress."
            }
            if rest.startIndex == 0, let warning = await ReplicationWaiter.warning(daemon) { Terminal.remark(warning) }
            // After one shortage the exit status is settled, so further files are only posted.
            for view in views where wait && shortage == nil {
                let monitor = ReplicationWaiter(
                    file: view, spentBefore: spentBefore, isStrict: replicas != nil, daemon: daemon)
                do { try await monitor.wait() } catch { shortage = error }
            }
        }
        if let shortage { throw shortage }
    }

    private func remark(on view: PostedView, from source: PostSource, _ daemon: DaemonClient) async {
        if let claim = view.heldBack {
            return Terminal.remark(Self.sentences(keeping: claim, view, isNamed: stableName != nil))
        }
        if let budget = view.budget {
            Terminal.remark("The budget of “\(view.name)” is \(budget.summary).")
        } else if budget != nil {
            Terminal.remark("“\(view.name)” has no budget.")
        }
        if let others = view.otherClaims {
            Terminal.remark(Self.sentences(beside: others, view, isNamed: stableName != nil))
        } else if let earlier = view.earlier {
            Terminal.remark(
                replace
                    ? Self.sentences(replacing: earlier, view, option: daemon.option)
                    : Self.sentences(earlier, view, asking: source.mediaType, option: daemon.option))
            let detail: FileDetailView? = try? await daemon.ask("\(AdminAPI.Path.files)/\(view.id)")
            if to == nil, let file = detail?.file, Self.hasCopies(file) {
                Terminal.remark("Other nodes already have copies, so nothing is sent now.")
            }
        } else if let expires = view.expires {
            Terminal.remark("“\(view.name)” expires at \(HumanReadable.time(expires)).")
        }
        if let remark = Self.remark(onOtherLinksOf: view, option: daemon.option) { Terminal.remark(remark) }
    }

    private func remark(onNamesakesOf views: [PostedView], _ daemon: DaemonClient) async throws {
        let known = try await daemon.files(matching: FileSearch(names: views.map(\.name)))
        var later = Set(views.filter { $0.earlier == nil }.map(\.id))
        for view in views {
            later.remove(view.id)
            let earlier = known.filter { ($0.name == view.name || $0.otherNames != nil) && !later.contains($0.id) }
            let isCut = known.count == FileSearch.resultLimit
            if let remark = Self.remark(onNamesakesOf: view, among: earlier, isCut: isCut, option: daemon.option) {
                Terminal.remark(remark)
            }
        }
    }

    /// - Returns: the stable link.
    private func assign(_ name: StableName, to file: PostedView, _ daemon: DaemonClient) async throws -> String {
        var request = episode.request(naming: file.id, name)
        request.replacesTerms = replace ? true : nil
        let view: StableNameView = try await daemon.tell(AdminAPI.Path.names, request)
        if episode.correction {
            if !json { Terminal.print(file.link) }
            Terminal.remark("This file has taken the place of the earlier one; feeds show no new entry.")
        }
        if file.heldBack == nil {
            Terminal.remark(
                view.isHeldBack == true
                    ? "“\(name)” is held back with its episode, which is not public."
                    : "\(view.link) leads to this file until you post another one under that name.")
        }
        if let remark = view.remark { Terminal.remark(remark) }
        if view.isNewAccount == true {
            Terminal.remark(
                "The account “\(name.account)” is new; `\(program) account reset\(daemon.option) \(name.account)` "
                    + "lets somebody sign in with it.")
        }
        return view.link
    }

    static func sources(_ files: [String], name: String?, mediaType: String?) throws -> [PostSource] {
        try files.map {
            try PostSource(path: $0, name: name, mediaType: mediaType, isAmongOthers: files.count > 1)
        }
    }

    static func budget(_ text: String, forFilesUpTo length: ByteCount) throws(CommandError) -> ByteCount {
        guard text.lowercased() != "none" else { return .max }
        guard let size = ByteCount(text) else {
            throw CommandError("“\(text.excerpt)” is not a size; give one such as 50GB with --budget, or none.")
        }
        guard size > .zero, size >= length else {
            throw CommandError("A budget of \(size) does not pay for one download of \(length); give one such as 50GB.")
        }
        return size
    }

    /// The options of the posting, as parameters for the daemon.
    func postingOptions() throws -> [String: String] {
        var postingOptions: [String: String] = [:]
        postingOptions["replicas"] = replicas.map { "\($0)" }
        postingOptions["to"] = to
        postingOptions["replace"] = replace ? "1" : nil
        if let expires {
            let now = WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
            guard let time = ExpiryParser.time(in: expires, after: now) else {
                throw CommandError(
                    "“\(expires.excerpt)” is neither a time such as 12h or 30d nor a date such as 2027-01-31; give "
                        + "one with --expires.")
            }
            guard time > now else {
                throw CommandError("“\(expires.excerpt)” is in the past; give a later time or date with --expires.")
            }
            postingOptions["expires"] = "\(time.milliseconds)"
        }
        return postingOptions
    }

    /// Throws if the disk has no room.
    func estimate(lengths: [ByteCount], _ parameters: [String: String], _ daemon: DaemonClient) async throws
        -> EstimateView
    {
        let parameters = parameters.merging([
            "length": "\(lengths.reduce(.zero, +).bytes)", "files": "\(max(1, lengths.count))",
        ]) { $1 }
        let estimate: EstimateView = try await daemon.ask(AdminAPI.Path.estimate, parameters)
        if estimate.fitsDisk { return estimate }
        if try await daemon.mayHave(enoughOf: lengths, toFit: estimate.freeDisk) { return estimate }
        // With a bucket, only each single file has to fit, and the node checks that.
        guard try await (daemon.ask(AdminAPI.Path.status) as StatusView).store?.bucket != nil else {
            throw CommandError(
                "This needs \(estimate.length), but only \(estimate.freeDisk) can still be stored on this node; "
                    + "free some disk space first.")
        }
        return estimate
    }

    /// Refuses files for which there is no room, and prints what posting the files will cost.
    private func estimate(
        _ sources: [PostSource], _ postingOptions: [String: String], _ daemon: DaemonClient
    ) async throws {
        let total = sources.reduce(ByteCount.zero) { $0 + $1.length }
        var parameters = postingOptions
        // If a private file gets a new link, the nodes treat it as a new file.
        let search = FileSearch(lengths: Array(Set(sources.map(\.length)).prefix(FileSearch.resultLimit)))
        let known = try await daemon.files(matching: search).filter {
            ($0.isPrivate == true) == isPrivate && !(isPrivate && replace)
        }
        if sources.count == 1, !replace, let earlier = known.first(where: { $0.isPostedHere && $0.length == total }) {
            // Only the operator's own link passes on its terms.
            let detail: FileDetailView? = try? await daemon.ask("\(AdminAPI.Path.files)/\(earlier.id)")
            let isLinked = detail?.claims?.contains { $0.kind == .link && $0.account == nil } ?? true
            parameters["earlier"] = isLinked ? "\(earlier.id)" : nil
        }
        var estimate = try await estimate(lengths: sources.map(\.length), parameters, daemon)
        if wait || replicas != nil { estimate.waitsForReaders = nil }
        let what = sources.count == 1 ? "“\(sources[0].name)”" : "\(sources.count) files"
        let copiedLengths = Set(known.filter { $0.replicas > 0 }.map(\.length))
        let mayHaveCopies = sources.contains { copiedLengths.contains($0.length) }
        for line in Self.lines(estimate, of: what, mayHaveCopies: mayHaveCopies) { Terminal.remark(line) }
    }
}

/// Reads the time at which a posting expires.
enum ExpiryParser {
    /// Accepts a time span such as "30d", counted from now, or a date such as "2027-01-31". A date means the beginning
    /// of that day in the local time zone. Returns nil for anything else, and for times after the year 9999.
    static func time(in text: String, after now: WallTime, zone: TimeZone = .current) -> WallTime? {
        if let seconds = InviteCommand.seconds(in: text) {
            let (milliseconds, overflow) = Int64(seconds).multipliedReportingOverflow(by: 1000)
            guard !overflow, milliseconds < WallTime.latest.milliseconds - now.milliseconds else { return nil }
            return now + .milliseconds(milliseconds)
        }
        let style = Date.ISO8601FormatStyle(timeZone: zone).year().month().day()
        // The parser reads 30 February as 2 March. So the date is formatted again, and must equal the input.
        guard let date = try? Date(text, strategy: style), date.formatted(style) == text else { return nil }
        return WallTime(milliseconds: Int64(date.timeIntervalSince1970 * 1000))
    }
}
