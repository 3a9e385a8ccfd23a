import Primitives

/// Something that needs the operator's attention.
public struct Problem: Codable, Equatable, Sendable {
    /// The same for as long as the problem lasts, even if its sentence changes.
    public let key: String
    public let sentence: String
    /// What to say when it is over.
    public let end: String
    /// Where the owner can deal with it on the website.
    public let page: Page?

    public enum Page: String, Codable, Sendable { case settings, readers, network }

    /// What has to be remembered once the operator is told. The sentence may have the addresses of readers.
    public var withoutSentence: Problem { Problem(key, "", end: end) ?? self }

    init?(_ key: String, _ sentence: String?, end: String, page: Page? = nil) {
        guard let sentence else { return nil }
        (self.key, self.sentence, self.end, self.page) = (key, sentence, end, page)
    }
}

/// The status as programs get it: its fields, and the whole list of `problems`.
public struct StatusWithProblems: Codable, Sendable {
    private enum CodingKeys: String, CodingKey { case problems }

    private let status: StatusView
    private let problems: [Problem]

    public init(_ status: StatusView, _ problems: [Problem]) { (self.status, self.problems) = (status, problems) }

    public init(from decoder: any Decoder) throws {
        status = try StatusView(from: decoder)
        problems = try decoder.container(keyedBy: CodingKeys.self).decode([Problem].self, forKey: .problems)
    }

    public func encode(to encoder: any Encoder) throws {
        try status.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(problems, forKey: .problems)
    }
}

extension StatusView {
    /// Everything that needs attention. `status`, the website and the notifications all show this list.
    /// - Parameters:
    ///   - option: the `--data` option for suggested commands.
    ///   - addingOption: adds it to the sentence of an alert.
    public func problems(option: String = "", addingOption: (String) -> String = { $0 }) -> [Problem] {
        let alerts = troubles.compactMap {
            Problem(
                $0.kind.rawValue, "Since \(HumanReadable.time($0.since)): " + addingOption($0.sentence),
                end: $0.kind.resolvedMessage)
        }
        let banned = ban.map { Self.revocation($0, of: id, option) ?? Self.exclusion(because: $0) }
        let unconfirmed = files.unconfirmed.map {
            "\(HumanReadable.count($0, "file is", "files are")) held here for others. The node is asking other members "
                + "whether each is still offered; until one confirms it, readers are told to come back later."
        }
        let reported = reportedFiles.map {
            "\(HumanReadable.count($0.count, "file here was", "files here were")) reported by other members: "
                + "\(HumanReadable.names($0.map(\.name))). `\(program) show\(option) <file>` says why, and what you can do."
        }
        let outdated = outdatedMembers.map {
            let (runs, gets, whom) =
                $0.count == 1 ? ("runs", "it gets", "its operator") : ("run", "they get", "their operators")
            return "\(HumanReadable.list($0.map(\.shown))) \(runs) a version of Potluck older than "
                + "\(PotluckVersion.oldestMember), so \(gets) no readers and no copies; ask \(whom) for an update."
        }
        let others = [
            Problem("outdatedMembers", outdated, end: "No member needs an update any more.", page: .network),
            Problem("unconfirmedFiles", unconfirmed, end: "The files that are held here are served again."),
            Problem("reportedFiles", reported, end: "No file here is reported any more.", page: .network),
            warning(option)?.problem,
            Problem(
                "move", move?.obstacle.map(addingOption), end: "This node is in one network with its members again."),
            Problem("readersHeldBack", line?.warning, end: "This node's speed no longer holds readers back."),
        ]
        let ofPartners = (support?.problems(option: option) ?? []) + (reach?.problems(option: option) ?? [])
        let ofReaders = (unusualReaders ?? []).compactMap { $0.problem(option: option) }
        return alerts + ofReaders + [Problem("ban", banned, end: "This node is no longer excluded.")].compactMap(\.self)
            + SilentMemberAdvice(status: self, option: option).problems + others.compactMap(\.self)
            + applications(option) + ofPartners
    }

    /// Each of the first requests is a problem of its own, so that `notify` tells of it, but a flood sends few messages.
    private func applications(_ option: String) -> [Problem] {
        let (waiting, command) = (requests ?? [], "\(program) requests\(option)")
        let first = waiting.prefix(3).map {
            Problem(
                "request-\($0.id.short)",
                "A node called “\($0.name)” in \($0.origin) asks to \($0.wish), and offers \($0.offer). `\(command)` shows its "
                    + "message; answer with `\(command) --accept \($0.id.short)`, or with --decline.",
                end: "The request of “\($0.name)” no longer waits.", page: .network)
        }
        let more =
            "\(HumanReadable.count(waiting.count - first.count, "more node asks", "more nodes ask")) to join; `\(command)` lists all."
        let own = ownRequest.flatMap { $0.hasEnded ? $0.sentence(option: option) : nil }
        let rest = [
            Problem(
                "requests", waiting.count > first.count ? more : nil, end: "Few or no nodes ask to join now.",
                page: .network),
            Problem("ownRequest", own, end: "This node's earlier request to join is no longer shown."),
        ]
        return (first + rest).compactMap(\.self)
    }

    public var hasAdviceOnSilentMembers: Bool { !SilentMemberAdvice(status: self).problems.isEmpty }

    /// The forecast, unless it is among the problems.
    public var reassurance: String? { warning("")?.reassurance }

    private func warning(_ option: String) -> AllowanceWarning? {
        outlook.map {
            AllowanceWarning(
                share: share, remaining: remaining, periodEnds: periodEnds, outlook: $0, option: option, today: today,
                estimate: recovery?.isUsedEstimated == true ? used : nil)
        }
    }

    /// Says what to do if other members exclude this node because of a revoked key; nil for other bans.
    private static func revocation(_ ban: BanView, of own: NodeID, _ option: String) -> String? {
        guard ban.isRevocation == true else { return nil }
        let since = "Since \(HumanReadable.time(ban.since)): "
        guard ban.node.id == own else {
            return since + "Other members exclude this node, because \(ban.reason ?? "a key was revoked"); ask the "
                + "operator of the founder or of a deputy to readmit it with `\(program) ban --undo \(own)`."
        }
        return since + "A copy of this node has revoked its key, so other members exclude it. If that was you, stop "
            + "this node; otherwise use `\(program) renew-identity\(option)` here, which excludes the copy too."
    }

    /// Says why other members exclude this node.
    private static func exclusion(because ban: BanView) -> String {
        let reason = ban.reason.map { ", for this reason: “\($0.printable)”" } ?? ""
        return
            "Since \(HumanReadable.time(ban.since)): This node is banned from its network by “\(ban.by.shown)”\(reason). "
            + "Other members refuse its requests, and send it no readers; ask the operator of that node to lift the ban."
    }
}
