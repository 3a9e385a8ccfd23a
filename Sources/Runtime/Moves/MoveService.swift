import Catalogue
import Library
import Logging
import Membership
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Synchronization
import Transport
import Workers

/// Watches for signs that the network has moved, and finishes a move. While the founder answers, it sends nothing.
struct MoveService: Service {
    let follower: Follower

    private var desk: MoveDesk { follower.change.desk }
    private var joiner: Joiner { follower.change.joiner }

    /// What this run of the node has done in one network.
    private struct Progress {
        let network: NodeID
        let began = ContinuousClock.now
        var asking = Backoff(from: .seconds(2))
        var calling = Backoff(from: .seconds(2))
        var telling = Backoff(from: .seconds(2))
        /// The members that were present when the pauses last began anew.
        var present = 0
        var isMoveExpected = false
        /// The members that have the certificates of the earlier network, or cannot take them.
        var told: Set<NodeID> = []
        var hasAnnounced = false
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var progress = Progress(network: desk.network)
            await desk.worker.run(
                "record the move of its network", in: joiner.library.background, after: .seconds(1),
                retryingWithin: .seconds(3)
            ) {
                await watch(&progress)
                desk.state.withLock { $0.isUnsure = false }
                if progress.network != desk.network { progress = Progress(network: desk.network) }
                try await finish(&progress)
                return desk.isSettling ? .milliseconds(500) : .seconds(3)
            }
        }
    }

    // MARK: Before a move

    private func watch(_ progress: inout Progress) async {
        let informants = desk.state.withLock { exchange(&$0.informants, with: []) }
        let signs = await joiner.inbox.ask { overlay in
            let (members, founder) = (overlay.membership.members, overlay.membership[overlay.membership.rules.founder])
            let present = members.count { $0.condition == .alive && $0.heard != nil }
            let isCutOff = present == 0 && members.contains { $0.condition != .left && $0.condition != .banned }
            return (present: present, isWorrying: isCutOff || founder?.condition != .alive)
        }
        guard let signs else { return }
        let isWorried = signs.isWorrying || progress.isMoveExpected || desk.state.withLock { $0.obstacle != nil }
        if !isWorried || signs.present < progress.present / 2 + progress.present % 2 {
            progress.asking.reset()
            progress.present = signs.present
        }
        let isDue = isWorried && progress.asking.takeTurn(atLeastEvery: .seconds(6 * 3600), at: desk.worker.now)
        guard isDue || !informants.isEmpty, let membership = await joiner.inbox.ask({ $0.membership }) else { return }
        let (fellows, founder) = (membership.fellows, membership.rules.founder)
        let chosen = informants.union(
            isDue ? [founder] + fellows.shuffled().prefix(2).map(\.id) + desk.votes.prefix(1).map(\.destination) : [])
        await withTaskGroup { group in
            for member in fellows where chosen.contains(member.id) {
                group.addTask { await follower.ask([member], among: membership) }
            }
            // Readers may be waiting, so a member that does not answer must not hold up the move.
            for await _ in group where !desk.state.withLock({ $0.moved.isEmpty }) { group.cancelAll() }
        }
        progress.isMoveExpected = await follower.follow(membership)
    }

    // MARK: After a move

    private func finish(_ progress: inout Progress) async throws {
        guard let last = desk.earlier.last, !last.isOver else { return }
        let age = SystemClock.wallTime - last.movedAt
        if last.isLeader, age < .seconds(90 * 86_400) { await lead(last, isRecent: age < .seconds(600), &progress) }
        if !progress.hasAnnounced, age < .seconds(60), .now - progress.began >= .seconds(2) {
            progress.hasAnnounced = true
            joiner.inbox.post(.file(.moved))
        }
        if let name = last.missingList {
            // If this fails, as for a file that cannot be written, `lists` does not show the list, and the log says why.
            do {
                try await follower.change.settings.save(
                    ListChange(of: name, adding: last.members.map(\.node.id), removing: []))
            } catch {
                follower.change.logger.error("The list “\(name)” of the earlier members was not saved: \(error)")
            }
            try await desk.changeLatest { $0.missingList = nil }
        }
        let behind = last.leftBehind.map(\.node.id)
        guard !behind.isEmpty,
            let arrived = await joiner.inbox.ask({ [behind] overlay in
                var arrived: Set<NodeID> = []
                for id in behind where overlay.membership[id] != nil { arrived.insert(id) }
                return arrived
            }), !arrived.isEmpty
        else { return }
        try await desk.changeLatest { network in
            for index in network.members.indices where arrived.contains(network.members[index].node.id) {
                network.members[index].hasFollowed = true
            }
        }
    }

    /// Calls the members that are still behind, and tells the new network of them.
    private func lead(_ last: EarlierNetwork, isRecent: Bool, _ progress: inout Progress) async {
        let (behind, client) = (last.leftBehind, joiner.client)
        guard !behind.isEmpty || isRecent else { return }
        if progress.calling.takeTurn(atLeastEvery: .seconds(6 * 3600), at: desk.worker.now) {
            let question = MoveQuestion(about: last.founder, hasNews: true)
            // The answers do not matter, and those who are away would make this service wait.
            Task { await behind.mapConcurrently { await client.ask(question, of: $0.node.id, at: $0.url) } }
        }
        guard last.isMerge,
            desk.isSettling || progress.telling.takeTurn(atLeastEvery: .seconds(600), at: desk.worker.now),
            let members = await joiner.inbox.ask({ $0.membership.members.filter { $0.condition == .alive } })
        else { return }
        let circle = Set(last.members.map(\.node.id))
        let untold = members.filter { !progress.told.contains($0.id) && !circle.contains($0.id) }
        guard !untold.isEmpty else { return }
        let arrivals = Arrivals(joiner.statementVerifier.certificates.filter { circle.contains($0.subject) })
        let results = await untold.mapConcurrently { await client.ask(arrivals, of: $0.card.value) }
        for case (let member, .success) in zip(untold, results) { progress.told.insert(member.id) }
    }
}
