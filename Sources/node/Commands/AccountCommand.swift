import ArgumentParser
import Operations
import Primitives

struct AccountCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "account",
        abstract: "Manage the accounts with which people publish from their browser.",
        discussion: """
            Your node has a website at its own address. With an account, you can upload files there, offer podcast \
            feeds, and see download counts. An owner can also watch and operate the node, and invite publishers. \
            People can sign in over https, and on the node's own machine also over http.

            Examples:
              \(program) account add anna                 prints a link at which Anna chooses her password
              \(program) account add ben --disk 5GB --allowance 10GB
              \(program) account list
              \(program) account reset anna               if she has forgotten her password
              \(program) account token anna               lets a build job publish for her
              \(program) account remove ben
            """, subcommands: [List.self, Add.self, Reset.self, Remove.self, Token.self], defaultSubcommand: List.self)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the accounts, and what they use.")

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let option = try commonOptions.data.option()
            try await commonOptions.show(AdminAPI.Path.accounts) { (accounts: [AccountView]) in
                guard !accounts.isEmpty else {
                    return Terminal.remark(
                        "This node has no accounts; create yours with `\(program) account add\(option) --owner <name>`."
                    )
                }
                Terminal.print(AccountCommand.table(accounts))
            }
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create an account, and print a link at which its password can be set once.",
            discussion:
                "The account is a publisher, unless you add --owner, or the node has neither an owner nor an unused link for one. "
                + "For a build job, use `\(program) account token` instead.")

        @Argument(help: "The account's name. Its links have it in letters from a to z, digits and hyphens.")
        var name: String

        @Flag(help: "Let the account operate the node.")
        var owner = false

        @Option(help: ArgumentHelp("How large its files may be together. Default: unlimited.", valueName: "bytes"))
        var disk = ""

        @Option(
            help: ArgumentHelp(
                "How much this node may send for its files in a period. Default: unlimited.", valueName: "bytes"))
        var allowance = ""

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let limits = AccountLimits(
                disk: try AccountLimits.limit(in: disk), allowance: try AccountLimits.limit(in: allowance))
            try await perform(
                AccountRequest(.add, name: name, role: owner ? .owner : nil, limits: limits), commonOptions)
        }
    }

    struct Reset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "End an account's password, sessions and tokens, and print a link for a new password.")

        @Argument(help: "The account's name.")
        var name: String

        @Flag(help: "Also let the account operate the node.")
        var owner = false

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            try await perform(AccountRequest(.reset, name: name, role: owner ? .owner : nil), commonOptions)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove an account with its tokens, pages, feeds, paths and stable names. Its files stay posted.")

        @Argument(help: "The account's name.")
        var name: String

        @Flag(name: .shortAndLong, help: "Do not ask first.")
        var yes = false

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let daemon = try commonOptions.data.daemon()
            let account = try StableName.account(typed: name)
            if let tree = try? await daemon.change([], ["folder": account]) {
                let names = try await (daemon.ask(AdminAPI.Path.names) as [StableNameView]).filter {
                    $0.name.hasPrefix(account + "/")
                }
                let paths =
                    tree.others > 0 ? ["\(HumanReadable.count(tree.others, "path", "paths")) below \(tree.link)"] : []
                Terminal.remark("These addresses stop working:")
                for line in [tree.link, tree.link + StableName.feed] + paths + names.prefix(20).map(\.link) {
                    Terminal.remark("  " + line)
                }
                if names.count > 20 { Terminal.remark("  and \(names.count - 20) more stable names") }
                guard yes || Terminal.confirms("Remove the account “\(account)”?") else {
                    throw CommandError("Nothing was removed.", isCancellation: true)
                }
            }
            try await perform(AccountRequest(.remove, name: name), commonOptions)
        }
    }

    struct Token: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print a new token, with which a program can publish for one account.",
            discussion:
                "It is for `\(program) post --node` and `curl -T`, and holds until you revoke it or reset the account. "
                + "A missing account is created as a publisher.")

        @Argument(help: "The account's name.") var name: String
        @Flag(help: "List the IDs of the account's tokens instead.") var list = false
        @Option(help: ArgumentHelp("End this token instead.", valueName: "token or ID")) var revoke: String?
        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let request = TokenRequest(revoke != nil ? .revoke : list ? .list : .add, account: name, token: revoke)
            try commonOptions.show(await commonOptions.data.daemon().tell(AdminAPI.Path.tokens, request)) {
                (tokens: [TokenView]) in
                guard let first = tokens.first else { return Terminal.remark("This account has no tokens.") }
                switch request.action {
                case .list:
                    Terminal.print(
                        Table(["ID", "CREATED"], rows: tokens.map { [$0.id, HumanReadable.time($0.createdAt)] }))
                case .revoke: Terminal.print("The token \(first.id) is revoked.")
                case .add:
                    Terminal.print(first.token ?? "")
                    if first.isNewAccount == true {
                        Terminal.remark("There was no account “\(name)”, so it has been created.")
                    }
                    Terminal.remark(
                        "This token has the ID \(first.id), and is shown only once. With it in \(RemoteNode.tokenVariable), "
                            + "`\(program) post --node \(first.node)` publishes files and folders for the account “\(name)”."
                    )
                }
            }
        }
    }

    private static func perform(_ request: AccountRequest, _ options: CommonOptions) async throws {
        let daemon = try options.data.daemon()
        let account: AccountView = try await daemon.tell(AdminAPI.Path.accounts, request)
        try options.show(account) { account in
            defer { for sentence in account.ended ?? [] { Terminal.remark(sentence) } }
            guard let link = account.link, let expires = account.linkExpires else {
                let files = HumanReadable.count(account.files, "file stays", "files stay")
                let advice = " Its \(files) posted until you use `\(program) unpost\(daemon.option)`."
                return Terminal.print(
                    "The account “\(account.name)” is removed, with its pages, feeds, paths and stable names."
                        + (account.files > 0 ? advice : ""))
            }
            Terminal.print(link)
            Terminal.remark(
                "With this link, the \(account.role.rawValue) “\(account.name)” chooses a password. It works once, "
                    + "until \(HumanReadable.time(expires)).")
            if request.action == .add, account.role == .publisher, account.limits == AccountLimits() {
                Terminal.remark("The account may use all of this node's disk and share; the page Accounts sets limits.")
            }
            if let advice = FirstSignIn.tunnelAdvice(for: link) { Terminal.remark(advice) }
        }
    }

    static func table(_ accounts: [AccountView]) -> Table {
        func amount(_ used: ByteCount, of limit: ByteCount?) -> String { "\(used)" + (limit.map { " of \($0)" } ?? "") }
        return Table(
            [.flexible("NAME"), "ROLE", "PASSWORD", .right("FILES"), .right("STORED"), .right("SENT")],
            rows: accounts.map { account in
                [
                    account.name, account.role.rawValue, account.hasPassword ? "set" : "not set", "\(account.files)",
                    amount(account.stored, of: account.limits.disk), amount(account.sent, of: account.limits.allowance),
                ]
            })
    }
}
