import NodeSettings
import Operations
import Primitives
import Runtime

/// Ends `init` and `join` with the two secrets that a new owner needs. Without a terminal they could land in a log, so nothing is printed.
enum FirstSignIn {
    private static let certificatePatience = Duration.seconds(30)

    /// For a new node that does not run yet.
    static func show(for settings: Settings) throws {
        guard Terminal.canAsk else { return }
        let (key, link) = try LocalNode.welcomeOwner(settings)
        show(key: key, link: link, condition: "Once the node runs, open")
    }

    /// Does nothing if the node has an owner, or has shown its key before. A failure does not undo the command's work.
    static func show(through daemon: DaemonClient, _ settings: Settings?) async {
        guard Terminal.canAsk else { return }
        do {
            let accounts: [AccountView] = try await daemon.ask(AdminAPI.Path.accounts)
            let status: StatusView = try await daemon.ask(AdminAPI.Path.status)
            guard status.recovery?.isKeyShown == false, !accounts.contains(where: { $0.role == .owner }) else { return }
            let owner: AccountView = try await daemon.tell(AdminAPI.Path.accounts, AccountRequest(.welcome, name: ""))
            let view: RecoveryKeyView = try await daemon.tell(AdminAPI.Path.recoveryKey, [String: String]())
            let server = settings?.url?.hasPrefix("https:") == true ? WebServer.installed : nil
            let condition = server.map {
                "Give \($0) the configuration that `\(program) web-server \($0)\(daemon.option)` prints. Then open"
            }
            show(key: view.key, link: owner.link ?? "", condition: condition ?? "Open")
        } catch {
            Terminal.remark(
                "To finish, run `\(program) recovery-key\(daemon.option)` and `\(program) account add\(daemon.option) --owner <name>`."
            )
        }
    }

    /// For a node that has just been created, so that its first links have https.
    static func waitForCertificate(at daemon: DaemonClient, _ settings: Settings) async throws {
        guard Terminal.canAsk, settings.acme.isAgreed, !settings.isPrivate else { return }
        var status: StatusView = try await daemon.ask(AdminAPI.Path.status)
        var isSecure: Bool { (status.secureURL ?? status.url).hasPrefix("https:") }
        var alert: Alert? { status.troubles.first { $0.kind == .certificate } }
        guard !isSecure else { return }
        Terminal.remark("Asking for a certificate for https…")
        let end = ContinuousClock.now + certificatePatience
        while !isSecure, alert == nil, .now < end {
            try await Task.sleep(for: .milliseconds(500))
            status = try await daemon.ask(AdminAPI.Path.status)
        }
        guard !isSecure else { return }
        Terminal.remark(
            alert?.sentence
                ?? "There is none yet, so links begin with http. Open port 80 in your firewall, and run `\(program) restart\(daemon.option)`."
        )
    }

    private static func show(key: String, link: String, condition: String) {
        let lines = [
            "", "This is the node's recovery key. Keep it away from this machine, and show it to nobody:", "",
            "  \(key)", "",
            "\(condition) this link to choose your name and password as the node's owner. It works once, within a week:",
            "",
            "  \(link)", "", tunnelAdvice(for: link),
        ]
        for case let line? in lines { Terminal.remark(line) }
        guard link.hasPrefix("http:") else { return }
        Terminal.remark(
            "Once it has a certificate, `\(program) account add --owner <name>` prints a link that works from everywhere."
        )
    }

    /// Nil if the link works from everywhere.
    static func tunnelAdvice(for link: String) -> String? {
        guard link.hasPrefix("http:"), let port = link.split(separator: "/")[1].split(separator: ":").last else {
            return nil
        }
        return "The node has no certificate for https, so the link works only on this machine. From another one, "
            + "first run `ssh -L \(port):localhost:\(port) <this machine>`."
    }
}
