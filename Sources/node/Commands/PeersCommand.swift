import Allowance
import ArgumentParser
import Operations
import Primitives

struct PeersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "peers",
        abstract: "List the members of the network: place, state, speed and spare capacity.",
        discussion: """
            NAME, URL and ID say what a member is called and how to reach it. To name it in other commands, use its name or \
            the first letters of its ID.

            STATE is alive, no HTTP (answers messages, but not HTTP requests), slow (to answer), not answering, left, \
            revoked (the old key of a member), or banned. Members that have left or do not answer are forgotten after \
            30 days. `\(program) ban` excludes a member at once.

            PLACE is a latitude and longitude. TO SPARE is how much the member may still send to readers, and SHARE \
            how much it may send in a whole period. ROOM is how much disk space it has left for copies of other members' \
            files. ROUND TRIP is how long a message to it and back takes. “–” means unknown.

            Other members report TO SPARE and ROOM in steps: “≥” means that they have up to a fifth more.

            SPEED is how fast the member can send. Here, “≥” means that nothing has filled its line yet, so it may be much \
            faster.

            With --invited-by, INVITED BY names the member whose invite a node joined with. If the network is open, a \
            node may have joined without one; then it is the member that admitted the node. The founder has “–”.
            """)

    @Flag(help: "Show who invited each member, instead of what it has to spare.")
    var invitedBy = false

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let option = try commonOptions.data.option()
        try await commonOptions.show(AdminAPI.Path.peers) { (peers: [PeerView]) in
            Terminal.print(invitedBy ? Self.inviters(peers) : Self.table(peers))
            for line in peers.compactMap(\.clock?.sentence) + Self.unreached(peers) + Self.readers(peers)
                + Self.remarks(peers, option: option)
            {
                Terminal.print(line)
            }
        }
    }

    /// One sentence for each member that does not answer over HTTP.
    static func unreached(_ peers: [PeerView]) -> [String] {
        peers.filter { $0.answersHTTP == false && $0.condition == .alive && $0.clock?.isBridged != false }.map { peer in
            let name = "\(peer.name.printable) (\(peer.id.short))"
            if let refusal = peer.refusal { return "\(name) gets no readers, since it \(refusal.printable)" }
            return peer.leadsElsewhere == true
                ? "\(peer.url) leads to a different server, not to \(name), so no reader is sent there. Its operator should correct "
                    + "the router or web server, so that this address leads to the node."
                : "\(name) does not answer over HTTP at \(peer.url), so no reader is sent there. Its operator should check "
                    + "whether it is running, and whether a firewall blocks it."
        }
    }

    /// Which of this node's readers each member cannot serve, and what has become of the others.
    static func readers(_ peers: [PeerView]) -> [String] {
        peers.filter { !$0.isThisNode }.flatMap { peer in
            (peer.cannotServe ?? []).map {
                "\(peer.name.printable) cannot serve \($0.readers). Its operator should \($0.remedy())."
            }
                + (peer.readers.map { ["Sent to \(peer.name.printable): \($0.summary)."] } ?? [])
        }
    }

    /// One sentence for each member that was caught lying.
    static func remarks(_ peers: [PeerView], option: String = "") -> [String] {
        peers.compactMap { peer in
            peer.misdeeds.map { misdeeds in
                "\(peer.name.printable) (\(peer.id.short)) was caught lying, with \(HumanReadable.misdeeds(misdeeds)), last at "
                    + "\(HumanReadable.time(misdeeds.lastAt)); `\(program) deny\(option) \(peer.id)` refuses the files that it "
                    + "posts."
            }
        }
    }

    /// The member's share and its period, such as "8 GB/month". If the member has a daily limit, returns that limit
    /// instead, such as "500 MB/day". Such a member reports the daily limit as its share. It lengthens the reported
    /// period until the reported bytes per day do not exceed those of its real share. For example, 8 GB a month with
    /// 500 MB a day is reported as 500 MB in two days.
    static func share(_ peer: PeerView) -> String {
        guard peer.share < BillingTerms.unlimited else { return "unlimited" }
        let (day, week, month) = (86_400, 604_800, Int(Duration.month.components.seconds))
        let isDaily = peer.periodSeconds > day && peer.periodSeconds != week && peer.periodSeconds < month
        return "\(peer.share)/\(HumanReadable.period(seconds: isDaily ? day : peer.periodSeconds))"
    }

    /// The member's state, in the same words as in `node status`.
    static func state(_ peer: PeerView) -> String {
        if peer.isThisNode { return "this node" }
        if let ban = peer.ban, ban.isRevocation == true, ban.node.id == peer.id { return "revoked" }
        if peer.ban != nil { return "banned" }
        return switch peer.condition {
        case .alive: peer.answersHTTP == false ? "no HTTP" : "alive"
        case .suspect: peer.silentSince == nil ? "slow" : "not answering"
        case .dead: "not answering"
        case .left: "left"
        }
    }

    static func table(_ peers: [PeerView]) -> Table {
        Table(
            [
                .flexible("NAME"), "STATE", "PLACE", .right("TO SPARE"), .right("SHARE"), .right("ROOM"),
                .right("SPEED"), .right("ROUND TRIP"), "URL", "ID",
            ],
            rows: peers.map { peer in
                [
                    peer.name, state(peer), peer.place?.description ?? "–",
                    peer.share >= BillingTerms.unlimited && peer.remaining != .zero
                        ? "plenty" : peer.remaining.shown(isExact: peer.isThisNode), share(peer),
                    (peer.roomForOthers ?? peer.freeDisk).shown(isExact: peer.isThisNode), peer.speed?.shown ?? "–",
                    HumanReadable.milliseconds(peer.roundTripMilliseconds), peer.url, peer.id.short.description,
                ]
            })
    }

    /// The table of members and their inviters. It is separate from the main table, to fit on a narrow terminal.
    static func inviters(_ peers: [PeerView]) -> Table {
        Table(
            [.flexible("NAME"), .flexible("INVITED BY"), "STATE", "ID"],
            rows: peers.map { [$0.name, $0.invitedBy?.shown ?? "–", state($0), $0.id.short.description] })
    }
}

extension ByteCount? {
    /// Members report sizes rounded down to a power of 2^¼, so the real size is up to a fifth larger.
    func shown(isExact: Bool) -> String {
        map { isExact || $0 == .zero ? "\($0)" : "≥ \($0)" } ?? "–"
    }
}
