import ArgumentParser
import Foundation
import NodeSettings
import Operations
import Primitives
import Runtime
import Transport

struct JoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Join another node's network.",
        discussion: """
            <peer> is an invite, which `\(program) invite` prints on a node of that network. If the network is open to everybody, \
            <peer> can also be the address of any of its nodes.

            Without an invite, use --ask with any link of a node. Its operator then sees your node's name, place and share, and \
            your message. Your node waits for up to 14 days, also across restarts, and joins when it is accepted.

            With --support, your node does not become a member. It holds and serves the public files of one publisher, within \
            your allowance. Give a link of that account or node, or an invite for supporters.

            If your node is running, it joins at once. Otherwise this command starts it in the foreground, and creates it \
            first if there is none. Flags for settings are saved in its node.yaml. You can start it with the same NODE_INVITE \
            each time, also while the other nodes are down.

            Other users of this machine can see the arguments of commands. To hide an invite from them, omit <peer> and \
            put the invite into the variable NODE_INVITE, or give - as <peer> and write the invite to standard input. \
            Text around the invite does no harm, nor do line breaks that a mail program has added.

            Examples:
              \(program) join potluck1…
              \(program) join 192.0.2.1:8080
              \(program) join --ask https://anna.example/show/ --message "I listen every week, and have a spare server"
              \(program) join --support https://anna.example/show/ --named
              \(program) join - < invite.txt
            """)

    @Argument(help: "An invite, <host:port>, a URL, or - for standard input. Default: NODE_INVITE.")
    var peer: String?

    @Flag(help: "Ask the operator of the node with the link <peer> to admit this node.")
    var ask = false

    @Flag(help: "Offer to serve the public files of the publisher with the link <peer>.")
    var support = false

    @Flag(help: "With --support: let that publisher's pages thank this node by its name.")
    var named = false

    @Option(help: ArgumentHelp("What to tell that operator, in up to 500 bytes.", valueName: "text"))
    var message: String?

    @Flag(help: "Stop asking.")
    var cancel = false

    @OptionGroup var options: SettingsOptions

    /// The maximum length of an invite or address in bytes. All real ones are shorter.
    static let peerLimit = 4096
    /// The maximum number of bytes that are read from standard input. An e-mail with an invite is shorter.
    private static let inputLimit = 1 << 16

    func validate() throws {
        guard !cancel || peer == nil && !ask && !support else { throw ValidationError("Use --cancel by itself.") }
        guard !(ask && support) else { throw ValidationError("Use either --ask or --support.") }
        guard message == nil || ask || support else {
            throw ValidationError("--message is only for --ask and --support.")
        }
        guard !named || support else { throw ValidationError("--named is only for --support.") }
        guard !ask || peer != nil else { throw ValidationError("Say whom to ask: give any link of that node.") }
    }

    mutating func run() async throws {
        guard !cancel else {
            let view: OwnApplicationView = try await options.data.daemon().tell(
                AdminAPI.Path.ownRequest, OwnApplicationRequest(link: nil))
            return Terminal.print("This node no longer asks “\(view.node.shown)” to be admitted.")
        }
        let peer =
            try (ask || support && peer != "-" ? peer : nil)
            ?? Self.peer(peer, environment: ProcessInfo.processInfo.environment) {
                Self.input { readLine(strippingNewline: true) }
            }
        if ask, (try? Invite(peer)) != nil {
            throw CommandError("With an invite, there is no need to ask; leave out --ask.")
        }
        if !ask, !support, Self.isBareWord(peer), await !LocalNode.canLookUp(host: peer) {
            throw Self.refusal(of: peer)
        }
        let isSupport = support || (try? Invite(peer))?.purpose == .supporter
        let goal: JoinGoal =
            isSupport
            ? .support(SupportOffer(to: peer, message: message, isNamed: named))
            : ask ? .ask(OwnApplicationRequest(link: peer, message: message ?? "")) : .join(peer)
        try PackagedService.expectNode(in: options.data)
        let daemon = try options.data.daemon()
        let data = try options.data.directory()
        let isRunning = try await daemon.answers() || LocalNode.isRunning(in: data)
        var terms: String?
        if !isRunning {
            try PackagedService.becomeUser(of: data)
            terms = try options.askQuestions()
            if !LocalNode.exists(in: data) {
                terms = [try options.settings().summary, terms].compactMap(\.self).joined(separator: " ")
            }
        }
        if !isRunning, PackagedService.runs(data) {
            if peer.hasPrefix("potluck1"), (try? Invite(peer)) == nil {
                throw CommandError("This invite is damaged or incomplete; copy it again.")
            }
            if !LocalNode.exists(in: data) {
                _ = try LocalNode.initialise(try options.settings(), overrides: options.overrides)
                if let terms { Terminal.remark(terms) }
            }
            try await PackagedService.waitUntilItRuns(daemon)
            try? await FirstSignIn.waitForCertificate(at: daemon, options.settings())
        } else if !isRunning {
            let (settings, overrides) = (try options.settings(), options.overrides)
            // The flags are saved only for an existing node. A new node gets a node.yaml that already contains them.
            let saved = LocalNode.exists(in: settings.data) ? overrides : [:]
            return try await options.data.addingOptionToErrors {
                try await LocalNode.join(goal, settings, overrides: overrides, isStanding: self.peer == nil) {
                    [terms] in
                    if let terms { Terminal.remark(terms) }
                    Task {
                        try? await FirstSignIn.waitForCertificate(at: daemon, settings)
                        if case .join = goal { await Self.checkLinks(through: daemon) }
                        await FirstSignIn.show(through: daemon, settings)
                    }
                    guard !saved.isEmpty else { return }
                    let isSaved = Settings.save(saved, in: settings.data)
                    Terminal.remark(Self.sentence(on: saved, in: settings.data, isSaved: isSaved))
                }
            }
        }
        let changes = options.overrides.isEmpty ? [:] : try options.changes(to: await daemon.ask(AdminAPI.Path.status))
        guard changes.isEmpty else {
            let file = "\(try options.data.directory())/node.yaml"
            throw CommandError(
                "The node is already running, and reads its settings only when it starts; write "
                    + "\(Settings.lines(saying: changes)) into \(file), restart the node, and join again without these "
                    + "flags.")
        }
        switch goal {
        case .ask(let request):
            Terminal.print((try await daemon.tell(AdminAPI.Path.ownRequest, request) as OwnApplicationView).sentence())
        case .support(let offer):
            Terminal.print((try await daemon.tell(AdminAPI.Path.ownSupport, offer) as SupportedView).sentence())
        case .join(let peer): try await Self.join(peer, through: daemon)
        }
        await FirstSignIn.show(through: daemon, try? options.settings())
    }

    static func join(_ peer: String, through daemon: DaemonClient) async throws {
        let invites: [InviteUsageView] = (try? await daemon.ask(AdminAPI.Path.invites)) ?? []
        let joined: JoinResult = try await daemon.tell(AdminAPI.Path.network, JoinNetworkRequest(peer: peer))
        let members = HumanReadable.count(joined.memberCount, "member", "members")
        let name = joined.peerName.printable
        Terminal.print(
            joined.wasMember
                ? "This node is already a member of that network, which has \(members)."
                : "Joined through \(name): the network has \(members).")
        if joined.hasRejoined == true {
            Terminal.remark("It has reached \(name), and has learned the members' present addresses.")
        }
        if !joined.wasMember, !invites.isEmpty {
            let count = HumanReadable.count(
                invites.count, "unused invite of this node has", "unused invites of this node have")
            Terminal.remark("\(count) ended; `\(program) invite\(daemon.option)` makes one for this network.")
        }
        if let advice = joined.advice { Terminal.print(advice) }
        if !joined.wasMember { await Self.checkLinks(through: daemon) }
    }

    private static func checkLinks(through daemon: DaemonClient) async {
        var view = try? await CheckCommand.check(daemon)
        // The members may still be learning of each other.
        if view?.wasTried == false, (try? await Task.sleep(for: .seconds(2))) != nil {
            view = try? await CheckCommand.check(daemon)
        }
        guard let view else { return }
        for line in CheckCommand.lines(view, option: daemon.option) { Terminal.remark(line) }
    }

    /// Whether the text is a bare word: not an invite, and without a dot, a port or a scheme. Such a word may still be
    /// a host name that only the local network knows.
    static func isBareWord(_ peer: String) -> Bool {
        !peer.lowercased().hasPrefix("potluck") && !peer.contains { ".:".contains($0) }
    }

    static func refusal(of word: String) -> CommandError {
        CommandError(
            "“\(word.excerpt)” is neither an invite, which begins with “potluck1”, nor the address of a node, "
                + "such as 192.0.2.1:8080.")
    }

    /// The message that says whether the flags for an existing node were saved in its `node.yaml`.
    static func sentence(on overrides: [String: String], in data: String, isSaved: Bool) -> String {
        let file = "\(data.printable)/node.yaml"
        let lines = overrides.sorted { $0.key < $1.key }.map { "'\($0.key): \($0.value)'" }.joined(separator: ", ")
        return isSaved
            ? "Saved in \(file): \(lines)."
            : "These settings apply only until the node stops; to keep them, write into \(file): \(lines)."
    }

    /// The invite or address, from the argument, standard input or the environment.
    static func peer(
        _ argument: String?, environment: [String: String], standardInput: () -> String?
    ) throws(CommandError) -> String {
        let text: String?
        switch argument {
        case "-": text = standardInput()
        case let argument?: text = argument
        case nil: text = environment["NODE_INVITE"]
        }
        let peer = Self.peer(in: text ?? "")
        guard !peer.isEmpty else {
            throw CommandError(
                "Say which network to join: give an invite or the address of a node as <peer>, in NODE_INVITE, or on the "
                    + "standard input of `\(program) join -`.")
        }
        guard peer.utf8.count <= peerLimit else {
            throw CommandError("That is too long for an invite or an address; copy it again.")
        }
        return peer
    }

    /// Reads lines until they contain an invite or an address. Does not wait for the end of the stream, because the
    /// writer may leave it open. If there is no invite or address, reads to the end, or to an empty line after the word
    /// "potluck".
    static func input(line: () -> String?) -> String? {
        var text = ""
        while text.utf8.count < inputLimit, let next = line() {
            if next.withoutOuterQuotes.isEmpty, text.contains("potluck") { break }
            text += next + "\n"
            if address(in: text) != nil || (try? Invite(text)) != nil { break }
        }
        return text.isEmpty ? nil : text
    }

    /// The invite or address in a text. If there is neither, returns the text itself, which the caller refuses.
    private static func peer(in text: String) -> String {
        if let address = address(in: text) { return address }
        if let invite = try? Invite(text) { return invite.description }
        guard let start = text.range(of: "potluck", options: .caseInsensitive)?.lowerBound else {
            return text.withoutOuterQuotes
        }
        return String(text[start...]).withoutOuterQuotes
    }

    /// The address in a text; nil unless the text consists only of an address.
    private static func address(in text: String) -> String? {
        // The text may be ASCII encoded as UTF-16, so the byte order mark and each character's zero byte are removed.
        let plain = text.filter { $0 != "\0" && $0 != "\u{FFFD}" }.withoutOuterQuotes.asciiFolded
        let word = plain.trimmingCharacters(in: CharacterSet(charactersIn: "<>\"'.,;"))
        if word.contains("://") { return word.contains(where: \.isWhitespace) ? nil : word }
        if IPAddress(word) != nil { return word.contains(":") ? "[\(word)]" : word }
        guard HostAndPort(word) != nil else { return nil }
        // A host name that begins like an invite gets a scheme, so that it is not taken for an invite.
        return word.lowercased().hasPrefix("potluck") ? "http://" + word : word
    }
}
