import Allowance
import ArgumentParser
import Operations
import Primitives

struct BlockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "block",
        abstract: "Keep some readers away from your files, or lift their limits.",
        discussion: """
            `\(program) allowance --by reader` shows who takes most. A block also holds at the other nodes that have your \
            files. It does not apply to other publishers' files, or to traffic between nodes.

            Examples:
              \(program) block 192.0.2.0/24 --for 7d
              \(program) block --program Bytespider
              \(program) block --site ringtones.example
              \(program) block --undo 192.0.2.0/24
              \(program) block --exempt 198.51.100.0/24 --for 30d
              \(program) block --list
            """)

    @Argument(
        help: ArgumentHelp("An address, a range of addresses, a program or a referring site.", valueName: "readers"))
    var what: String?

    @Flag(name: .customLong("program"), help: "<readers> is a part of a user agent, in upper or lower case.")
    var isProgram = false

    @Flag(name: .customLong("site"), help: "<readers> is a site that links to your files; hosts below it are included.")
    var isSite = false

    @Option(
        name: .customLong("for"), help: ArgumentHelp("How long the block lasts, such as 12h or 7d.", valueName: "time"))
    var duration: String?

    @Flag(help: "Instead of blocking these addresses, let them take more than one reader may.")
    var exempt = false

    @Flag(help: "End the block or the exemption.")
    var undo = false

    @Flag(help: "List the blocks and the exemptions.")
    var list = false

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        guard !list || what == nil && duration == nil && !(undo || isSite || isProgram || exempt) else {
            throw ValidationError("--list shows all blocks; use it alone.")
        }
        guard list || what != nil else { throw ValidationError("Say whom to block, or use --list.") }
        guard !(isProgram && isSite) else { throw ValidationError("Use either --program or --site.") }
        guard !exempt || !(isProgram || isSite) else { throw ValidationError("--exempt takes only addresses.") }
        guard !undo || duration == nil else { throw ValidationError("Use either --undo or --for.") }
    }

    func run() async throws {
        let daemon = try commonOptions.data.daemon()
        guard let what else { return try show(await daemon.ask(AdminAPI.Path.blocks), Self.printList) }
        let request = BlockRequest(
            isSite ? .site : isProgram ? .program : nil, what, for: duration, isUndone: undo, isExemption: exempt)
        let phrase = undo ? nil : try request.pattern().phrase
        try show(await daemon.tell(AdminAPI.Path.blocks, request)) { view in
            guard !exempt else {
                let end = view.exemptions?.last?.until.map { " until \(HumanReadable.time($0))" } ?? ""
                return Terminal.print(
                    phrase.map { "This node does not limit readers \($0)\(end)." }
                        ?? "The exemption of “\(what.printable)” has ended.")
            }
            guard let phrase else {
                let wider = (try? request.pattern()).flatMap { own in
                    view.blocks.first { ReaderPattern($0.kind, $0.name)?.covers(own) == true }
                }
                return Terminal.print(
                    "The block of “\(what.printable)” has ended"
                        + (wider.map { ", but that of \($0.name) includes it." } ?? "."))
            }
            let end = view.blocks.last?.until.map { " until \(HumanReadable.time($0))" } ?? ""
            Terminal.print("Readers \(phrase) get none of your files\(end).")
            guard view.blocks.last?.name.hasSuffix("/0") == true else { return }
            Terminal.remark(
                "That range has every address of its kind; if you did not mean that, run the command again with --undo."
            )
        }
    }

    private func show(_ view: BlocksView, _ lines: (BlocksView) -> Void) throws {
        try commonOptions.show(view, lines: lines)
        if let warning = view.warning { Terminal.remark(warning) }
    }

    private static func printList(_ view: BlocksView) {
        let all = view.blocks.map { ($0.kind.rawValue, $0) } + (view.exemptions ?? []).map { ("exempt", $0) }
        guard !all.isEmpty else { return Terminal.print("Nobody is blocked.") }
        let rows = all.map { [$0, $1.name, $1.until.map { HumanReadable.time($0) } ?? "no end"] }
        Terminal.print(Table(["KIND", "READERS", "UNTIL"], rows: rows))
    }
}

extension HeavyReadersView {
    func print(option: String) {
        guard !rows.isEmpty else { return Terminal.print("No reader has asked for a file in this period.") }
        for kind in ReaderPattern.Kind.allCases where rows.contains(where: { $0.kind == kind }) {
            Terminal.print(
                Table(
                    [
                        .flexible(kind.title.uppercased()), .right("SENT"), .right("REDIRECTED"), .right("LENT"),
                        .right("REFUSALS"), "",
                    ],
                    rows: rows.filter { $0.kind == kind }.map {
                        [
                            $0.shownName, "\($0.sent)", "\($0.redirected)", "\($0.lent)", "\($0.refusals)",
                            $0.isBlocked ? "blocked" : "",
                        ]
                    }))
            Terminal.print("")
        }
        Terminal.remark(
            "SENT and REDIRECTED are your files, LENT those of others. `\(program) block\(option) <readers>` keeps them away from yours."
        )
    }
}
