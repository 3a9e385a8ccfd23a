internal import Primitives

/// Chooses the active view: the neighbours of this node. Two near members keep the paths of most news short. Two random
/// members keep the number of hops between any two members small, even among thousands. Two distant members keep
/// continents connected.
extension MembershipProtocol {
    /// The number of members with this role: a third of the view, so two of six.
    private func slots(of role: ActiveView.Role) -> Int {
        switch role {
        case .near, .elsewhere: settings.viewLimit / 3
        case .random: settings.viewLimit - 2 * (settings.viewLimit / 3)
        }
    }

    /// Adapts the view to the members that are present. This happens once for each event, after all news of the event
    /// is stored.
    mutating func redrawStaleView(at now: Instant) {
        guard isViewStale, ownStatements.isParticipating else { return }
        isViewStale = false
        let before = view.members
        view.keep { id in table.index(of: id).map { table.members.isPresent($0) } ?? false }
        draw(anew: view.count(of: .near) < slots(of: .near))
        settle(before, at: now)
    }

    /// Records that a member became present or absent. The view has to be updated only if it contains the member or is
    /// not full.
    mutating func noteComingOrGoing(of id: NodeID) {
        if view.contains(id) || view.slots.count < settings.viewLimit { isViewStale = true }
    }

    /// Chooses the view anew at regular intervals. Nearer members may have joined, and a view chosen when there were
    /// few members is not well distributed.
    mutating func reviewView(at now: Instant) {
        guard let due = reviewDue, due <= now else { return }
        reviewDue = now + settings.reviewSpacing
        guard table.members.presentCount > settings.viewLimit else { return }
        let before = view.members
        draw(anew: true)
        settle(before, at: now)
    }

    /// If a member might be dead, puts it into the view in place of one of the random neighbours. Only neighbours
    /// notice a death and vote. The member might have too few neighbours for a quorum, because it has only just started
    /// or its neighbours have died.
    mutating func watch(_ index: Int, at now: Instant) {
        guard table.members.presentCount > settings.viewLimit, !view.contains(table.members.id(index)) else { return }
        let before = view.members
        view.trim(.random, to: slots(of: .random) - 1)
        take(index, .random)
        settle(before, at: now)
    }

    /// Starts exchanges with members that are new in the view, and ends those with members that are no longer in it.
    private mutating func settle(_ before: [NodeID], at now: Instant) {
        for id in before where !view.contains(id) { rest(id) }
        adaptPulseInterval()
        for id in view.members {
            guard let index = table.index(of: id), case .idle = table.phase(index) else { continue }
            table[link: index].phase = .resting(until: now + part(of: interval(of: index)))
        }
    }

    private mutating func rest(_ id: NodeID) {
        if let index = table.index(of: id) { table[link: index].phase = .idle }
    }

    /// Records whether the sender of a pulse has chosen this node as a neighbour. If so, the sender expects pulses from
    /// this node.
    mutating func updateChoosers(_ isNeighbour: Bool, of index: Int, at now: Instant) {
        let id = table.members.id(index)
        guard isNeighbour != view.isChooser(id) else { return }
        if !isNeighbour {
            view.removeChooser(id)
            if !view.contains(id) { rest(id) }
        } else if view.choosers.count < settings.chooserLimit {
            view.addChooser(id)
            if case .idle = table.phase(index) {
                table[link: index].phase = .resting(until: now + interval(of: index))
            }
        }
        adaptPulseInterval()
    }

    /// Called when a member that was considered dead has answered. If a partition is likely, makes the member a
    /// neighbour, so that both nodes compare their tables at once. This happens at most once in
    /// `partitionProbeInterval`, because a member from the other side of a partition has much news to send.
    mutating func reunite(with index: Int, at now: Instant) {
        guard table.members.condition(index) == .alive, isLikelyPartitioned,
            reunited.map({ now - $0 >= partitionProbeInterval }) ?? true
        else { return }
        reunited = now
        let before = view.members
        view.slot(table.members.id(index), .elsewhere)
        draw(anew: false)
        settle(before, at: now)
        hasten(index, at: now)
    }

    /// Whether the two sides of a partition have just met. At that time, the members that were considered dead sign new
    /// statuses. Each such status must soon reach all nodes, including those on the signer's own side, which never
    /// considered the signer dead.
    func isReuniting(at now: Instant) -> Bool { reunited.map { now - $0 < partitionProbeInterval * 2 } ?? false }

    // MARK: Choosing members

    /// A few present members outside the view.
    mutating func strangers() -> [NodeID] {
        var strangers: [NodeID] = []
        for _ in 0..<settings.sampleSize {
            guard let index = drawAny() else { break }
            let id = table.members.id(index)
            if !view.contains(id), !strangers.contains(id) { strangers.append(id) }
        }
        return strangers
    }

    private mutating func draw(anew isNew: Bool) {
        guard table.members.presentCount > settings.viewLimit else {
            for index in table.members.indices where table.members.isPresent(index) { take(index, .random) }
            return
        }
        if isNew { drawNearest() }
        for role in [ActiveView.Role.elsewhere, .random] { view.trim(role, to: slots(of: role)) }
        fill(.elsewhere) { $0.drawElsewhere() }
        fill(.random) { $0.drawAny() }
    }

    private mutating func take(_ index: Int, _ role: ActiveView.Role) {
        let id = table.members.id(index)
        if !view.isChosen(id) { view.slot(id, role) }
    }

    private mutating func fill(_ role: ActiveView.Role, _ draw: (inout MembershipProtocol) -> Int?) {
        while view.count(of: role) < slots(of: role), view.slots.count < table.members.presentCount,
            let index = draw(&self)
        {
            take(index, role)
        }
    }

    /// Gives the near slots to the nearest members. A member keeps its slot unless another is clearly nearer.
    private mutating func drawNearest() {
        let count = slots(of: .near)
        var best: [(distance: Double, index: Int)] = []
        for index in table.members.indices where table.members.isPresent(index) {
            guard let distance = distance(to: index) else { continue }
            let id = table.members.id(index)
            let isNear = view.slots.contains { $0.id == id && $0.role == .near }
            // Members of one country often have the same place, so a distance of zero has to favour the neighbour too.
            let weighed = (distance + 1) * (isNear ? settings.viewHysteresis : 1)
            guard best.count < count || weighed < best[count - 1].distance else { continue }
            best.insert((weighed, index), at: best.partitioningIndex { $0.distance > weighed })
            if best.count > count { best.removeLast() }
        }
        let nearest = best.map { table.members.id($0.index) }
        for slot in view.slots where slot.role == .near && !nearest.contains(slot.id) { view.removeSlot(slot.id) }
        for id in nearest { view.slot(id, .near) }
        // If places are unknown, random members fill these slots.
        fill(.near) { $0.drawAny() }
    }

    /// A random present member that this node has not chosen yet.
    private mutating func drawAny() -> Int? {
        guard !table.members.isEmpty else { return nil }
        for _ in 0..<settings.sampleSize {
            let index = Int.random(in: table.members.indices, using: &generator)
            if isOpen(index) { return index }
        }
        return table.members.indices.filter { isOpen($0) }.randomElement(using: &generator)
    }

    /// A distant member: one from the farther half of a random sample.
    private mutating func drawElsewhere() -> Int? {
        var drawn: [(distance: Double, index: Int)] = []
        for _ in 0..<settings.sampleSize {
            let index = Int.random(in: table.members.indices, using: &generator)
            if isOpen(index), let distance = distance(to: index) { drawn.append((distance, index)) }
        }
        drawn.sort { ($0.distance, $0.index) > ($1.distance, $1.index) }
        return drawn.prefix((drawn.count + 1) / 2).randomElement(using: &generator)?.index ?? drawAny()
    }

    private func isOpen(_ index: Int) -> Bool {
        table.members.isPresent(index) && !view.isChosen(table.members.id(index))
    }

    /// The distance to a member in kilometres; nil if one of the places is unknown.
    private func distance(to index: Int) -> Double? {
        guard let here = own.card.value.place, let there = table.members.place(index) else { return nil }
        return here.distance(to: there)
    }
}
