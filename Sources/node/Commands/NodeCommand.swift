import ArgumentParser
import Operations
import Primitives

struct NodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: program,
        abstract: "Potluck: publishers share their spare bandwidth.",
        discussion: """
            Most servers have a monthly transfer allowance that goes unused, except in the week when one of their files \
            becomes popular. The nodes of a Potluck network lend each other that allowance. You post a large file on your \
            node, and other nodes make copies. Readers open the link in a normal browser, and are sent to the fastest \
            node that has the file and enough allowance left to send it. No node ever sends more than its owner allows.

            To see whether it would help your site:
              \(program) estimate <access log>

            To start a network of your own, and let a friend join:
              \(program) init --allowance 10GB/month
              \(program) run
              \(program) invite                    prints an invite for your friend, who runs
              \(program) join <invite>

            To share a file, on the machine where your node runs:
              \(program) post holiday.mp4          prints the link to give away
              \(program) list                      lists the files that your node knows
              \(program) status                    shows how your node is doing

            To publish from your browser, and to watch your node there:
              \(program) account add --owner <name>   prints a link for your first sign-in

            To download a file from several nodes at once, with every piece verified:
              \(program) get <link>

            A node keeps all its data in one directory: ~/.local/share/potluck, unless you set --data or the variable \
            NODE_DATA. The Debian package runs a node as a service, with its data in /var/lib/potluck: create it with \
            `sudo potluck init`, and it starts by itself. Most commands can print JSON with --json. `\(program) help <command>` explains a command.
            """,
        version: PotluckVersion.version,
        groupedSubcommands: [
            CommandGroup(
                name: "RUNNING A NODE",
                subcommands: [
                    InitCommand.self, RunCommand.self, JoinCommand.self, InviteCommand.self, RequestsCommand.self,
                    SupportersCommand.self, MirrorCommand.self,
                    NetworkCommand.self,
                    BanCommand.self, LeaveCommand.self, RestartCommand.self, BackupCommand.self, RestoreCommand.self,
                    RecoveryKeyCommand.self, TakeOverCommand.self, RenewIdentityCommand.self, WebServerCommand.self,
                    StandardPortsCommand.self,
                ]),
            CommandGroup(
                name: "SHARING FILES",
                subcommands: [
                    PostCommand.self, UnpostCommand.self, ListCommand.self, ShowCommand.self, GetCommand.self,
                    ListsCommand.self, DenyCommand.self, BlockCommand.self, ReportCommand.self, AccountCommand.self,
                    SourceCommand.self, SecretsCommand.self,
                    ImportCommand.self,
                ]),
            CommandGroup(
                name: "MONITORING",
                subcommands: [
                    StatusCommand.self, PeersCommand.self, AllowanceCommand.self, WhyCommand.self, CheckCommand.self,
                    NotifyCommand.self,
                ]),
            CommandGroup(name: "SIMULATION", subcommands: [EstimateCommand.self, SimulateCommand.self]),
        ])
}
