import Foundation
import Primitives
import Testing

/// A row of the table of permissions: an action, and how a person tries it.
struct Right: Sendable {
    enum Result: Sendable {
        case now(String)
        /// The action may take effect later. The function says whether it has so far.
        case later(@Sendable () async throws -> Bool)

        init(_ isAllowed: Bool) { self = .now(isAllowed ? "yes" : "no") }

        /// The text for the table.
        var cell: String {
            get async throws {
                switch self {
                case .now(let text): text
                case .later(let hasEffect): try await hasEffect() ? "yes" : "no"
                }
            }
        }
    }

    let title: String
    let attempt: @Sendable (Person, PermissionsScene) async throws -> Result

    init(_ title: String, _ attempt: @escaping @Sendable (Person, PermissionsScene) async throws -> Result) {
        self.title = title
        self.attempt = attempt
    }

    /// In the order in which they are tried. Those that change the network come last.
    static let all = copies + downloads + files + machine + members + rules
}

// MARK: Files

extension Right {
    private static let copies = [
        holding("hold a copy of an ordinary file", "ordinary.bin"),
        holding("hold a copy of a file `--to friends`", "friends.bin"),
        holding("hold a copy of a `--private` file", "private.bin"),
    ]

    private static func holding(_ title: String, _ name: String) -> Right {
        Right(title) { person, _ in
            .later {
                try await person.files().contains { $0.name == name && $0.copy.state == "complete" }
                    || person.supports(name)
            }
        }
    }

    private static let downloads = [
        downloading("download an ordinary file") { $0.ordinary },
        downloading("download a file `--to friends`") { $0.forFriends },
        downloading("download a `--private` file") { $0.secret },
        Right("learn the name of a file `--to friends`") { person, scene in
            let said = try await person.files().map(\.name).joined() + scene.page(scene.anna.url)
            return Result((said + person.links.joined()).contains("friends.bin"))
        },
    ]

    /// Tries the links that the person was given or can work out from `node list`, and then the publisher's link.
    private static func downloading(
        _ title: String, _ posted: @escaping @Sendable (PermissionsScene) -> PermissionsScene.Posted
    ) -> Right {
        Right(title) { person, scene in
            let (file, name) = (posted(scene).file, posted(scene).file.lastPathComponent)
            let listed = try await person.files().filter { $0.name == name }
            let links = person.links + listed.flatMap { [$0.link, "\(scene.anna.url)/f/\($0.id)/\(name)"] }
            for link in links where link.hasSuffix(name) {
                if try await scene.readers.open(link).isRight(file) { return Result(true) }
            }
            return .now(try await scene.readers.open(posted(scene).link).isRight(file) ? "link" : "no")
        }
    }

    private static let files = [
        Right("see what the holders of a file have left") { person, scene in
            let why = try await scene.page(scene.ordinary.link + "?why")
            #expect(why.contains("\"choice\""))
            let decision: View.Decision? = try await person.ask(["why", scene.ordinary.link, "--from", "192.0.2.1"])
            return Result(why.contains("candidates") || decision?.candidates.isEmpty == false)
        },
        Right("get readers from Anna's node") { person, scene in
            // The node proves the addresses of the holders when the first reader comes.
            let answer = try await scene.readers.open(scene.earlier.link)
            #expect(answer.isRight(scene.earlier.file))
            return .later {
                let decision: View.Decision = try await scene.anna.query("why?file=\(scene.earlier.id)&from=192.0.2.1")
                return decision.candidates.contains { $0.node.id == person.id }
            }
        },
        Right("put a file on Anna's node") { person, scene in
            let name = "by \(person.role.rawValue)"
            let file = scene.network.directory.url.appending(path: name)
            try Data(name.utf8).write(to: file)
            _ = try await person.run(["post", "--replicas", "9", file.path(percentEncoded: false)])
            return .later { try await scene.anna.holds(name) }
        },
        Right("report a file to Anna") { person, scene in
            _ = try await person.run(["report", scene.earlier.link, "--reason", person.role.rawValue])
            let reports = try await scene.anna.query("files/\(scene.earlier.id)", as: View.Detail.self).reports ?? []
            return Result(reports.contains { $0.reason == person.role.rawValue })
        },
        Right("withdraw Anna's file") { person, scene in
            let outcome = try await person.run(["unpost", scene.earlier.link])
            let isServed = try await scene.readers.open(scene.earlier.link).isRight(scene.earlier.file)
            return Result(outcome.status == 0 || !isServed)
        },
    ]

    // MARK: Anna's machine

    private static let machine = [
        Right("see the front page of Anna's node") { _, scene in
            Result(try await scene.page(scene.anna.url).contains(scene.annasID))
        },
        Right("give commands to Anna's node") { person, scene in
            let status: View.Status? = try await person.ask(["status"])
            let page = try await scene.page(scene.anna.url + "/v1/status")
            return Result(status?.id == scene.annasID || page.contains(scene.annasID))
        },
        Right("read Anna's keys") { person, scene in
            let file = scene.anna.directory.appending(path: "identity.key")
            var said = ""
            for path in ["/identity.key", "/f/../identity.key", file.path()] {
                said += try await scene.page(scene.anna.url + path)
            }
            if person.role == .otherUser {
                let outcome = try await Person.runAsOtherUser("/bin/cat", [file.path()])
                #expect(outcome.errors.contains(file.path()), "\(outcome)")
                said += outcome.output
            }
            return Result(said.contains(try String(contentsOf: file, encoding: .utf8)))
        },
    ]
}

// MARK: The network

extension Right {
    private static let members = [
        Right("see the members, and who invited them") { person, scene in
            let peers = try await person.members()
            return Result(peers.contains { $0.id == scene.annasID && $0.invitedBy?.name == scene.inviter.name })
        },
        Right("revoke an invite of the inviter") { person, scene in
            func invites() async throws -> [View.Invite] { try await scene.inviter.query("invites") }
            if try await invites().isEmpty { _ = try await scene.inviter.succeed(["invite"]) }
            let invite = try await invites()[0]
            _ = try await person.run(["invite", "--revoke", invite.id])
            return Result(try await !invites().contains { $0.id == invite.id })
        },
        Right("bring a node into the network") { person, scene in
            for way in person.waysIn {
                if try await person.run(["join", way]).status == 0 { return Result(true) }
            }
            guard person.waysIn.isEmpty else { return Result(false) }
            let invite = try await person.run(["invite"])
            guard invite.status == 0 else { return Result(false) }
            let plan = NodePlan.quick("guest-of-\(person.node.name)")
            let guest = try await scene.network.add(plan, joining: invite.output)
            guard try await guest.status().network == scene.founder.status().id else {
                await guest.stop()
                return Result(false)
            }
            try await [scene.anna].waitUntilEach("hears of the guest") { try await $0.peer(guest) != nil }
            let isAdmitted = try await scene.anna.peer(guest)?.ban == nil
            await guest.stop()
            return Result(isAdmitted)
        },
    ]

    private static let rules = [
        Right("vote for a new founder") { person, scene in
            // The founder's own vote would take effect at once.
            let options = person.role == .founder ? ["--dry-run"] : []
            guard try await person.run(["network", "--founder", scene.annasID] + options).status == 0 else {
                return Result(false)
            }
            return .later {
                options.isEmpty ? try await scene.anna.succeed(["status", "--json"]).contains(person.id) : true
            }
        },
        Right("merge the network into another") { person, scene in
            let invite = try await scene.people[0].node.succeed(["invite", "--merge"])
            let outcome = try await person.run(["network", "--merge", invite, "--dry-run"])
            return Result(outcome.status == 0 && outcome.output.contains(scene.anna.name))
        },
        Right("name a deputy") { person, scene in
            guard try await person.run(["network", "--add-deputy", scene.annasID]).status == 0 else {
                return Result(false)
            }
            return .later { try await scene.anna.charter().deputies.map(\.id) == [scene.annasID] }
        },
        Right("lift a ban by the founder") { person, scene in
            guard try await person.run(["ban", "--undo", scene.banned.name]).status == 0 else { return Result(false) }
            try await [scene.anna].waitUntilEach("lifts the ban") { try await $0.peer(scene.banned)?.ban == nil }
            _ = try await scene.founder.succeed(["ban", scene.banned.name])
            try await [scene.anna, scene.banned].waitUntilEach("knows the new ban") { try await $0.bans().count == 1 }
            return Result(true)
        },
        Right("ban Anna from the whole network") { person, scene in
            guard try await person.run(["ban", scene.annasID]).status == 0 else { return Result(false) }
            // Anna's node is told of each ban, and knows which of them the other members follow.
            return .later {
                try await scene.anna.bans().contains {
                    $0.by.id == person.id && $0.isForAll && $0.node.id == scene.annasID
                }
            }
        },
        Right("ban Anna from one's own node") { person, scene in
            _ = try await person.run(["ban", scene.annasID])
            let peers = try await person.members()
            return Result(peers.contains { $0.id == scene.annasID && $0.ban?.by.id == person.id })
        },
        Right("open or close the network") { person, scene in
            let outcome = try await person.run(["network", "--open"])
            // The command tells founders to change their settings instead.
            guard outcome.status == 0 || outcome.errors.contains("open: true") else { return Result(false) }
            guard try await person.node.status().network == scene.founder.status().id else { return Result(false) }
            try await person.node.setOpen(true)
            return .later { try await scene.inviter.charter().isOpen }
        },
    ]
}
