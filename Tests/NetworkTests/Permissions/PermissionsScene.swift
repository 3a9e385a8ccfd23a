import Foundation
import Glibc
import Primitives
import Testing

/// The columns of the table of permissions.
enum Role: String, CaseIterable {
    case anyone, downloader
    case oldInvite = "old invite"
    case supporter, member, friend, inviter, founder, banned
    case otherUser = "other user"
}

/// Somebody who tries the actions in the table of permissions.
struct Person: Sendable {
    let role: Role
    /// The node at which this person types commands. For the other user, it is Anna's.
    let node: TestNode
    /// The ID of this person's own node.
    let id: String
    /// Links that this person was given.
    var links: [String] = []
    /// Invites and addresses with which this person can try to join.
    var waysIn: [String] = []

    func run(_ arguments: [String]) async throws -> Outcome {
        guard role == .otherUser else { return try await node.run(arguments) }
        let outcome = try await Self.runAsOtherUser(Program.path, arguments + ["--data", node.directory.path()])
        #expect(outcome.errors.contains("You may not"), "\(arguments): \(outcome)")
        return outcome
    }

    /// The output of a read-only command; nil if it fails.
    /// - Parameter path: the request that the command sends to the node.
    private func read<Value: Decodable>(_ arguments: [String], _ path: String) async throws -> Value? {
        guard role == .otherUser else { return try await node.query(path) }
        return try await ask(arguments)
    }

    func files() async throws -> [View.File] { try await read(["list"], "files") ?? [] }
    /// Whether this person's node has a file as a supporter. Such copies are not among `files`.
    func supports(_ name: String) -> Bool {
        let folder = node.directory.appending(path: "files/supported")
        let paths = (try? FileManager.default.subpathsOfDirectory(atPath: folder.path(percentEncoded: false))) ?? []
        return paths.contains { path in
            path.hasSuffix(".manifest")
                && (try? Data(contentsOf: folder.appending(path: path)))?.firstRange(of: Data(name.utf8)) != nil
        }
    }

    func members() async throws -> [View.Peer] { try await read(["peers"], "peers") ?? [] }

    /// The output of a command with `--json`; nil if the command fails.
    func ask<Value: Decodable>(_ arguments: [String]) async throws -> Value? {
        let outcome = try await run(arguments + ["--json"])
        return outcome.status == 0 ? try JSONDecoder().decode(Value.self, from: Data(outcome.output.utf8)) : nil
    }

    /// Takes root. Opens the program first, since it may be in a folder that the other user cannot enter.
    static func runAsOtherUser(_ program: String, _ arguments: [String]) async throws -> Outcome {
        let script = #"exec setpriv --reuid 65534 --regid 65534 --clear-groups /proc/self/fd/3 "$@" 3<"$0""#
        return try await Outcome.of("/bin/sh", ["-c", script, program] + arguments, environment: Program.environment)
    }
}

/// A closed network in which Anna has posted files, and one person for each role.
struct PermissionsScene: Sendable {
    struct Posted: Sendable {
        let file: URL
        let link: String

        var id: Substring { link.split(separator: "/")[3] }
    }

    let network: TestNetwork
    let anna: TestNode
    let annasID: String
    let inviter: TestNode
    let banned: TestNode
    let people: [Person]
    let readers: Readers
    /// Posted before the ban, so that the banned member has a copy too.
    let earlier: Posted
    let ordinary: Posted
    let forFriends: Posted
    let secret: Posted

    var founder: TestNode { network.founder }

    init(_ network: TestNetwork) async throws {
        let founder = network.founder
        async let starting = (
            network.add("member", invitedBy: founder), network.add("friend", invitedBy: founder),
            network.add("banned", invitedBy: founder),
            network.add(.quick("outsider"), joining: nil)
        )
        let inviter = try await network.add("inviter", invitedBy: founder)
        let annasInvite = try await inviter.succeed(["invite"])
        let anna = try await network.add(.quick("anna", "DE"), joining: annasInvite)
        let (member, friend, banned, outsider) = try await starting
        var members = [member, friend, inviter, founder, anna]
        if ReleasedProgram.previous.isThere {
            let plan = NodePlan.quick(
                "old", program: try await ReleasedProgram.previous.unpack(into: network.directory))
            members.append(try await network.add(plan, joining: try await founder.succeed(["invite"])))
        }
        let others = members.count
        try await (members + [banned]).waitUntilEach("knows all") {
            try await $0.peers().count { $0.condition == "alive" } == others + 1
        }

        let settings = anna.directory.appending(path: "node.yaml")
        let list = "\nlists: {friends: [\(try await friend.status().id)]}\n"
        try Data((try String(contentsOf: settings, encoding: .utf8) + list).utf8).write(to: settings)
        anna.signal(SIGHUP)
        func post(_ name: String, seed: UInt64, _ options: [String]) async throws -> Posted {
            let file = try network.makeFile(name, .kibibytes(16), seed: seed)
            return Posted(file: file, link: try await anna.succeed(["post", file.path()] + options))
        }
        earlier = try await post("earlier.bin", seed: 1, ["--replicas", "\(others)", "--wait"])
        _ = try await founder.succeed(["ban", banned.name])
        try await members.waitUntilEach("follows the ban") { try await $0.peer(banned)?.ban != nil }
        // More copies than the members can take, so that only the rules keep a node from getting one.
        ordinary = try await post("ordinary.bin", seed: 2, ["--replicas", "9"])
        forFriends = try await post("friends.bin", seed: 3, ["--replicas", "9", "--to", "friends"])
        secret = try await post("private.bin", seed: 4, ["--replicas", "9", "--private"])

        let expired = try await anna.succeed(["invite", "--expires", "1s"])
        let revoked = try await anna.succeed(["invite"])
        _ = try await anna.succeed(["invite", "--revoke", revoked])
        let outsidersID = try await outsider.status().id
        var people = [
            Person(role: .anyone, node: outsider, id: outsidersID, waysIn: [anna.url]),
            Person(
                role: .downloader, node: outsider, id: outsidersID,
                links: [earlier, ordinary, forFriends, secret].map(\.link), waysIn: [anna.url, ordinary.link]),
            Person(role: .oldInvite, node: outsider, id: outsidersID, waysIn: [annasInvite, revoked, expired]),
        ]
        let supporter = try await network.add(.quick("supporter"), joining: nil)
        _ = try await supporter.succeed(["join", "--support", try await anna.succeed(["invite", "--supporter"])])
        people.append(Person(role: .supporter, node: supporter, id: try await supporter.status().id))
        let roles = [(Role.member, member), (.friend, friend), (.inviter, inviter), (.founder, founder)]
        for (role, node) in roles + [(.banned, banned)] {
            people.append(Person(role: role, node: node, id: try await node.status().id))
        }
        if getuid() == 0 {
            people.append(Person(role: .otherUser, node: anna, id: outsidersID))
        } else {
            print("Only root can act as another user; leaving that column out.")
        }
        (self.network, self.anna, self.inviter, self.banned, self.people) = (network, anna, inviter, banned, people)
        annasID = try await anna.status().id
        readers = try Readers()
    }

    /// The body of the answer to a request without a signature, whatever its status.
    func page(_ url: String) async throws -> String {
        try await Outcome.of(
            "/usr/bin/curl", ["--disable", "--silent", "--path-as-is", "--max-time", "20", url],
            environment: Program.environment
        ).output
    }
}
