extension Settings {
    /// The settings that a running node reloads from `node.yaml` when it gets SIGHUP.
    private static let reloadable: [Key] = [.allowance, .share, .keep, .daily, .rate, .replicas, .lists]

    private static let comparisons: [(key: Key, isEqual: @Sendable (Settings, Settings) -> Bool)] = [
        (.name, { $0.name == $1.name }),
        (.contact, { $0.contact == $1.contact }),
        (.notice, { $0.notice == $1.notice }),
        (.listen, { $0.listen == $1.listen }),
        (.url, { $0.url == $1.url }),
        (.advertise, { $0.advertise == $1.advertise }),
        (.domain, { $0.domain == $1.domain }),
        (.networkName, { $0.networkName == $1.networkName }),
        (.tls, { $0.tls == $1.tls }),
        (.tlsAuthority, { $0.tlsAuthority == $1.tlsAuthority }),
        (.acme, { $0.acme == $1.acme }),
        (.isPrivate, { $0.isPrivate == $1.isPrivate }),
        (.location, { $0.location == $1.location }),
        (.allowance, { $0.quota == $1.quota }),
        (.share, { $0.share == $1.share }),
        (.keep, { $0.keep == $1.keep }),
        (.daily, { $0.daily == $1.daily }),
        (.rate, { $0.rate == $1.rate }),
        (.timeZone, { $0.timeZone == $1.timeZone }),
        (.disk, { $0.disk == $1.disk }),
        (.replicas, { $0.replicas == $1.replicas }),
        (.isOpen, { $0.isOpen == $1.isOpen }),
        (.admitNewcomers, { $0.admitsNewcomers == $1.admitsNewcomers }),
        (.followBans, { $0.followsBans == $1.followsBans }),
        (.pulse, { $0.pulse == $1.pulse }),
        (.geo, { $0.geo == $1.geo }),
        (.trustedProxies, { $0.trustedProxies == $1.trustedProxies }),
        (.accept, { $0.policy == $1.policy }),
        (.lists, { $0.lists == $1.lists }),
        (.log, { $0.log == $1.log }),
        (.accessLog, { $0.accessLog == $1.accessLog }),
        (.metrics, { $0.metrics == $1.metrics }),
    ]

    /// Copies from `new` the settings that can change while the node runs.
    mutating func takeOver(_ new: Settings) {
        (quota, share, keep, daily, rate) = (new.quota, new.share, new.keep, new.daily, new.rate)
        (replicas, lists) = (new.replicas, new.lists)
    }

    /// The settings that differ in `new`: those that a running node can reload, and those that need a restart.
    func changes(to new: Settings) -> (reloadable: [Key], others: [Key]) {
        let changed = Self.comparisons.filter { !$0.isEqual(self, new) }.map(\.key)
        return (changed.filter(Self.reloadable.contains), changed.filter { !Self.reloadable.contains($0) })
    }
}
