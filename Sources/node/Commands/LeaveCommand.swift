import ArgumentParser
import Catalogue
import Glibc
import Operations
import Primitives
import Runtime

struct LeaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Leave the network: hand over the copies held for others, and go on alone.",
        discussion: """
            To stop the node without leaving its network, stop its service or press Ctrl-C instead. On a terminal, this command \
            first explains what will change, and asks before it does anything.

            The node first hands the copies that it holds for others to other members, for as long as --within allows. Then \
            it tells the members that it leaves, and stops. From then on it is in a private network of its own. It keeps \
            its identity, its record of the allowance and the files posted here, and forgets the rest. A service starts it \
            again by itself; otherwise use `\(program) run`. You can then join another network with `\(program) join`.

            Links that begin with this node's URL stop working. Links to files posted here work again when the node runs \
            again; links to other members' files work again when it rejoins their network. Links that begin with \
            another member's URL go on working.

            Members go on serving their copies of the files posted here until the files expire. To end that, use \
            `\(program) unpost` before you leave. If you use it later, members learn of it when this node joins their network again.

            The founder of a network keeps its files, links and feeds too. But it gets a new identity and a new recovery key, \
            because the network is named after the old one; the old identity is kept next to the new one.

            If the node is stopped while it is leaving, it continues when you start it again. To stay instead, join the \
            network again with `\(program) join`.

            With --now, nothing is handed over. This also works when the node is not running or no other member answers.
            """)

    @Option(help: ArgumentHelp("How long handing over may take: a number followed by s, m, h or d.", valueName: "time"))
    var within = "10m"

    @Flag(help: "Leave at once, without handing over.")
    var now = false

    @OptionGroup var data: DataOption

    static let pollInterval = Duration.milliseconds(250)
    /// How long the node gets in addition to --within, to tell the members that it is leaving and to end its downloads.
    static let grace = Duration.seconds(60)

    func run() async throws {
        guard let seconds = now ? 0 : InviteCommand.seconds(in: within), seconds <= LeaveRequest.longestSeconds else {
            throw CommandError(
                "“\(within.excerpt)” is not a time of at most a day; give one such as 10m or 2h with --within.")
        }
        let (directory, daemon, option) = (try data.directory(), try data.daemon(), try data.option())
        if try await !daemon.answers(), LocalNode.exists(in: directory), !LocalNode.isRunning(in: directory) {
            return try leaveStopped(directory, option)
        }
        let isService = PackagedService.runs(directory)
        // If no node answers, this request throws an error that says why.
        let status: StatusView = try await daemon.ask(AdminAPI.Path.status)
        let files: [FileView] = try await daemon.ask(AdminAPI.Path.files)
        let posted = files.filter { $0.isPostedHere }
        // A node without other members cannot leave, and refuses the request.
        if status.members.known > 0 {
            try Self.warn([
                Self.remark(on: posted.map { ($0.name, $0.expires) }, option: option),
                Self.remark(onlyHere: try await Self.onlyHere(files, daemon)),
                Self.remark(onLinksAt: status.url, hasPosted: !posted.isEmpty, isService: isService), Self.losses,
                posted.contains { $0.isPrivate == true } ? Self.privateFiles : nil,
                status.networkName.map { Self.remark(onName: $0.name) },
                status.isFounder ? Self.announcedChange : nil,
            ])
        }
        if status.members.alive == 0, status.members.known > 0, seconds > 0 {
            Terminal.remark(
                "No other member answers. If one returns within \(HumanReadable.span(.seconds(seconds))), it takes over the "
                    + "copies held here; `\(program) leave\(option) --now` leaves without waiting.")
        }
        let came = try await handOver(seconds, daemon)
        try await waitForEnd(of: directory)
        // Checks that the node has left, unless the user can operate the service but cannot read its data.
        let canCheck = access(directory + "/identity.key", R_OK) == 0
        guard try !canCheck || LocalNode.isAlone(in: directory) else {
            throw CommandError(
                "The node stopped before it had left the network; start it with \(PackagedService.start(directory, option: option)), and run this command "
                    + "again.")
        }
        if status.isFounder { Terminal.remark(Self.change) }
        Terminal.print(Self.sentence(came, files, in: directory, store: status.store, isService: isService))
        guard isService else { return }
        try await PackagedService.waitUntilItRuns(daemon)
        Terminal.remark("The service has started the node again, in a private network of its own.")
    }

    private func leaveStopped(_ directory: String, _ option: String) throws {
        guard now else {
            throw CommandError(
                "The node in \(directory) is not running, so it cannot hand over its copies; start it with "
                    + "\(PackagedService.start(directory, option: option)), or leave without handing over with `\(program) leave\(option) --now`."
            )
        }
        let (isFounder, posted) = (try LocalNode.isFounder(in: directory), try LocalNode.posted(in: directory))
        // Warns only if this node can leave. Otherwise `LocalNode.leave` throws an error, and no warning is needed.
        if try !LocalNode.isAlone(in: directory) {
            try Self.warn([
                Self.remark(on: posted.map { ($0.name, $0.expires) }, option: option),
                Self.remark(onLinksAt: "this node's URL", hasPosted: !posted.isEmpty), Self.losses,
                posted.contains(where: \.file.isPrivate) ? Self.privateFiles : nil,
                isFounder ? Self.announcedChange : nil,
            ])
        }
        try LocalNode.leave(directory)
        if isFounder { Terminal.remark(Self.change) }
        Terminal.print("This node has left the network. The other members were not told, but will notice.")
    }

    /// Explains the consequences, and asks for confirmation on a terminal.
    private static func warn(_ remarks: [String?]) throws {
        for remark in remarks.compactMap(\.self) { Terminal.remark(remark) }
        guard Terminal.confirms("Leave the network?") else {
            throw CommandError("Nothing was done: this node stays in its network.", isCancellation: true)
        }
    }

    /// The maximum number of files that `onlyHere` checks. Each check costs a request to the node.
    private static let checkedLimit = 256

    /// The names of the files that are complete here and, as far as this node knows, on no other member.
    private static func onlyHere(_ files: [FileView], _ daemon: DaemonClient) async throws -> [String] {
        let rare = files.filter { file in
            // `replicas` includes the copy here, unless the file was posted here.
            file.isOffered && file.copy.state == .complete && file.replicas <= (file.isOwn ? 0 : 1)
        }
        var names: [String] = []
        for file in rare.prefix(checkedLimit) {
            // The request fails if the file was withdrawn or expired after `files` was read.
            let detail: FileDetailView? = try? await daemon.ask("\(AdminAPI.Path.files)/\(file.id)")
            let others = detail?.holders.filter { !$0.isThisNode && $0.isComplete && $0.isAlive }
            if others?.isEmpty == true { names.append(file.name) }
        }
        return names
    }

    /// Warns about files that no other member has.
    static func remark(onlyHere names: [String]) -> String? {
        guard !names.isEmpty else { return nil }
        let (it, its) = names.count == 1 ? ("it", "its") : ("them", "their")
        return "No other member has \(HumanReadable.names(names)). Unless one takes \(it) over, \(its) links stop "
            + "working when this node has left."
    }

    static let losses = "This node deletes the copies that it holds for others, and its unused invites end."
    static let privateFiles = """
        Private files stay within this network's members: their links go on working, but they get no copies in another network \
        until you post them again with --private and --to a list.
        """
    static let announcedChange = "This node founded its network, so it gets a new identity when it leaves."
    static let change = """
        This node founded the network that it left, so it has a new identity now; the old one is kept in identity.key.old-…. \
        The recovery key has changed with it: run `\(program) recovery-key` again, and make a new backup. People have to sign in \
        to its website again.
        """

    /// Explains that members go on serving the files posted here.
    static func remark(on posted: [(name: String, expires: WallTime?)], option: String = "") -> String? {
        guard let file = posted.first else { return nil }
        let ends = posted.compactMap(\.expires)
        let endless = posted.count - ends.count
        let (copies, them) =
            posted.count == 1
            ? ("a copy of “\(file.name.printable)”", "it")
            : ("copies of the \(posted.count) files posted here", "them")
        let until =
            switch endless {
            case 0: " until \(posted.count == 1 ? HumanReadable.time(ends[0]) : "they expire")"
            case posted.count: ", because \(posted.count == 1 ? "it never expires" : "they never expire")"
            default: " until they expire, and \(HumanReadable.count(endless, "of them never does", "of them never do"))"
            }
        return "After this node has left, members that have \(copies) go on serving \(them)\(until). "
            + "To end that, use `\(program) unpost\(option)` before it leaves, or after it has joined that network again."
    }

    static func remark(onName name: String) -> String {
        "New links will begin with this node's URL, and not with \(name). Earlier links with that name work only as long as the "
            + "members keep their copies. Have this node's address removed from the name's DNS, and “networkName” from its node.yaml."
    }

    /// Explains which links stop working.
    static func remark(onLinksAt url: String, hasPosted: Bool, isService: Bool = false) -> String {
        let start = isService ? "the service has started this node again, within seconds" : "you start this node"
        let until =
            hasPosted
            ? "Links to files posted here work again when \(start). Links to other files work again when it "
                + "rejoins that network."
            : "They work again when this node is in that network again."
        return
            "Links that begin with \(url) stop working. \(until) Links that begin with another member's URL go on working."
    }

    /// - Parameter files: the files that the node knew before it left.
    static func sentence(
        _ view: LeavingView, _ files: [FileView] = [], in directory: String = "", store: StoreView? = nil,
        isService: Bool = false
    ) -> String {
        let done = view.elsewhere ?? view.of - view.left
        let onlyHere = view.onlyHere ?? 0
        let lost = view.of - done - onlyHere
        let handed =
            view.of == 0
            ? "it held nothing for others"
            : done == view.of
                ? "\(HumanReadable.count(done, "file it held is", "files it held are")) still served by others"
                : "\(done) of \(HumanReadable.count(view.of, "file", "files")) it held \(done == 1 ? "is" : "are") still served by others"
                    + rest(view, lost, files)
        return "This node has left\(isService ? "" : " and stopped"); \(handed)."
            + kept(onlyHere, view, files, directory, store)
    }

    /// Names the files that exist only in this node's data directory, or in its bucket.
    private static func kept(
        _ count: Int, _ view: LeavingView, _ files: [FileView], _ directory: String, _ store: StoreView?
    ) -> String {
        guard count > 0 else { return "" }
        let named = names(of: view.onlyHereFiles ?? [], files)
        let what =
            named.isEmpty
            ? HumanReadable.count(count, "file posted here", "files posted here")
            : HumanReadable.list(named, of: count)
        let (are, remain) = count == 1 ? ("is", "remains") : ("are", "remain")
        if let store, store.files > 0 {
            return
                " No other node has \(what). Keep both \(store.bucket ?? "the bucket") and the data directory, \(directory), "
                + "which has the names of the bucket's objects."
        }
        return " \(what) \(are) only on this node, and \(remain) in its data directory, \(directory); do not delete it."
    }

    private static func names(of ids: [FileID], _ files: [FileView]) -> [String] {
        ids.compactMap { id in files.first { $0.id == id } }.map { "“\($0.name.excerpt)”" }
    }

    /// Names the files that no other member has taken over, as the end of a sentence: `"; “a.mp4” is not"`.
    private static func rest(_ view: LeavingView, _ count: Int, _ files: [FileView]) -> String {
        let onlyHere = Set(view.onlyHereFiles ?? [])
        let named = names(of: (view.leftFiles ?? []).filter { !onlyHere.contains($0) }, files).prefix(max(0, count))
        return named.isEmpty ? "" : "; \(HumanReadable.list(Array(named), of: count)) \(count == 1 ? "is" : "are") not"
    }

    /// Asks the node to leave, and shows its progress.
    private func handOver(_ seconds: Int, _ daemon: DaemonClient) async throws -> LeavingView {
        // When this function returns, Swift cancels the task that shows the progress, and waits for its end.
        async let _ = Self.showProgress(daemon)
        return try await daemon.tell(
            AdminAPI.Path.leave, LeaveRequest(withinSeconds: seconds), timeLimit: .seconds(seconds) + Self.grace)
    }

    private static func showProgress(_ daemon: DaemonClient) async {
        var (display, total) = (ProgressDisplay?.none, 0)
        while !Task.isCancelled {
            if let view: LeavingView = try? await daemon.ask(AdminAPI.Path.leave), view.of > 0 {
                // The node counts many files in steps.
                if view.of != total { display.take()?.end() }
                total = view.of
                let shown =
                    display ?? ProgressDisplay("Handing over", total: ByteCount(view.of), unit: .items("copies"))
                shown.update(ByteCount(view.of - view.left))
                display = shown
            }
            try? await Task.sleep(for: pollInterval)
        }
        display?.end()
    }

    private func waitForEnd(of directory: String) async throws {
        let start = MonotonicClock.now()
        while LocalNode.isRunning(in: directory) {
            guard MonotonicClock.now() - start < Self.grace else {
                throw CommandError(
                    "The node has left the network but does not stop; read its log, and stop it with Ctrl-C in its terminal or "
                        + "`systemctl \(PackagedService.runs(directory) ? "" : "--user ")stop potluck`.")
            }
            try await Task.sleep(for: Self.pollInterval)
        }
    }
}
