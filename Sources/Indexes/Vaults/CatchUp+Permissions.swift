public import Primitives

// What follows from the stage and from the known versions.
extension CatchUp {
    /// What becomes of the owner's changes, and of signing in.
    public enum Gate: Equatable, Sendable { case open, waiting, closed, restarting }

    /// What the owner has to know.
    public enum Notice: Equatable, Sendable {
        /// This copy was restored, and too few places have answered.
        case unanswered
        /// With the reason why the newer version cannot be fetched.
        case behind(String)
        /// The version has changes that this copy lacks, and will not take by itself.
        case fork(VaultVersion)
        /// This copy has lost records, and has changes that the version lacks; nil if no version is known yet.
        case damaged(VaultVersion?)
        /// The copy that has written the version was put into service after this one.
        case replaced(VaultVersion)
        /// Members have names with changes that neither this copy nor any vault has.
        case newerNames
    }

    public var gate: Gate {
        switch stage {
        case .serving, .current: .open
        case .asking, .fetching: .waiting
        case .held, .behind: .closed
        case .restarting: .restarting
        }
    }

    public var notice: Notice? {
        guard gate == .open || gate == .closed, !isMerging else { return nil }
        if case .behind(let reason) = stage { return .behind(reason) }
        if let otherSide { return lineage.hasChanges(of: otherSide.lineage) ? .damaged(otherSide) : .fork(otherSide) }
        if state.isRestored { return .unanswered }
        if state.isDamaged == true { return .damaged(nil) }
        if let successor = heads.first(where: { $0.lineage.term > state.term }) { return .replaced(successor) }
        return names.allSatisfy(lineage.descends) ? nil : .newerNames
    }

    /// Whether housekeeping has to leave replaced files alone, since newer records may need them again. Silence delays it by a day.
    /// - Parameter now: the time since the start.
    public func defersDeletions(at now: Instant) -> Bool {
        stage == .current ? isUndecided && !isInService : state.isKeptElsewhere && now < .zero + .seconds(86_400)
    }

    /// Whether `takeOver` would decide anything about the records.
    public var isUndecided: Bool { notice != nil }

    /// The best version with something that the records here lack.
    public var otherSide: VaultVersion? {
        VaultVersion.best(
            of: sides.filter { state.isDamaged == true || !lineage.hasChanges(of: $0.lineage) }, current: places.current
        )
    }

    /// Of two copies that run, the one that was just restored is silent.
    public var mayMakeVersions: Bool {
        stage == .current && state.isDamaged != true && !(wasRestored && hasDuplicate)
            && (isMerging || !heads.contains { $0.lineage.isAhead(of: lineage) })
    }

    /// A place gets a version only when it has answered, and only if it will keep whatever that does not descend from.
    public func mayOffer(_ version: VaultVersion, to place: VaultPlace) -> Bool {
        guard mayMakeVersions, let entry = places[place], case .versions(let theirs, let keepsForks) = entry.answer,
            keepsForks || !entry.isDoubted && !entry.isAwaited
        else { return false }
        return theirs.allSatisfy { other in
            let looksLikeAncestor = version.lineage.descends(from: other.pointer.lineage)
            let isAncestor = lineage.descends(from: other.lineage) && version.lineage.descends(from: other.lineage)
            return isAncestor || keepsForks && !looksLikeAncestor
        }
    }

    /// The time that the next version has to be later than, if a place would not take the last one because of its time.
    public func time(superseding last: VaultVersion?) -> WallTime? {
        let ancestors = heads.filter { lineage.descends(from: $0.lineage) && $0.pointer != last?.pointer }
        return ancestors.map(\.pointer.time).filter { $0 >= last?.pointer.time ?? $0 }.max()
    }

    /// Whether a store that the settings no longer name may be forgotten, even if it is silent.
    public var mayLeaveStore: Bool { gate == .open && !isUndecided }

    /// Whether the place has answered, and has nothing that the records here lack.
    public func hasAll(of place: VaultPlace) -> Bool {
        guard let entry = places[place], entry.hasAnswered, state.isDamaged != true else { return false }
        return entry.all.allSatisfy { lineage.descends(from: $0.lineage) }
    }

    /// Whether the place's first answer may still come in time.
    public func awaits(_ place: VaultPlace) -> Bool { places[place].map { $0.answer == nil } ?? true }

    /// Whether members give readers other names than this copy's, and so this copy should too.
    public var yieldsNames: Bool {
        switch notice {
        case .fork, .replaced, .damaged, .behind: !isInService
        case .newerNames: true
        case .unanswered, nil: false
        }
    }

    /// Whether the recovery key would choose this copy's side, and readers are to get its names.
    public var isInService: Bool {
        guard mayMakeVersions, !heads.contains(where: { $0.lineage.term > state.term }) else { return false }
        let peers = places.current.filter { $0.lineage.term == state.term || lineage.descends(from: $0.lineage) }
        return 2 * peers.count { !lineage.descends(from: $0.lineage) } < max(peers.count, 1)
    }
}
