import ArgumentParser
import Operations
import Primitives
import Runtime

struct RenewIdentityCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "renew-identity",
        abstract: "Give this node a new key, and revoke the old one.",
        discussion: """
            Use this if somebody else may have a copy of the node's data directory, or of a backup. Within seconds, the \
            other members exclude every node that runs with the old key. This cannot be undone.

            The node keeps its name, its record of the allowance, its files and their links, and its bans. Members that it \
            has invited stay. Unused invites and the old recovery key end. The node gets a new ID, so members that have it on a list \
            in their node.yaml have to change that.

            A running node stops for a moment, and gives its downloads ten seconds to end. If the node is not running, the \
            members learn of the new key when it starts.

            Anybody with the old key can use this command too. If one key is renewed twice, both new nodes are excluded, \
            until the operator of the founder or of a deputy confirms one with `\(program) ban --undo <ID>`. They can also do \
            that in advance.

            The node that founded the network cannot renew its identity, because the network is named after its key. \
            It first has to hand over to a member, with `\(program) network --founder <member>`.
            """)

    @OptionGroup var commonOptions: CommonOptions

    /// How long to wait for the node's restart. This includes the time in which the node lets its downloads end.
    private static let patience = Duration.seconds(60)
    private static let pollInterval = Duration.milliseconds(100)

    func run() async throws {
        let data = commonOptions.data
        let (directory, daemon, option) = (try data.directory(), try data.daemon(), try data.option())
        let isStopped =
            try await !daemon.answers() && LocalNode.exists(in: directory) && !LocalNode.isRunning(in: directory)
        // If there is no node, this request throws an error that says so.
        let before: StatusView? = isStopped ? nil : try await daemon.ask(AdminAPI.Path.status)
        guard Terminal.confirms("Revoke this node's key for good, and give it a new one?") else {
            throw CommandError("Nothing was done: this node keeps its identity.", isCancellation: true)
        }
        let view: IdentityRenewalView
        if let before {
            view = try await daemon.tell(AdminAPI.Path.identity, [String: String]())
            try await wait(for: view.id, after: before, daemon)
        } else {
            try PackagedService.becomeUser(of: directory)
            view = try await data.addingOptionToErrors { try LocalNode.renewIdentity(in: directory) }
        }
        try commonOptions.show(view) { view in
            Terminal.print("This node has a new identity: \(view.id)")
            for remark in Self.remarks(on: view, isRunning: !isStopped, in: directory, option: option) {
                Terminal.remark(remark)
            }
        }
    }

    /// Advice for the operator.
    static func remarks(on view: IdentityRenewalView, isRunning: Bool, in data: String = "", option: String = "")
        -> [String]
    {
        var remarks = [
            isRunning
                ? "The members that this node reaches exclude the old key (\(view.previous.short)) within seconds."
                : "The members exclude the old key (\(view.previous.short)) once you start this node with "
                    + "\(PackagedService.start(data, option: option)).",
            "If the old key was stolen, ask the founder's operator to confirm the new one with "
                + "`\(program) ban --undo \(view.id)`, so that the thief cannot dispute it.",
            "The old recovery key and unused invites have ended, and people have to sign in to the website again. Run "
                + "`\(program) recovery-key\(option)`, and make a new backup.",
        ]
        if view.wasDeputy {
            remarks.append(
                "This node is no longer a deputy, so other members do not follow its bans until the founder's operator "
                    + "uses `\(program) network --add-deputy \(view.id)`.")
        }
        if view.privateFiles > 0 {
            remarks.append(
                "A copy of the data directory has the links to "
                    + "\(HumanReadable.count(view.privateFiles, "private file", "private files")); "
                    + "`\(program) post\(option) --private --replace <file>` ends such a link.")
        }
        return remarks
    }

    /// Returns when the node runs with the new ID.
    private func wait(for id: NodeID, after before: StatusView, _ daemon: DaemonClient) async throws {
        let start = MonotonicClock.now()
        while MonotonicClock.now() - start < Self.patience {
            try await Task.sleep(for: Self.pollInterval)
            // The request fails until the node has started again.
            guard let now: StatusView = try? await daemon.ask(AdminAPI.Path.status) else { continue }
            if now.id == id { return }
            guard now.startedAt == before.startedAt else {
                throw CommandError("The node has started again with its old identity; its log says why.")
            }
        }
        throw CommandError("The node has stopped, but does not answer again; its log says why.")
    }
}
