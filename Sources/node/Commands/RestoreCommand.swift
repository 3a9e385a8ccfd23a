import ArgumentParser
import Foundation
import Glibc
import Operations
import Primitives
import Runtime

struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Make a node again from a backup, or with its recovery key.",
        discussion: """
            The restored node has the same identity, links and allowance as the old one. Never run both at once, or neither \
            serves files. On another machine, correct the addresses in node.yaml before you start it.

            With --from, the node comes from a member or from its store. The command asks for the key that \
            `\(program) recovery-key` has printed, or reads it from standard input. Earlier versions of the node's records \
            stay for 30 days: see --list and --choose.

            A node from a backup catches up with what has changed since, if its members or its store have that. The old node may \
            have sent data after the backup. To stay within its limits, the restored node sends nothing \
            until the next period. To avoid the wait, use --used to say how much was sent in this period. \
            `\(program) allowance` on the old machine shows that, and so do your provider's statistics.

            Examples:
              \(program) restore --from https://ben.example
              \(program) restore --from s3://radio/potluck/ --endpoint https://s3.example --keys /etc/potluck/s3.keys
              \(program) restore --used 3.2GB /media/usb/attic.tar
            """)

    @OptionGroup var data: DataOption

    @Option(
        help: ArgumentHelp(
            "How much the node has sent in this period. Default: an estimate, or for a backup its whole share.",
            valueName: "bytes"))
    var used: String?

    @Flag(help: "Keep the backup's state, although members have a newer one.")
    var noCatchUp = false

    @OptionGroup(title: "Without a backup") var vault: VaultOptions

    @Argument(help: "The backup, or - for standard input. It may be compressed.", completion: .file())
    var file: String?

    func validate() throws {
        guard (file == nil) != (vault.from == nil) else {
            throw ValidationError("Give either a backup, or --from with the URL of a member or of the store.")
        }
        guard file != nil || !noCatchUp else { throw ValidationError("--no-catch-up is only for a backup.") }
        guard [file != nil, vault.list, vault.choose != nil].count(where: \.self) <= 1 else {
            throw ValidationError("Give only one of a backup, --list and --choose.")
        }
    }

    func run() async throws {
        if vault.list { return try await vault.printVersions() }
        try PackagedService.expectNode(in: data)
        let directory = try data.directory()
        let used = try used.map { text in
            if let ambiguity = ByteCount.ambiguity(of: text) { throw CommandError("“\(text.excerpt)” \(ambiguity).") }
            guard let used = ByteCount(text) else {
                throw CommandError("“\(text.excerpt)” is not an amount; write for example --used 3.2GB.")
            }
            return used
        }
        // Files are opened before this process switches to the service's user, because that user may lack permission
        // to read them.
        let restore = try file.map(restoring(backup:)) ?? vault.restoring()
        try PackagedService.becomeUser(of: directory)
        _ = InterruptHandler {
            LocalNode.exists(in: directory)
                ? "The node is in \(directory)." : "The node is not restored; run this again."
        }
        let (node, remarks) = try await data.addingOptionToErrors { try await restore(directory, used) }
        Terminal.print("Node \(node.id) is in \(directory).")
        Terminal.remark(
            "\(node.used) count as sent in this period, which ends on \(HumanReadable.time(node.periodEnds)).")
        if node.isFigureTooLow {
            Terminal.remark(
                "That is more than --used, because the node's own records show that it had sent more. `\(program) allowance\(try data.option()) --used` takes your provider's figure later too."
            )
        }
        for sentence in remarks + node.gaps { Terminal.remark(sentence) }
        guard !PackagedService.runs(directory) else {
            try await PackagedService.waitUntilItRuns(try data.daemon())
            return Terminal.remark(
                "It is running. If its addresses have changed, correct them in \(directory)/node.yaml, and run "
                    + "`\(program) restart`.")
        }
        Terminal.remark(
            "Check the addresses in \(directory)/node.yaml, then start the node with `\(program) run\(try data.option())`."
        )
    }

    typealias Restoring =
        @Sendable (_ directory: String, _ used: ByteCount?) async throws -> (LocalNode.RestoredNode, remarks: [String])

    private func restoring(backup file: String) throws -> Restoring {
        let descriptor = file == "-" ? dup(STDIN_FILENO) : open(file, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw CommandError("\(file) cannot be read: \(String(cString: strerror(errno))).")
        }
        let source = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        return { [noCatchUp] directory, used in
            let node = try LocalNode.restore(
                source, to: directory, used: used, catchesUp: !noCatchUp,
                environment: ProcessInfo.processInfo.environment)
            let remark =
                node.hasVault && !noCatchUp
                ? used == nil
                    ? "With its whole share spent, it cannot ask what has changed since the backup, and takes no changes. To avoid that, "
                        + "say with `\(program) allowance --used` how much it has sent."
                    : "When it starts, it catches up with what has changed since the backup. Until then, files that you have withdrawn since are back."
                : "Tokens that were revoked after the backup may work again, and so may old passwords; `\(program) account list` shows them."
            let withoutVault =
                "If the node has joined a network or got a store since this backup, `\(program) restore --from` has newer records."
            return (node, [remark] + (node.hasVault ? [] : [withoutVault]))
        }
    }
}
