import Allowance
import Primitives
import Synchronization
import Transport

extension SharedServerState {
    /// The state of the allowance, which determines how much one reader may get.
    var allowanceState: ClientQuotas.AllowanceState {
        let usage = services.allowance.usage
        let (limits, used) = (usage.limits, usage.spent + usage.reserved)
        let pause = services.untilAffordable(usage.remaining + ByteCount(1 as Int64))
        let tomorrow = limits.roomTomorrow(for: .serving, beside: used)
        let scarcity = forecast.withLock { $0.scarcity(usage, until: pause, at: services.now()) }
        return ClientQuotas.AllowanceState(
            remaining: usage.remaining, ofPeriod: limits.roomInPeriod(for: .serving, beside: used),
            scarceFor: scarcity?.secondsRoundedUp, time: services.wallTime(),
            untilPeriodEnds: services.untilPeriodEnds().secondsRoundedUp,
            renewal: tomorrow > usage.remaining
                ? ClientQuotas.Renewal(
                    pause: pause.secondsRoundedUp, remaining: tomorrow,
                    isScarce: AllowanceForecast.isLittleOfPeriod(usage))
                : nil)
    }

    /// How long this client must wait until the per-reader limit lets it download the whole file; nil if the client
    /// need not wait, or is a proxy. This call reserves nothing.
    func refusal(of file: FileID, _ length: ByteCount, to client: IPAddress) -> Duration? {
        guard settings.limitsClients, !settings.trustedProxies.contains(client) else { return nil }
        let reader = ClientQuotas.Client(address: client.household, prefix: client.sitePrefix)
        return quotas.pause(for: length.bytes, of: file, length, for: reader, allowanceState).map { .seconds($0) }
    }
}

extension Duration {
    /// Rounded up, so that a client that waits this long does not come back too early.
    var secondsRoundedUp: Int64 { max(1, (wholeMilliseconds + 999) / 1000) }
}
