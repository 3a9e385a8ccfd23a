import Foundation
import Primitives

/// The advice of `node status` on members that do not answer.
struct SilentMemberAdvice {
    let status: StatusView
    /// The `--data` option that is added to suggested commands, from `DataOption.option()`.
    var option = ""

    private static let namedLimit = 3

    var problems: [Problem] {
        [
            Problem("silentMembers", split ?? absence, end: "No member is missing any more."),
            Problem("membersWithoutHTTP", withoutHTTP, end: "The members answer over HTTP again."),
            Problem("clocks", status.clocks?.first?.sentence, end: "The clocks of the nodes agree again."),
        ].compactMap(\.self)
    }

    private var absent: [SilentMemberView] { (status.silentMembers ?? []).filter { !$0.answersDatagrams } }

    private var split: String? {
        guard status.members.known > 0 || status.isFounder else {
            return
                "This node knows no other member of its network any more, and none of their addresses. Ask one of them "
                + "for an invite and use `\(program) join\(option)`, or go on alone with `\(program) leave\(option) --now`."
        }
        let lost = absent.filter { $0.isLost == true }.map(\.node.shown)
        guard !lost.isEmpty, status.ban == nil else { return nil }
        return
            "This node has lost touch with \(HumanReadable.list(lost)) for over a month, so the network may be split. It keeps "
            + "trying \(lost.count == 1 ? "that address" : "their addresses"), one an hour. If the addresses have changed, join again with an "
            + "invite; to stop looking for a node that is gone for good, use `\(program) ban\(option) <member>`."
    }

    private var absence: String? {
        let members = status.members
        // Suspect members might just be slow to answer. `absent` contains only members that do not answer at all.
        let isAlone = members.alive == 0 && (members.suspect == 0 || absent.count == members.dead + members.suspect)
        // If all silent members have announced that they are shutting down, this node is not cut off.
        let haveStopped = absent.allSatisfy { $0.hasStopped == true } && absent.count >= members.dead + members.suspect
        if haveStopped, let first = absent.first {
            return absent.count == 1
                ? "\(first.node.shown) was stopped\(first.since.map { " at \(HumanReadable.time($0))" } ?? ""); this node goes on "
                    + "without it."
                : "\(absent.count) other members were stopped: \(named). This node goes on without them."
        }
        if isAlone || status.isCutOff == true, members.dead + members.suspect > 0 {
            // If another process runs with this node's identity, members answer that process instead. Members do not
            // answer a banned node either. Both cases have their own message.
            guard status.ban == nil, !status.troubles.contains(where: { $0.kind == .twin }) else { return nil }
            return "No other member answers, so this node may be cut off. Check whether this machine is online, "
                + "\(ways). If all that is well, the others are not running"
                + (absent.isEmpty ? "." : ": \(named).")
        }
        guard let first = absent.first else { return nil }
        guard absent.count == 1 else {
            return "\(max(absent.count, members.dead)) other members do not answer: \(named). Check whether they are "
                + "running, or ask their operators; this node goes on without them."
        }
        return "\(first.node.shown) has not answered\(since(first)). Check whether it is running, or ask its operator; "
            + "this node goes on without it."
    }

    /// The addresses and ports to check. Behind a web server, the node's own port need not be open for TCP, so the
    /// advice names the node's URL instead.
    private var ways: String {
        let port = status.listen.split(separator: ":").last.map(String.init) ?? ""
        let url = URLComponents(string: status.url)
        let outside = url.map { $0.port ?? ($0.scheme == "https" ? 443 : 80) }
        guard let outside, port != "\(outside)" else {
            return "and whether its firewall and router let TCP and UDP through on port \(port)"
        }
        return "whether \(status.url) can be opened from elsewhere, and whether its firewall and router let UDP "
            + "through on port \(port)"
    }

    private var withoutHTTP: String? {
        let names = (status.silentMembers ?? []).filter(\.answersDatagrams).map(\.node.shown)
        guard let first = names.first else { return nil }
        let who = names.count == 1 ? "\(first) does" : "\(names.count) members, such as \(first), do"
        return "\(who) not answer over HTTP, so no reader is sent there; `\(program) peers\(option)` says what to do."
    }

    /// `"cellar since 2026-05-01 12:00:00Z, barn since …"`.
    private var named: String {
        let names = absent.prefix(Self.namedLimit).map { $0.node.shown + since($0) }
        let others = max(absent.count, status.members.dead) - names.count
        let rest = others > 0 ? ["and \(others) more that `\(program) peers\(option)` shows"] : []
        return (names + rest).joined(separator: ", ")
    }

    private func since(_ member: SilentMemberView) -> String {
        member.since.map { " since \(HumanReadable.time($0))" } ?? ""
    }
}
