internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing

/// A publisher's side of its mirrors, as in `MirrorDesk` and `MirrorService`.
extension VirtualNetwork {
    private static let mirroredFolder = "files/"

    mutating func beginMirrors(at run: Run) {
        let before = nodes[run.node].mirrors
        nodes[run.node].mirrors.machines.all = before.indices.map { index in
            let (node, stored) = (nodes[index], before.machines[nodes[index].id]?.mirror)
            let settings = node.machine.role.mirror
            var mirror = OutsideHolder.Mirror(
                MirrorAmount(limit: settings?.amount, used: stored?.amount.used ?? .zero),
                checked: stored?.copies.checked ?? [])
            mirror.place = node.place
            var entry = Mirrors.Entry(
                OutsideHolder(node.id, mirror, at: now), of: Self.mirroredFolder, by: nodes[run.node].id,
                isReserve: settings?.isReserve == true)
            entry.hasHTTPS = node.machine.schemes != .http
            return entry
        }
    }

    @discardableResult
    func changeMirror<Value>(_ index: Int, at run: Run, _ body: (inout OutsideHolder) -> Value) -> Value? {
        let value = nodes[run.node].mirrors.machines.change(nodes[index].id, body)
        if let node = nodes[run.node].mirrors.machines[nodes[index].id]?.routingNode(at: nodes[index].card.value.url) {
            route(.mirror(node), to: index, at: run)
        }
        return value
    }

    /// Lets the waiting readers go on, and sends the requests that are due.
    mutating func askMirrors(at run: Run) {
        guard !nodes[run.node].mirrors.indices.isEmpty, let period = nodes[run.node].process?.publicServer.period else {
            return
        }
        if exchange(&nodes[run.node].mirrors.period, with: period) != period {
            for index in nodes[run.node].mirrors.indices {
                changeMirror(index, at: run) {
                    $0.mirror?.amount = MirrorAmount(limit: nodes[index].machine.role.mirror?.amount)
                }
            }
        }
        for id in exchange(&nodes[run.node].mirrors.waiting, with: []) { continueSearch(of: id, at: run) }
        for index in nodes[run.node].mirrors.indices {
            while case .request(let request)?? = changeMirror(index, at: run, { $0.next(at: now) }) {
                let (answer, time) = answer(request, atMirror: index, to: run)
                schedule(.outside(.answered(index, request, answer), run), after: time)
            }
        }
    }

    /// The mirrors that the router may choose for a reader; nil if the reader has to wait, and is then decided on anew.
    mutating func findMirrors(for id: ClientID, at run: Run) -> [RoutingMirror]? {
        guard !nodes[run.node].mirrors.indices.isEmpty, let client = clients[id], let process = nodes[run.node].process
        else { return [] }
        if let search = client.mirrorSearch {
            return search.offers.compactMap(\.forRouter).map {
                RoutingMirror($0.id, isChecked: $0.isChecked && !search.failed.contains($0.id), isReserve: $0.isReserve)
            }
        }
        guard let file = process.publicServer.router[client.file], !file.id.isPrivate,
            file.permittedServers == .network, !client.isCrawler
        else { return [] }
        var read = Mirrors.Read(of: file, at: Self.mirroredFolder + file.id.brief)
        (read.share, read.remaining) = (
            nodes[run.node].share, limit(on: client, at: run) == nil ? process.publicServer.meter.usage.promise : .zero
        )
        (read.reader, read.isSecure) = (client.groups(atPublisher: true)[.address], client.isSecure)
        guard read.length > Router.smallResponse || read.isScarce else { return [] }
        nodes[run.node].mirrors.machines.note(read, at: now)
        let search = MirrorSearch(began: now, read: read, phase: .finding(until: now + Mirrors.timeout(for: read)))
        clients[id]?.mirrorSearch = search
        wait(id, atMost: Mirrors.timeout(for: read), at: run)
        return nil
    }

    /// Returns false if the chosen holder is no mirror.
    mutating func confirmMirror(_ holder: NodeID, for id: ClientID, at run: Run) -> Bool {
        guard let offer = clients[id]?.mirrorSearch?.offers.first(where: { $0.id == holder }),
            let since = changeMirror(index(of: holder), at: run, { $0.confirm(offer.copy, at: now) })
        else { return false }
        let patience = nodes[run.node].mirrors.machines[holder]?.probePatience ?? .zero
        let end = now + patience
        clients[id]?.mirrorSearch?.phase = .confirming(offer, since: since, until: end)
        wait(id, atMost: patience, at: run)
        return true
    }

    private mutating func wait(_ id: ClientID, atMost timeout: Duration, at run: Run) {
        nodes[run.node].mirrors.waiting.append(id)
        for pause in [.zero, timeout] { schedule(.outside(.askMirrors, run), after: pause) }
    }

    private mutating func continueSearch(of id: ClientID, at run: Run) {
        guard var search = clients[id]?.mirrorSearch else { return }
        let node = nodes[run.node]
        switch search.phase {
        case .found: return
        case .finding(let until):
            var again = search.read
            again.size = .zero
            node.mirrors.machines.note(again, at: now)
            if now < until, node.mirrors.machines.isWorthWaiting(again, at: now) {
                return node.mirrors.waiting.append(id)
            }
            search.offers = node.mirrors.machines.offers(for: again, at: now)
        case .confirming(let offer, let since, let until):
            let isConfirmed = node.mirrors.machines[offer.id]?.isConfirmed(offer.copy, since: since)
            if now < until, isConfirmed == nil { return node.mirrors.waiting.append(id) }
            if isConfirmed == true,
                changeMirror(
                    index(of: offer.id), at: run,
                    { $0.admit(search.read.reader, for: search.read.size, of: offer.copy) }) == true
            {
                return redirect(id, to: offer.id, at: run)
            }
            search.failed.insert(offer.id)
        }
        search.phase = .found
        clients[id]?.mirrorSearch = search
        decide(id, at: run)
    }
}
