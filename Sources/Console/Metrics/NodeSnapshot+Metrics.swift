import Operations
import Primitives

extension NodeSnapshot {
    /// The node's metrics for Prometheus. Their names, labels and units stay the same in later versions.
    func metrics(_ sent: SentByteCounter) -> String {
        let (status, allowance) = (status(), allowance())
        var text = PrometheusText()
        text.add(
            "info", "The node and its version.",
            [.init(labels: [("node", status.name), ("version", status.software)], value: 1)])
        text.add("start_time_seconds", "When the node started, in Unix time.", status.startedAt.milliseconds / 1000)
        text.add(
            "troubles", "Problems that need attention now.", by: "kind", status.troubles.map { ($0.kind.rawValue, 1) })
        add(allowance, sent, to: &text)
        add(status, to: &text)
        addSpeeds(to: &text)
        addOutsideHolders(to: &text)
        return text.text
    }

    private func addOutsideHolders(to text: inout PrometheusText) {
        typealias Row = (kind: String, node: NodeReference, values: [Int64])
        let supporters: [Row] = facts.support.supporters.map {
            ("supporter", $0.node, [$0.state == .serving ? 1 : 0, Int64($0.files), $0.sent.bytes])
        }
        let mirrors: [Row] = (facts.support.mirrors ?? []).map {
            ("mirror", $0.node, [$0.state == .serving ? 1 : 0, Int64($0.files), $0.sent.bytes])
        }
        let metrics = [
            ("outside_holder_serving", "1 if a supporter or a mirror is in order and can take readers."),
            ("outside_holder_files", "The files for which it gets readers."),
            ("outside_holder_sent_bytes", "What it has sent for this node in this period."),
        ]
        for (index, (name, help)) in metrics.enumerated() {
            let samples = (supporters + mirrors).map {
                PrometheusText.Sample(
                    labels: [("kind", $0.kind), ("holder", $0.node.shown), ("id", "\($0.node.id.short)")],
                    value: $0.values[index])
            }
            text.add(name, help, samples)
        }
    }

    /// The most members whose speed is listed, since each is a time series.
    private static let speedLimit = 200

    private func addSpeeds(to text: inout PrometheusText) {
        text.add(
            "speed_bytes_per_second", "How fast this node can send; 0 if that is unknown.",
            (line.speed?.bitsPerSecond ?? 0) / 8)
        text.add(
            "speed_measured", "1 if the speed is the line's limit, 0 if the line may be faster.",
            line.speed?.isMeasured == true ? 1 : 0)
        text.add("downloads", "Downloads that are running on this node's line.", Int64(line.downloads))
        text.add(
            "readers_held_back", "1 if this node's speed has held readers back in the last ten minutes.",
            line.readersHeldBackBy == nil ? 0 : 1)
        let members = peers().compactMap { peer -> PrometheusText.Sample? in
            guard !peer.isThisNode, peer.condition != .left, let speed = peer.speed else { return nil }
            return PrometheusText.Sample(
                labels: [("member", peer.name), ("id", "\(peer.id.short)"), ("measured", "\(speed.isMeasured)")],
                value: speed.bitsPerSecond / 8)
        }
        text.add(
            "member_speed_bytes_per_second", "How fast other members can send.", Array(members.prefix(Self.speedLimit)))
    }

    private func add(_ allowance: AllowanceView, _ sent: SentByteCounter, to text: inout PrometheusText) {
        text.add(
            "sent_bytes_total", "Bytes sent over the network, headers included.", by: "traffic",
            sent.count(allowance.classes, since: allowance.periodStarts, startedAt: facts.startedAt))
        text.add("share_bytes", "How much may be sent for the network in a period.", allowance.share.bytes)
        text.add(
            "share_used_bytes", "How much of the share was sent in this period or is reserved.",
            (allowance.spent + allowance.reserved).bytes)
        text.add("share_left_for_readers_bytes", "How much readers may still download.", allowance.remaining.bytes)
        if let kept = allowance.kept, let lendable = allowance.lendable {
            text.add("share_kept_bytes", "How much is only for readers of the files posted here.", kept.bytes)
            text.add(
                "share_lendable_bytes", "How much readers of other members' files may still download.", lendable.bytes)
        }
        text.add(
            "period_end_timestamp_seconds", "When the share is renewed, in Unix time.",
            allowance.periodEnds.milliseconds / 1000)
        if let time = allowance.outlook?.usedUpAt {
            text.add(
                "share_used_up_timestamp_seconds", "When the share will run out, in Unix time; absent if it lasts.",
                time.milliseconds / 1000)
        }
        if let parts = allowance.outlook?.parts {
            text.add(
                "allowance_used_by_others_bytes", "What the rest of the machine has used in this period.",
                parts.usedByOthers.bytes)
        }
        if let savings = facts.savings {
            text.add(
                "saved_bytes", "What other nodes have sent to this node's readers in this period.", savings.saved.bytes)
        }
        if let today = allowance.today {
            text.add("daily_limit_bytes", "How much of the share may be sent in a day.", today.limit.bytes)
            text.add("daily_used_bytes", "Bytes that count against today's limit.", today.used.bytes)
        }
        if let rate = allowance.rateBitsPerSecond {
            text.add("rate_limit_bytes_per_second", "The limit on the sending rate.", rate / 8)
        }
    }

    private func add(_ status: StatusView, to text: inout PrometheusText) {
        let (members, files, server, datagrams) = (status.members, status.files, status.door, status.datagrams)
        text.add(
            "members", "Other members of the network.", by: "condition",
            [("alive", members.alive), ("slow", members.suspect), ("dead", members.dead), ("left", members.left)]
                .map { ($0, Int64($1)) })
        text.add(
            "files", "Files that are known here.", by: "copy",
            [("own", files.own), ("held", files.held), ("arriving", files.filling), ("none", files.known)]
                .map { ($0, Int64($1)) })
        text.add("stored_bytes", "The size of the complete files here.", status.stored.bytes)
        text.add("disk_free_bytes", "Free space on the disk.", status.freeDisk.bytes)
        if let room = status.roomForOthers {
            text.add("disk_room_for_copies_bytes", "Room for copies of other members' files.", room.bytes)
        }
        text.add("connections", "Open connections of readers and members.", Int64(server.connections))
        text.add("responses_total", "Responses sent.", Int64(server.responses))
        text.add(
            "refused_total", "Requests and connections that were refused.", by: "reason",
            server.refused.sorted { $0.key < $1.key }.map { ($0.key, Int64($0.value)) })
        text.add("datagrams_sent_total", "Datagrams sent.", Int64(datagrams.sent))
        text.add("datagrams_received_total", "Datagrams received.", Int64(datagrams.received))
        text.add(
            "datagrams_dropped_total", "Datagrams that were ignored.", by: "reason",
            datagrams.dropped.sorted { $0.key < $1.key }.map { ($0.key, Int64($0.value)) })
    }
}
