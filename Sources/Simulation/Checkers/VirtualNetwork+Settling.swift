internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives

/// The state that a network must reach within a limited time after its last fault.
extension VirtualNetwork {
    /// The longest time from the last fault until the network has settled. It allows for the slowest steps: a node
    /// contacts a dead member only once in ten pulse intervals, and waits up to ten minutes for a tracker. A node that
    /// declines a copy is asked again after up to ten minutes.
    /// - Parameter pulse: the interval between pulses; nil if each node chooses its own, of up to ten minutes.
    static func settlingTime(pulse: Duration?) -> Duration { .seconds(3600) + (pulse ?? .seconds(600)) * 100 }

    /// Returns the first problem on the nodes in `core`, or nil. `core` lists the nodes that run after the last fault.
    /// Once `settlingTime` has passed, there must be no problem.
    /// - Parameter isInUse: whether clients still send requests. The remaining allowance of a node may then have just
    ///   changed.
    func unsettled(core: [Int], files: [FileID], isInUse: Bool = false) -> (checker: CheckedPromise, sentence: String)?
    {
        if let sentence = wrongEntry(core: core, isInUse: isInUse) { return (.equalTables, sentence) }
        for file in Set(files).sorted() {
            // The nodes' clocks differ. So for a few minutes, the file has expired at some nodes and not at others.
            if isExpiring(file) { return (.removal, "\(file.brief) expires about now") }
            if let sentence = missingCopies(of: file, core: core) { return (.replication, sentence) }
            if let sentence = remains(of: file, core: core) ?? remainsAtSupporter(of: file) {
                return (.removal, sentence)
            }
        }
        return nil
    }

    /// Describes the first wrong entry in the member tables of the nodes in `core`.
    private func wrongEntry(core: [Int], isInUse: Bool) -> String? {
        for observer in core {
            guard let membership = nodes[observer].process?.overlay.membership else { return "\(observer) is down" }
            for (index, other) in nodes.enumerated() where index != observer && other.isMember {
                let seen = membership[other.id]
                if other.isGone {
                    if seen?.isPresent ?? false {
                        return
                            "\(observer) sees \(index) as \(seen.map { "\($0.condition)" } ?? "unknown"), although it is gone"
                    }
                    continue
                }
                guard let own = other.process?.overlay.membership.own else { continue }
                guard let seen else { return "\(observer) does not know \(index)" }
                guard seen.isPresent else { return "\(observer) sees \(index), which is there, \(seen.condition)" }
                guard seen.card == own.card else { return "\(observer) has an old card of \(index)" }
                // A status that changed a moment ago may not have reached the observer yet.
                guard let status = seen.status else { return "\(observer) has no status of \(index)" }
                let isExhausted = own.status?.value.isExhausted ?? false
                guard isInUse || status.value.isExhausted == isExhausted else {
                    return "\(observer) has an old status of \(index)"
                }
            }
        }
        return nil
    }

    private func missingCopies(of file: FileID, core: [Int]) -> String? {
        let postings = validPostings(of: file, core: core)
        let holders = core.filter { nodes[$0].disk.hasWhole(file) }
        if holders.isEmpty, !checkers.copies.lost.contains(file) {
            let wanted = checkers.audiences.wanted(file, at: wallTime)
            let isOffered = postings.contains { wanted.contains($0) && isAccepted($0) }
            if isOffered { return "\(file.brief) is offered, and nobody has it" }
        }
        // A file cannot be copied if all its holders are dishonest.
        let sources = holders.filter { [.honest, .understatesSpend].contains(nodes[$0].honesty) }
        guard !sources.isEmpty, let length = postings.first?.length else { return nil }
        let wanted = postings.map { Int($0.replicas) }.max() ?? 0
        let publishers = Set(postings.map(\.publisher))
        let copies = holders.filter { !publishers.contains(nodes[$0].id) }
        // A node may decline a copy if the node has no room, or its operator denies the file. It may also decline if
        // the publisher's quota on the node's disk is used up.
        let isElsewhere = copies.contains { nodes[$0].allowance(forFilesOf: postings[0].publisher) >= length * 2 }
        guard isElsewhere || paysForCopy(of: length, at: index(of: postings[0].publisher)) else { return nil }
        let willing = core.filter { index in
            let node = nodes[index]
            guard !publishers.contains(node.id), postings.contains(where: { $0.permits(node.id) }),
                !copies.contains(index),
                node.honesty == .honest, !denies(index, postings)
            else { return false }
            let left = node.allowance(forFilesOf: postings[0].publisher)
            let publisherShare = node.freeDisk.percent(HoldingPolicy.publisherPercentDefault)
            return left / 20 > length && node.freeDisk / 20 > length
                && node.disk.taken(by: branches(of: publishers, seenFrom: index)) + length <= publisherShare
        }
        guard copies.count < wanted, !willing.isEmpty else { return nil }
        return "\(file.brief) has \(copies.count) copies of \(wanted), and \(willing.count) nodes could take one"
    }

    /// What the manual promises even for a file without readers: copies may take a twentieth of the share, and one more a tenth.
    private func paysForCopy(of length: ByteCount, at publisher: Int) -> Bool {
        guard let usage = nodes[publisher].process?.publicServer.meter.usage else { return true }
        // The node goes by its ledger, which is ahead of what it has sent.
        let spent = max(usage.spent.replication, nodes[publisher].disk.ledger?.leased.replication ?? .zero)
        return spent < usage.limits.share / 20 && spent + length.withPackets <= usage.limits.share / 10
    }

    /// All nodes in these publishers' branches. A branch shares one quota on the observer's disk.
    private func branches(of publishers: Set<NodeID>, seenFrom observer: Int) -> Set<NodeID> {
        var tree = InviteTree(founder: nodes[0].id)
        for node in nodes { tree.note(inviter: nodes[node.machine.invitedBy].id, of: node.id) }
        let branches = publishers.map { tree.branch(of: $0, seenFrom: nodes[observer].id) }
        return Set(nodes.map(\.id).filter { branches.contains(tree.branch(of: $0, seenFrom: nodes[observer].id)) })
    }

    /// Says which nodes in `core` still have data of a file that should be gone; nil if no node has such data.
    func remains(of file: FileID, core: [Int]) -> String? {
        guard expectation(of: file, core: core) == .gone else { return nil }
        let holders = core.filter { hasBytes(of: file, at: $0) }
        return holders.isEmpty ? nil : "\(file.brief) should be deleted, but nodes \(holders) still have it"
    }

    // MARK: The end of a run

    /// Returns the promises that are broken now. Every datagram must be accounted for. If the last fault ended long
    /// enough ago, all nodes must also agree on the members, every file must have its copies, and withdrawn files must
    /// be gone.
    func currentViolations(of topology: Topology) -> [Violation] {
        var complaints: [(checker: CheckedPromise, sentence: String)] = []
        if let sentence = checkers.conservation.check(found: inFlight) {
            complaints.append((.datagramConservation, sentence))
        }
        let elapsed: Duration = now - .zero
        let quiet = elapsed - Self.settlingTime(pulse: topology.pulse)
        if topology.isQuiet(since: quiet, until: elapsed) {
            let files = zip(workload.files, workload.posted).compactMap { file, id in
                max(file.postedAt, file.withdrawnAt ?? .zero) <= quiet ? id : nil
            }
            let running = nodes.indices.filter { nodes[$0].isUp && nodes[$0].isMember }
            var complaint = unsettled(core: running, files: files, isInUse: true)
            if complaint?.checker == .replication, hasRenewed(within: Self.settlingTime(pulse: topology.pulse)) {
                // The copies that have waited for new allowance get their time.
                var later = self
                later.run(for: Self.settlingTime(pulse: topology.pulse))
                complaint = later.unsettled(core: running, files: files, isInUse: true)
            }
            if let complaint { complaints.append(complaint) }
        }
        return complaints.map { Violation(checker: $0.checker, at: now, node: nil, sentence: $0.sentence) }
    }

    /// Whether a node has begun a further period lately.
    private func hasRenewed(within time: Duration) -> Bool {
        nodes.contains { node in
            guard let ledger = node.process?.overlay.ledger else { return false }
            return ledger.periodNumber > 0 && wallTime - ledger.state.period.starts < time
        }
    }
}

extension Topology {
    /// Whether no node joins and no fault is active between `begin` and `end`.
    fileprivate func isQuiet(since begin: Duration, until end: Duration) -> Bool {
        guard nodes.allSatisfy({ $0.startsAt <= begin || $0.startsAt > end }) else { return false }
        return faults.allSatisfy { fault in
            guard fault.at <= end else { return true }
            // A crash without a restart counts as a fault of no duration, because nothing more changes after it.
            let duration = fault.kind == .crash ? fault.duration ?? .zero : fault.duration
            return fault.every == nil && duration.map { fault.at + $0 <= begin } ?? false
        }
    }
}
