import Allowance
import Catalogue
import Edge
import Library
import Membership
import Operations
import Overlay
import Primitives
import Routing
import ServiceLifecycle
import Storage
import Transport
import Workers

/// Exchanges the counts of files' budgets with other nodes, saves them, and tells the publisher when one is spent.
struct FileBudgetService: Service {
    /// A crash loses the counts of this many seconds.
    private static let turnsBetweenSaves = 10

    let budgets: FileBudgets
    let identity: Identity
    let library: Library
    let inbox: Inbox
    let routing: Edge.RoutingTable
    let client: PeerClient
    let writeQueue: DurableWriteQueue
    let alerts: ActiveAlerts
    let clock: SystemClock

    var views: [FileID: FileBudgetView] {
        budgets.posted.reduce(into: [:]) {
            $0[$1.file] = FileBudgetView(limit: $1.limit, sent: $1.sent, periodEnds: $1.period.ends)
        }
    }

    static let tooMany = AdminError(
        .conflict, "\(FileBudgets.limitOfPublisher) files can have a budget in one period; post this one without.")

    /// Sets and lifts budgets. What an owner has spent goes on counting when others come to share its file, or leave it.
    /// Returns once the change is on disk.
    func set(_ plans: [BudgetPlan]) async throws {
        let before = views
        let changed = plans.filter { plan in
            plan.ownerIDs.union([plan.file]).contains { before[$0]?.limit != plan.limits[$0] }
        }
        guard !changed.isEmpty else { return }
        guard let period = await inbox.ask({ $0.ledger.state.period }) else { throw CancellationError() }
        for plan in changed {
            for id in plan.ownerIDs.sorted() + [plan.file] {
                guard budgets.set(plan.limits[id], for: id, in: period) else { throw Self.tooMany }
                let earlier = id == plan.file ? plan.firstOwnerID : id == plan.firstOwnerID ? plan.file : nil
                if before[id] == nil, let sent = earlier.flatMap({ before[$0]?.sent }) {
                    budgets.raiseCount(of: id, to: sent)
                }
            }
        }
        try await save()
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var (saved, turn) = (budgets.stored, 0)
            await withDiscardingTaskGroup { deliveries in
                await Worker().run(after: .seconds(1)) {
                    guard !budgets.isEmpty else { return .seconds(1) }
                    await review()
                    let due = budgets.takeDue(at: clock.now, absent: await absentPublishers()) {
                        routing.file($0)?.holders.map(\.id) ?? []
                    }
                    for (count, node) in due { deliveries.addTask { await deliver(count, to: node) } }
                    turn += 1
                    let current = turn.isMultiple(of: Self.turnsBetweenSaves) ? budgets.stored : saved
                    if current != saved, (try? await save()) != nil { saved = current }
                    return .seconds(1)
                }
            }
        }
        if !budgets.isEmpty { try? await save() }
    }

    private func review() async {
        let now = SystemClock.wallTime
        let (posted, ended) = (budgets.posted, budgets.ended(at: now))
        let answer = await inbox.ask { overlay in
            var names: [FileID: String] = [:]
            for count in posted {
                names[count.file] = overlay.catalogue.posting(here: library.file(countedAs: count.file))?.name
            }
            var publishers: [FileID: NodeID] = [:]
            for file in ended { publishers[file] = overlay.catalogue.entries.posting(of: file)?.publisher }
            return (overlay.ledger.state.period, names, publishers)
        }
        guard let (period, names, publishers) = answer else { return }
        budgets.review(in: period, at: now) { $1 == identity.nodeID ? names[$0] != nil : publishers[$0] == $1 }
        let spent = budgets.posted.filter { $0.sent >= $0.limit }.compactMap { names[$0.file] }
        guard let first = spent.min() else { return alerts.clear(.budget) }
        let others = spent.count > 1 ? " and \(spent.count - 1) more" : ""
        alerts.raise(
            .budget,
            "Readers of “\(first.excerpt)”\(others) are turned away until \(period.ends.minute), because the budget is "
                + "spent; post the file again in the same way with a larger --budget, or with --budget none.")
    }

    private func absentPublishers() async -> Set<NodeID> {
        let publishers = budgets.publishers
        return await inbox.ask { overlay in publishers.filter { overlay.membership[$0]?.condition != .alive } } ?? []
    }

    private func deliver(_ count: BudgetCount, to node: NodeID) async {
        var (count, outcome) = (count, FileBudgets.Delivery.failed)
        if count.terms?.publisher == identity.nodeID {
            count.terms?.signedAt = SystemClock.wallTime
            count.terms = count.terms.map { identity.sign($0).value }
        }
        if let card = await inbox.ask({ $0.membership[node]?.card.value }) ?? nil {
            let result = await client.ask(count, of: card)
            if case .success = result { outcome = .accepted }
            if case .failure(.refused(status: 409)) = result { outcome = .unknown }
        }
        budgets.delivered(count, to: node, outcome, at: clock.now)
    }

    private func save() async throws {
        try await writeQueue.perform { [budgets] in try $0.set(Base32.encode(budgets.stored), for: .budgets) }
    }
}
