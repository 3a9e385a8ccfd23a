internal import Allowance
internal import Catalogue
internal import Overlay
internal import Primitives
internal import Routing
internal import Serving

/// Checks `CheckedPromise.servedAsAlone`.
extension VirtualNetwork {
    /// For so long, a publisher may not know of a holder's failure.
    private static let detection = Duration.seconds(30)

    /// Runs whenever a request ends, even if the reader then opens its link again.
    mutating func checkFailure(of client: VirtualClient, _ outcome: VirtualClient.Outcome) {
        switch outcome {
        case .served, .gaveUp: return
        // A download that has begun breaks off only by a crash or on a bad path.
        case .cutOff where client.transfer != nil: return
        // A browser does not verify what a member sends.
        case .spoilt where client.isSpoilt: return
        case .notFound, .postponed, .gone, .unavailable, .spoilt, .cutOff, .misled: break
        }
        let publisher = nodes[client.entry]
        guard client.isServedAlone, publisher.acceptsClients, publisher.changedAt <= client.asked,
            !publisher.troubles.isDiskFull, let server = publisher.process?.publicServer,
            let file = server.router[client.file], file.publisher == publisher.id, file.own == .complete
        else { return }
        let cost = ByteCount(client.bytes(of: file.length).count) + Self.headCost + client.handshake
        let forChecksums = min(server.withheld(from: file.id, for: .serving), publisher.share / 20)
        let left = server.meter.usage.promise - forChecksums - cost
        var quotas = publisher.quotas
        // Lending, copies and checksums can cost readers. The limits on groups of readers apply without a network too.
        guard left >= .zero, limit(on: client, at: currentRun(of: client.entry), by: &quotas) == nil,
            !isRiskOfRedirect(outcome, for: client, leaving: left)
        else { return }
        judge(
            .servedAsAlone, at: client.entry,
            "leaves a reader of \(file.id.brief) with \(outcome), although it would have served that reader alone")
    }

    /// Whether the holder is the first doubtful one (Sources/Design/Routing.md#reach), cannot send the reader back from `https` to
    /// `http`, or has failed unnoticed.
    /// - Parameter left: what the publisher could still send after serving the reader.
    private func isRiskOfRedirect(_ outcome: VirtualClient.Outcome, for client: VirtualClient, leaving left: ByteCount)
        -> Bool
    {
        // A reader who cannot follow has never come to the holder.
        guard let redirect = client.redirect, ![client.entry, client.missed].contains(redirect.node),
            !client.forgetsRange
        else { return false }
        if case .misled = outcome { return false }
        let (publisher, holder) = (nodes[client.entry], nodes[redirect.node])
        if client.isFirewalled, !holder.machine.hasStandardPort {
            return client.missed.map { nodes[$0].machine.hasStandardPort } != false
                && (left < publisher.share / 8 || !publisher.uplink.ids.isEmpty)
        }
        if case .unavailable = outcome, redirect.isSecure, publisher.machine.schemes == .http { return true }
        if redirect.at - holder.changedAt < Self.detection { return true }
        // A node that has used up its allowance for checks learns of a failure from the reader who comes back.
        guard !holder.acceptsClients, let seen = publisher.process?.overlay.routingNode(holder.id) else { return false }
        return seen.isAlive && !seen.isSilent && !seen.isPassedOver
    }
}
