internal import Allowance
internal import Catalogue
internal import Overlay
internal import Primitives
internal import Routing

/// A supporter's side, as in `SupportDesk` and `SupportService`. It is a whole node, alone in a network of its own.
extension VirtualNetwork {
    /// After so long without an order, it sends all readers back.
    static let supportLease = Duration.seconds(2 * 3600)

    mutating func answerOrder(_ take: [Posting], _ dropped: [FileID], step: Int, from publisher: Run, at run: Run) {
        let node = nodes[run.node]
        guard let process = node.process, !node.troubles.isHTTPClosed, node.honesty != .namesForeignURL,
            canReach(run.node, from: publisher.node), !isLost(from: publisher.node, to: run.node)
        else { return }
        drop(dropped, atSupporter: run.node)
        node.supported = node.supported.map { old in take.first { $0.file == old.file } ?? old }
        var report = OutsideHolder.Report()
        (report.place, report.families, report.share) = (
            node.place, .v4, process.publicServer.meter.usage.limits.ceiling(.serving)
        )
        report.lendable =
            node.honesty == .understatesSpend ? report.share : node.allowance(forFilesOf: nodes[publisher.node].id)
        report.line = process.overlay.routingNode(node.id)?.line.report ?? report.line
        let known = node.supported + process.support.wanted
        report.room = node.troubles.isDiskFull ? .zero : known.reduce(node.freeDisk) { $0 - $1.length }
        let accepted = take.filter { posting in
            guard posting.length <= min(report.room, report.lendable),
                !known.contains(where: { $0.file == posting.file })
            else { return false }
            report.room -= posting.length
            return true
        }
        process.support.wanted.insert(contentsOf: accepted, at: 0)
        for posting in accepted { route(filling: posting, at: run) }
        (report.files, report.isFetching) = (node.supported.map(\.file), !process.support.wanted.isEmpty)
        report.sequences = Dictionary(uniqueKeysWithValues: node.supported.map { ($0.file, $0.sequence) })
        (process.support.orderedAt, process.support.reported) = (now, report.lendable)
        let answer = SimulationEvent.outside(.result(run.node, step: step, .ordered(report)), publisher)
        _ = sendOutside(Self.orderCost, then: answer, after: delay(from: run.node, to: publisher.node), at: run)
        if process.support.copying == nil { fetchPart(at: run) }
    }

    /// Asks for an order if one is overdue, or if the supporter lends much more than it has said.
    mutating func greetIfDue(_ run: Run) {
        guard case .supporter(let publisher) = nodes[run.node].machine.role,
            let memory = nodes[run.node].process?.support,
            canReach(publisher, from: run.node), !nodes[run.node].troubles.isHTTPClosed,
            nodes[run.node].honesty != .namesForeignURL
        else { return }
        let lendable = nodes[run.node].allowance(forFilesOf: nodes[publisher].id)
        if memory.orderedAt.map({ now - $0 > Self.supportLease / 2 }) ?? true
            || lendable / 2 > (memory.reported ?? .zero) + .mebibytes(1)
        {
            callSupporter(run.node, at: currentRun(of: publisher))
        }
    }

    /// Serves a reader, or sends it back to the publisher.
    mutating func arrive(_ id: ClientID, atSupporter run: Run) {
        let isLeased = nodes[run.node].process?.support.orderedAt.map { now - $0 < Self.supportLease } ?? false
        if isLeased { decide(id, at: run) } else { sendBack(id, from: run) }
    }

    mutating func sendBack(_ id: ClientID, from run: Run) {
        guard let publisher = nodes[run.node].machine.role.publisher else { return }
        clients[id]?.hasWaited = false
        send(id, to: publisher, from: run)
    }

    // MARK: Copies

    mutating func fetchPart(at run: Run) {
        guard let process = nodes[run.node].process, let publisher = nodes[run.node].machine.role.publisher else {
            return
        }
        process.support.copying = process.support.fills.next(else: process.support.wanted.first, at: now)
        guard let copying = process.support.copying else { return }
        numbers += 1
        let id = PieceFetchID(UInt64(numbers))
        process.publicServer.fetches.insert(id)
        let arrival = SimulationEvent.fetch(id, copying.posting.file, pieces: copying.pieces, by: run, from: publisher)
        if !sendOutside(Self.headCost, then: arrival, after: delay(from: run.node, to: publisher), at: run) {
            schedule(.fetchEnded(id, .failed, run))
        }
    }

    func isOffered(_ file: FileID, toSupporter index: Int, by publisher: Int) -> Bool {
        link(to: index, at: currentRun(of: publisher))?.holder.copies.offered.contains { $0.file == file } == true
    }

    mutating func endPart(hasArrived: Bool, at run: Run) {
        guard let process = nodes[run.node].process, let part = process.support.copying else { return }
        let posting = part.posting
        if !hasArrived {
            if let pause = process.support.fills.fail(part) { return schedule(.outside(.fetchPart, run), after: pause) }
            if process.support.wanted.contains(posting) { drop([posting.file], atSupporter: run.node) }
        } else if process.support.fills.arrive(part) {
            process.support.fills.end(posting.file)
            process.support.wanted.removeAll { $0 == posting }
            nodes[run.node].supported.append(posting)
            route(supported: posting, at: run)
            measures.copying.completed(posting.file, at: run.node, when: now)
        } else if process.support.wanted.contains(posting) {
            route(filling: posting, at: run)
        }
        fetchPart(at: run)
    }

    func readerWaits(at offset: Int64, of file: FileID, atSupporter index: Int) {
        guard let process = nodes[index].process, let posting = process.support.wanted.first(where: { $0.file == file })
        else { return }
        process.support.fills.readerWaits(at: offset, in: posting, now)
    }

    private func route(filling posting: Posting, at run: Run) {
        guard let process = nodes[run.node].process, SupportedFills.servesEarly(posting) else { return }
        let file = RoutingFile(supporting: posting, process.support.fills.copy(of: posting))
        process.publicServer.router.apply(.file(file))
    }

    func route(supported posting: Posting, at run: Run) {
        nodes[run.node].process?.publicServer.router.apply(.file(RoutingFile(supporting: posting)))
    }

    mutating func drop(_ files: [FileID], atSupporter index: Int) {
        nodes[index].supported.removeAll { files.contains($0.file) }
        nodes[index].process?.support.wanted.removeAll { files.contains($0.file) }
        for file in files {
            nodes[index].process?.support.fills.end(file)
            nodes[index].process?.publicServer.router.apply(.fileGone(file))
            measures.copying.removed(file, at: index, when: now)
        }
    }
}
