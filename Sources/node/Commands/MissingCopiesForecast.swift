import Operations
import Primitives

/// Whether a file will get more copies.
enum MissingCopiesForecast: Equatable {
    /// All wanted copies exist.
    case complete
    /// Every member that may hold the file has a copy, but there are fewer members than wanted copies.
    case everywhere
    /// At least one more member can take a copy.
    case growing
    /// More copies are wanted, but the members without a copy cannot take one now.
    case stuck([MemberWithoutCopyView])

    init(_ detail: FileDetailView) {
        let file = detail.file
        if file.replicas >= file.replicasWanted {
            self = .complete
        } else if let others = detail.withoutCopy, !others.contains(where: \.canFinish) {
            self = others.isEmpty ? .everywhere : .stuck(others)
        } else {
            self = .growing
        }
    }

    /// How many of the wanted copies the present members can hold.
    static func goal(_ detail: FileDetailView) -> Int {
        let file = detail.file
        guard let others = detail.withoutCopy else { return file.replicasWanted }
        return min(file.replicasWanted, file.replicas + others.count(where: \.canFinish))
    }

    /// Says how many more copies will be available when holders that are silent now answer again. Nil if no holder is
    /// silent, if no copies are missing, or if enough other members can take the missing ones (`withoutCopy` is then
    /// nil).
    static func returning(_ detail: FileDetailView) -> String? {
        let missing = detail.file.replicasWanted - detail.file.replicas
        guard missing > 0, detail.withoutCopy != nil else { return nil }
        let away = detail.holders.filter { $0.isComplete && !$0.isAlive && !$0.isPublisher && !$0.isThisNode }
        guard !away.isEmpty else { return nil }
        return "\(min(missing, away.count)) more when \(names(away.map(\.node))) "
            + (away.count == 1 ? "answers again" : "answer again")
    }

    /// Says which members can take the missing copies, and why the others cannot.
    static func prospects(_ members: [MemberWithoutCopyView], option: String = "") -> String {
        let able = members.filter(\.canFinish)
        let receiving = able.count { $0.state == .receiving }
        let waiting = able.filter { $0.state == .waiting }
        var parts: [String] = []
        if receiving > 0 { parts.append(HumanReadable.count(receiving, "more is on its way", "more are on their way")) }
        if !waiting.isEmpty {
            let verb = waiting.count == 1 ? "takes" : "take"
            parts.append("\(waiting.count) more if \(names(waiting.map(\.node))) \(verb) it")
        }
        let stuck = members.filter { !$0.canFinish }
        return (parts + ["the rest as members join"]).joined(separator: ", ")
            + (stuck.isEmpty ? "" : "; \(reasons(stuck, option: option))")
    }

    /// Why these members take no copy, as a clause that can follow "because".
    static func reasons(_ members: [MemberWithoutCopyView], option: String = "") -> String {
        let unreachable = "others cannot reach this node at its URL (`\(program) status\(option)` says what to do)"
        let unread =
            "it when it has readers, or with what is left at the end of the period, since copies have taken their part of "
            + "this node's share (to copy it now, post it again with --wait)"
        let unpayable = "it, since the rest of this node's share would not pay for a copy"
        let unasked =
            ", since this node has nothing left for requests between nodes (after a restart, it may not know of all copies)"
        let reasons: [(isMeant: (MemberWithoutCopyView) -> Bool, one: String, many: String)] = [
            (
                { $0.obstacle == .sourceUnreached }, "cannot fetch it from here: \(unreachable)",
                "cannot fetch it from here: \(unreachable)"
            ),
            (
                { $0.obstacle == .unreached }, "cannot be reached at its URL (`\(program) status` there says why)",
                "cannot be reached at their URLs (`\(program) status` there says why)"
            ),
            ({ $0.obstacle == .outdated }, "needs an update of Potluck", "need an update of Potluck"),
            (
                { $0.obstacle == .declined },
                "declined it because its operator refuses it \(rules), and is asked again within ten minutes",
                "declined it because their operators refuse it \(rules), and are asked again within ten minutes"
            ),
            (
                { $0.obstacle == .publisherShare },
                "has reached its limit for this publisher", "have reached their limits for this publisher"
            ),
            ({ $0.obstacle == .unread }, "gets \(unread)", "get \(unread)"),
            ({ $0.obstacle == .unpayable }, "cannot get \(unpayable)", "cannot get \(unpayable)"),
            (
                { $0.obstacle == .requests }, "has nothing left for requests between nodes, or is overloaded",
                "have nothing left for requests between nodes, or are overloaded"
            ),
            ({ $0.obstacle == .sourceRequests }, "cannot be asked\(unasked)", "cannot be asked\(unasked)"),
            ({ $0.obstacle == nil && $0.state == .away }, "does not answer", "do not answer"),
            (
                { $0.state == .noAllowance }, "has too little allowance to lend",
                "have too little allowance to lend"
            ),
            (
                { $0.state == .noDisk }, "has too little room on its disk, or a faulty disk",
                "have too little room on their disks, or faulty disks"
            ),
        ]
        return reasons.compactMap { isMeant, one, many in
            let members = members.filter(isMeant)
            return members.isEmpty ? nil : "\(names(members.map(\.node))) \(members.count == 1 ? one : many)"
        }.joined(separator: ", and ")
    }

    private static let rules = "(`\(program) deny`, or “accept” or “deny” in node.yaml there)"

    /// `"m0, m1 and m2"`, or only the number if there are more than three members.
    private static func names(_ members: [NodeReference]) -> String {
        members.count <= namedLimit ? HumanReadable.list(members.map(\.shown)) : "\(members.count) members"
    }

    private static let namedLimit = 3
}
