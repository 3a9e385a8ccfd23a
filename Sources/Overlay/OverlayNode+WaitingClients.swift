import Catalogue
import Membership
import Primitives
import Routing

/// Clients wait while the holders of a file prove their URLs, or are asked whether they still answer.
extension OverlayNode {
    /// The most files for which clients can wait at the same time. The clients of any further file are answered at
    /// once.
    private static let heldFilesLimit = 1_024
    /// If one holder can already serve the clients, they wait this long for nearer holders. A holder anywhere on Earth
    /// can answer within this time.
    static let nearerPatience = Duration.milliseconds(500)
    /// How long clients wait if no holder answers at present, or if this node knows only its own incomplete copy. In
    /// this time, a holder that has just stopped answering datagrams is asked again at least twice. So clients are not
    /// refused because of a few lost datagrams. If the holder's server accepts a connection meanwhile, they wait for its
    /// answer.
    static let silentPatience = Duration.seconds(1)
    /// The most holders of one file that are asked whether they still answer. The limit is a guess. Only popular files
    /// have more holders. The holders of such files answer other requests all the time, so they need not be asked.
    private static let holdersChecked = 8

    /// Answers the clients that asked for the file, or makes them wait. They wait until a holder can serve them, and
    /// then a little longer for nearer holders. They stop waiting when no holder is left that could still answer.
    mutating func resolve(_ file: FileID, _ outcome: LookUpOutcome, at now: Instant, into actions: inout [Action]) {
        if let route = catalogue.route(of: file) {
            proveHolders(of: route, at: now, into: &actions)
            checkHolders(of: route, at: now, into: &actions)
        }
        guard !awaitedFiles.contains(where: { $0.file == file }) else { return }
        var held = AwaitedFile(file: file, isHere: isServedHere(file), isArriving: isArriving(file))
        if awaitedFiles.count < Self.heldFilesLimit, isWorthWaiting(&held, at: now) {
            awaitedFiles.append(held)
            checkSilentHolders(of: file, at: now, into: &actions)
        } else {
            actions.append(.resolved(file, outcome))
        }
    }

    /// Called after the public server has learnt of a change to the file's route. If the copy on this node is now
    /// complete, clients stop waiting. `resolveHeld(at:into:)` does not check the copy, because that function may run
    /// before the public server knows of the change.
    mutating func resolveHeld(_ file: FileID, at now: Instant, into actions: inout [Action]) {
        guard let position = awaitedFiles.firstIndex(where: { $0.file == file }) else { return }
        var held = awaitedFiles[position]
        held.isHere = isServedHere(file)
        held.isArriving = isArriving(file)
        let isWaiting = isWorthWaiting(&held, at: now)
        awaitedFiles[position] = held
        guard !isWaiting else { return }
        awaitedFiles.remove(at: position)
        release(file, at: now, into: &actions)
    }

    /// Called when the state of a proof or of a member has changed.
    mutating func resolveHeld(at now: Instant, into actions: inout [Action]) {
        guard !awaitedFiles.isEmpty else { return }
        var (waiting, over) = ([AwaitedFile](), [FileID]())
        for var held in awaitedFiles {
            if isWorthWaiting(&held, at: now) {
                waiting.append(held)
            } else {
                over.append(held.file)
            }
        }
        awaitedFiles = waiting
        for file in over { release(file, at: now, into: &actions) }
    }

    /// Answers the clients that have waited for the longest permitted time.
    mutating func wakeHeld(at now: Instant, into actions: inout [Action]) {
        guard awaitedFiles.contains(where: { $0.until.map { $0 <= now } ?? false }) else { return }
        resolveHeld(at: now, into: &actions)
    }

    private mutating func release(_ file: FileID, at now: Instant, into actions: inout [Action]) {
        guard catalogue.route(of: file) == nil, catalogue.ending(of: file) == nil else {
            return actions.append(.resolved(file, .settled))
        }
        // The file was found, but has been forgotten since, so it is looked up again.
        catalogue.handle(.file(.wanted(file)), at: now, into: &catalogueActions)
    }

    private func isServedHere(_ file: FileID) -> Bool {
        catalogue.route(of: file).map {
            $0.own == .complete && ($0.posting.publisher == catalogue.own ? remaining : lendable) >= $0.posting.length
        } ?? false
    }

    private func isArriving(_ file: FileID) -> Bool {
        if case .filling? = catalogue.route(of: file)?.own { true } else { false }
    }

    /// Whether clients should keep waiting. There are two such cases. First, no holder can serve the file now, but one
    /// may be able to serve it soon. Second, a holder can serve the file, but nearer holders are about to answer.
    private func isWorthWaiting(_ held: inout AwaitedFile, at now: Instant) -> Bool {
        guard let route = catalogue.route(of: held.file) else { return false }
        var isServed = held.isHere
        var (isAwaited, isSilent) = (false, !holders(of: route, that: \.isSuspected).isEmpty)
        for id in candidates(of: route) {
            switch holderState(of: id, at: now) {
            case .answers: isServed = true
            // If this node can serve the file, clients do not wait for members that have not proven their URLs yet.
            case .awaited: isAwaited = isAwaited || proofs.isProven(id) || !held.isHere
            case .silent: isSilent = true
            case .unproven: break
            }
        }
        let isSlow = !isServed && !holders(of: route, that: { proofs.isAboutToAnswer($0.id) }).isEmpty
        held.hadSlowHolder = held.hadSlowHolder || isSlow
        if isSlow || isAwaited && !isServed {
            held.until = nil
            return true
        }
        guard isAwaited || !isServed && (isSilent || held.hadSlowHolder || held.isArriving) else { return false }
        let end = held.until ?? now + (isServed ? Self.nearerPatience : Self.silentPatience)
        held.until = end
        return now < end
    }

    private enum HolderState {
        case answers
        /// The member is being asked to prove its URL, or whether it still answers there.
        case awaited
        case silent
        case unproven
    }

    private func holderState(of id: NodeID, at now: Instant) -> HolderState {
        guard proofs.isProven(id) else { return proofs.isAwaited(id) ? .awaited : .unproven }
        if membership.isPassedOver(id) || proofs.isSilent(id) || membership[id]?.hasStopped == true { return .silent }
        return proofs.isAwaited(id) && !proofs.isTrusted(id, at: now) ? .awaited : .answers
    }

    func candidates(of route: FileRoute) -> [NodeID] { holders(of: route, that: \.isAlive) }

    /// The holders that have the whole file, and enough allowance to send it. The publisher may keep some for it.
    private func holders(of route: FileRoute, that isIncluded: (RoutingNode) -> Bool) -> [NodeID] {
        route.holders.filter(\.isComplete).map(\.id).filter { id in
            routingNode(id).map {
                isIncluded($0) && !$0.isOutdated
                    && ($0.remaining >= route.posting.length || id == route.posting.publisher && $0.remaining > .zero)
            } ?? false
        }
    }

    /// Called when a client is about to be sent to one of the holders. The client's place is not known here, so all
    /// holders are asked whether they answer. Otherwise the nearest holder might be skipped just because it has not
    /// been asked recently. Does nothing if a holder is already being asked: the public server has then chosen which
    /// holders to ask.
    private mutating func checkHolders(of route: FileRoute, at now: Instant, into actions: inout [Action]) {
        let proven = candidates(of: route).filter { proofs.isProven($0) }
        guard !proven.contains(where: { proofs.isAwaited($0) }) else { return }
        let doubted = proven.filter { !proofs.isTrusted($0, at: now) }
        checkRedirectTargets(at: Array(doubted.prefix(Self.holdersChecked)), for: .zero, at: now, into: &actions)
    }

    /// Missing datagrams do not show whether a holder is down or busy; a connection does. A holder that has answered
    /// since they went missing is not asked again.
    private mutating func checkSilentHolders(of file: FileID, at now: Instant, into actions: inout [Action]) {
        guard let route = catalogue.route(of: file) else { return }
        for id in holders(of: route, that: { $0.isSuspected || $0.isAlive && $0.isPassedOver }).prefix(
            Self.holdersChecked)
        {
            guard let member = membership[id], let since = membership.passedOverSince(id) ?? member.silentSince else {
                continue
            }
            check(member, unlessHeardSince: since, isDoubted: true, at: now, into: &actions)
        }
    }
}

/// A file that was looked up, and that clients wait for.
struct AwaitedFile: Sendable {
    let file: FileID
    /// Whether the file is complete on this disk, the public server knows this, and there is allowance to send it.
    var isHere: Bool
    /// Whether this node is making a copy. If the copy has just begun, a tracker will soon tell this node of the other
    /// holders.
    var isArriving: Bool
    /// Whether clients have waited for a holder's late answer. If it has been voted dead meanwhile, it counts as alive only
    /// with its next datagram, which may come a moment after that answer.
    var hadSlowHolder = false
    /// The time until which clients wait for holders that may be nearer, or that do not answer at present. Nil while no
    /// holder can serve the file yet, but a check of one is pending. Clients then wait for the result of that check.
    var until: Instant?
}
