import Edge
import Library
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import Transport

/// Adds, removes and describes this node's mirrors.
struct MirrorCommands: MirrorOperations {
    let service: MirrorService
    let library: Library
    let routing: Edge.RoutingTable
    /// Whether mirrors may have private addresses.
    let isPrivate: Bool

    private var roster: MirrorRoster { service.desk.roster }

    func views() -> [MirrorView] { library.mirrors.map(view) }

    func add(_ given: MirrorSettings) async throws -> MirrorView {
        var mirror = try given.checked()
        let files = try await library.examples(in: mirror.folder, count: MirrorTrial.fileCount)
        let addresses = await service.addresses(of: mirror)
        guard isPrivate || !addresses.contains(where: \.isPrivate) else {
            throw AdminError(
                .unusable,
                "\(mirror.name) has a private address, which readers cannot reach; for a trial, set “private: true” in node.yaml."
            )
        }
        let trial = try await MirrorTrial(of: mirror, with: files, by: service.client(of: mirror, isProbe: true))
        let referrer = [
            HeaderField(name: "User-Agent", value: "Potluck"),
            HeaderField(name: "Referer", value: "https://example.org/"),
        ]
        mirror.refusesReferrers =
            await trial.refusesReferrers(service.client(of: mirror, isProbe: true, fields: referrer)) ? true : nil
        let earlier = library.mirrors.first { $0.url == mirror.url }
        mirror.key = earlier?.key ?? Base32.encode((0..<10).map { _ in UInt8.random(in: 0 ... .max) })
        try await roster.save(resuming: mirror.url) { [mirror] mirrors in
            mirrors = mirrors.filter { $0.url != mirror.url } + [mirror]
            guard mirrors.count <= MirrorSettings.limit else {
                throw AdminError(
                    .conflict,
                    "A node has at most \(MirrorSettings.limit) mirrors; `\(program) mirror remove` makes room.")
            }
        }
        roster.change(roster.id(of: mirror, by: roster.own)) { $0.handle(.wanted, at: roster.now) }
        service.desk.forgetPaths()
        var view = view(of: mirror)
        view.place = service.place(of: mirror, among: addresses)
        let lacksIPv6 = !addresses.contains { AddressFamilies($0) == .v6 }
        view.remarks =
            try await trial.remarks + remarks(on: view, after: earlier)
            + (lacksIPv6 ? ["It has no IPv6 address, so readers who come by IPv6 go there last."] : []) + [
                "Its operator can fill it with this command, even when readers have spent your share: "
                    + library.copyingCommand(for: mirror)
            ]
        return view
    }

    func remove(_ removal: MirrorRemoval) async throws -> MirrorView {
        let view = view(of: try mirror(called: removal.mirror))
        try await roster.save { $0.removeAll { $0.url == view.mirror.url } }
        return view
    }

    func perform(_ pause: MirrorPause) async throws -> MirrorView {
        let url = try mirror(called: pause.mirror).url
        try await roster.save { mirrors in
            for index in mirrors.indices where mirrors[index].url == url {
                mirrors[index].isPaused = pause.isPaused ? true : nil
            }
        }
        return view(of: try mirror(called: url))
    }

    func copies(of id: FileID) async -> [OutsideCopyView] {
        guard let file = routing.file(id), let read = await service.desk.read(for: MirrorWish(for: file)) else {
            return []
        }
        let state = roster.state.value
        return state.machines.states(for: read).compactMap { id, copy, found in
            guard let mirror = state.settings[id], let holder = state.machines[id] else { return nil }
            var view = OutsideCopyView(
                at: NodeReference(id: id, name: mirror.name), .mirror, found.shown, isAlive: holder.report != nil)
            (view.place, view.url) = (holder.mirror?.place, mirror.url(of: copy.path))
            view.remaining = mirror.amount == nil ? nil : holder.mirror?.amount.remaining
            return view
        }
    }

    private func remarks(on view: MirrorView, after earlier: MirrorSettings?) -> [String] {
        let mirror = view.mirror
        let port = NodeURL(String(mirror.url.prefix { $0 != "/" }) + "//" + mirror.name)?.authority.port ?? 443
        return [
            [80, 443].contains(port)
                ? nil : "Some firewalls block its port, so readers who come by port 80 or 443 go there last.",
            mirror.refusesReferrers == true
                ? "It refuses links from other sites; make sure that its operator wants your readers." : nil,
            service.allowance.paysForReceiving
                ? "Since receiving is billed, most checks take only samples, which can miss a small difference." : nil,
            view.place.map {
                "It is at \($0)" + (mirror.location == nil ? "; if it is behind a CDN, give --location." : ".")
            }
                ?? "Its place is unknown, so nearer mirrors may be preferred; --location gives it one.",
            mirror.amount.map { "It is asked for at most \($0) in a period." }
                ?? earlier?.amount.map { "Its limit of \($0) is lifted." },
            mirror.isReserve == true
                ? "It gets readers only when less than a quarter of this node's share is left for them." : nil,
            earlier.flatMap { $0.folder == mirror.folder ? nil : "It is no longer a mirror for \($0.folder)." },
        ].compactMap(\.self)
    }

    private func view(of mirror: MirrorSettings) -> MirrorView {
        let id = roster.id(of: mirror, by: roster.own)
        return MirrorView(
            mirror, id: id, roster.state.withLock { $0.machines[id] }, hasOwner: library.isOwner(mirror.owner),
            at: roster.now)
    }

    private func mirror(called text: String) throws -> MirrorSettings {
        let (given, all) = (MirrorSettings(try MirrorSettings.checked(url: text), for: ""), library.mirrors)
        let rest = { (mirror: MirrorSettings) in mirror.url.drop { $0 != ":" } }
        let meant =
            all.first { $0.url == given.url }.map { [$0] }
            ?? all.filter { [rest($0), "://\($0.name)/", "://\($0.host)/"].contains(rest(given)) }
        guard meant.count == 1 else {
            let found = meant.isEmpty ? "no mirror" : "several mirrors"
            throw AdminError(
                .unusable, "This node has \(found) at “\(text.excerpt)”; give a URL from `\(program) mirror list`.")
        }
        return meant[0]
    }
}

extension MirrorCopies.State {
    fileprivate var shown: OutsideCopyView.State {
        switch self {
        case .unchecked: .unchecked
        case .checking: .checking
        case .right: .complete
        case .faulty(.missing), .faulty(.page): .missing
        case .faulty(.different): .different
        case .faulty(.refused), .faulty(.unaffordable): .refused
        }
    }
}
