import Catalogue
import Dispatch
import Foundation
import Indexes
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Synchronization
import Transport
import Workers

/// Keeps this node's index of names current at the nodes that answer for the network's name, and passes on those of
/// publishers that are away.
final class NameService: Service {
    private static let tick = Duration.milliseconds(500)
    /// The most members that get an index. Those at the name's addresses come first.
    private static let receiverLimit = 32
    /// How long a change may take before the operator is told.
    private static let patience = Duration.seconds(10)
    /// Versions that readers cannot tell from the last one have this part of the vault's budget.
    private static let budgetDivisor: Int64 = 4
    /// About what a small change costs for each member, and how many that readers cause may come at once.
    private static let lazyChanges = (cost: ByteCount(15_000), burst: 20)

    /// When each name was first in the index. A network or a name that is new to this node has older claims.
    private struct Seniority: Codable, Equatable {
        let network: NodeID
        let host: String
        var milliseconds: [String: Int64] = [:]
    }

    private struct Progress {
        var schedule = RebuildSchedule(waitingAtMost: .seconds(2), resting: .zero ... .seconds(3))
        var pointer: IndexPointer?
        var new: [IndexBlock.ID] = []
        /// Of what the last version gives to readers, and of the reasons for which members need another one.
        var digest: [Int] = []
        /// Whether a version that readers could not tell from the last one waits for the budget.
        var isGathering = false
        /// The latest time of a version that only members have.
        var superseded = WallTime(milliseconds: 0)
        /// The count of the changes that readers have caused, as far as they are followed.
        var sourceChanges = 0
        var nextLazy = Instant.zero - .seconds(86_400)
        var hasTwin = false
        /// Since when a node at the name's addresses has lacked the newest version.
        var behindSince: Instant?
        var loaded: [NodeID: Bool] = [:]
        var refetching = Backoff()
    }

    private let context: IndexContext
    private let name: NetworkName
    private let catchUp: CatchUpService
    private let worker = Worker()
    private let shown = Mutex(NamesView())
    private let building = DispatchQueue(label: "potluck.names", qos: .utility)

    init(_ context: IndexContext, name: NetworkName, catchUp: CatchUpService, host: any NameHost) {
        (self.context, self.name, self.catchUp) = (context, name, catchUp)
        context.library.names.attach(context.store, at: name.host, host)
        for key in context.held.keys where key.kind == .names {
            context.library.names.reload(
                key.publisher, isMember: context.statementVerifier.ban(of: key.publisher) == nil)
        }
    }

    var view: NamesView {
        var view = shown.withLock(\.self)
        view.taken = Set(view.taken + context.library.names.taken(from: context.own))
            .filter { !context.library.sharesBucket(ofSource: $0) }.sorted()
        return view
    }

    func run() async throws {
        await cancelWhenGracefulShutdown { [self] in
            var progress = Progress()
            await worker.run {
                guard let (membership, denials) = await context.inbox.ask({ ($0.membership, $0.catalogue.denials) })
                else { return Self.tick }
                await follow(membership, denials, &progress)
                let receivers = receivers(among: membership)
                guard await !yieldIfOverruled(to: receivers, &progress), catchUp.current.gate == .open,
                    !catchUp.current.state.isRestored
                else { return Self.tick }
                await rebuildIfDue(&progress, for: receivers.count)
                offer(to: receivers, &progress, membership)
                return Self.tick
            }
        }
        context.library.names.detach()
    }

    /// Applies bans, departures and denials.
    private func follow(_ membership: MembershipProtocol, _ denials: [DenyRule], _ progress: inout Progress) async {
        let names = context.library.names
        names.deny(Set(denials.compactMap { if case .publisher(let node) = $0 { node } else { nil } }))
        let publishers = Set(context.held.keys.filter { $0.kind == .names }.map(\.publisher)).union(
            progress.loaded.keys)
        for publisher in publishers where publisher != context.own {
            let isMember = context.isMember(publisher, in: membership)
            guard progress.loaded.updateValue(isMember, forKey: publisher) ?? true != isMember else { continue }
            try? await context.store.perform { _ in names.reload(publisher, isMember: isMember) }
        }
    }

    private func receivers(among membership: MembershipProtocol) -> [Member] {
        let report = name.report
        let listed = Set(((report?.addresses ?? []) + (report?.candidates ?? [])).compactMap(\.node?.id))
        let present = membership.members.filter(\.isPresent)
        let others = present.filter { !listed.contains($0.id) }.sorted { $0.id < $1.id }
        return Array((present.filter { listed.contains($0.id) } + others).prefix(Self.receiverLimit))
    }

    // MARK: This node's index

    /// Returns whether the names of another copy count.
    private func yieldIfOverruled(to members: [Member], _ progress: inout Progress) async -> Bool {
        guard catchUp.current.yieldsNames else {
            if catchUp.current.gate == .open { context.library.names.set(readsOwnIndex: false) }
            progress.refetching.reset()
            return false
        }
        progress.pointer = nil
        progress.schedule.force()
        let cards = members.filter { !$0.hasStopped }.prefix(VaultPlace.holderCount).map(\.card.value)
        if progress.refetching.takeTurn(atLeastEvery: .seconds(3600), at: worker.now),
            await NamesInService(context: context).fetch(from: cards)
        {
            context.library.names.set(readsOwnIndex: true)
        }
        return true
    }

    private func rebuildIfDue(_ progress: inout Progress, for receivers: Int) async {
        // Readers of sources may cause a hundredth of the share.
        let isLazy = progress.nextLazy <= worker.now && progress.sourceChanges != context.changes.sources
        if isLazy { progress.sourceChanges = context.changes.sources }
        var hasher = Hasher()
        hasher.combine([context.changes.published, context.losses, progress.sourceChanges])
        hasher.combine(context.library.sources.settings.mapValues { $0.embed == nil })
        hasher.combine(context.statementVerifier.founder)
        hasher.combine(context.library.appeal)
        hasher.combine(catchUp.current.state.term)
        if exchange(&progress.hasTwin, with: context.hasTwin) != progress.hasTwin {
            progress.superseded = max(progress.superseded, progress.pointer?.time ?? progress.superseded)
            progress.schedule.force()
        }
        let (changes, start) = (hasher.finalize(), worker.now)
        if isLazy {
            let share = max(context.settings.current.share, .megabytes(1))
            let pause =
                Duration.month * (100 * Double(Self.lazyChanges.cost.bytes) * Double(receivers) / Double(share.bytes))
            progress.nextLazy = max(progress.nextLazy, start - pause * Self.lazyChanges.burst) + pause
            progress.nextLazy = max(progress.nextLazy, start + .seconds(5))
        }
        if progress.isGathering, !progress.schedule.isOverdrawn(at: start) { progress.schedule.force() }
        guard progress.schedule.isDue(after: changes, at: start) else { return }
        do {
            progress.isGathering = false
            try await rebuild(&progress, for: receivers)
            context.report(nil, making: .names)
            progress.schedule.note(built: changes, from: start, until: worker.now)
        } catch {
            context.report(error, making: .names)
            progress.schedule.note(built: nil, from: start, until: worker.now)
        }
    }

    private func rebuild(_ progress: inout Progress, for receivers: Int) async throws {
        let (key, own) = (IndexPointer.Key(.names, of: context.own), context.own)
        let lineage = LineageEntry(try await catchUp.save().lineage, context.key)
        let saved = try await context.writeQueue.perform { try $0.setting(.nameSeniority) }
        let (content, names) = (try await context.library.ownNames(), context.library.names)
        let since = try await seniority(of: content, after: saved)
        let ((root, size, new, _), read) = try await building.perform { [store = context.store] in
            var digest = 0
            let built = try store.build(key) {
                digest = try content.write(since: since, into: &$0)
                try $0.add(lineage.wireBytes, at: LineageEntry.key)
            }
            return (built, digest)
        }
        let note = Array(name.host.lowercased().utf8)
        if let last = context.held[key], last.root == root, last.note == note, new.isEmpty,
            last.time > progress.superseded
        {
            return progress.pointer = last
        }
        let digest = [read, context.losses, progress.superseded.hashValue, lineage.lineage.term.hashValue]
        if progress.pointer != nil, digest == progress.digest {
            guard !progress.schedule.isOverdrawn(at: worker.now) else { return progress.isGathering = true }
            progress.schedule.charge(
                Self.lazyChanges.cost * Int64(receivers), of: context.settings.current.share / Self.budgetDivisor,
                couldWait: true, at: worker.now)
        }
        progress.pointer = try await context.publish(
            .names, root: root, size: size, note: note, after: progress.superseded)
        (progress.new, progress.digest) = (new, digest)
        try await context.store.perform { _ in names.reload(own) }
    }

    private func seniority(of content: OwnNames, after saved: String?) async throws -> [String: WallTime] {
        let fresh = Seniority(network: context.statementVerifier.founder, host: name.host)
        let last = saved.flatMap { try? JSONDecoder().decode(Seniority.self, from: Data($0.utf8)) }
        let earlier = last?.network == fresh.network && last?.host == fresh.host ? last ?? fresh : fresh
        var next = fresh
        for name in content.names(after: earlier.milliseconds.keys) {
            next.milliseconds[name] =
                earlier.milliseconds[name]
                ?? context.library.names.since(for: name, at: SystemClock.wallTime).milliseconds
        }
        if next != earlier {
            let text = String(decoding: try JSONEncoder().encode(next), as: UTF8.self)
            try await context.writeQueue.perform { try $0.set(text, for: .nameSeniority) }
        }
        return next.milliseconds.mapValues(WallTime.init(milliseconds:))
    }

    // MARK: Sending

    private func offer(to receivers: [Member], _ progress: inout Progress, _ membership: MembershipProtocol) {
        guard let pointer = progress.pointer else { return }
        let answering = Set((name.report?.addresses ?? []).compactMap(\.node?.id))
        let others = context.held.values.filter {
            $0.key.kind == .names && $0.key.publisher != context.own && $0.note == pointer.note
                && context.isMember($0.key.publisher, in: membership)
        }
        let versions = Dictionary(others.map { ($0.key.publisher.short, $0.time) }, uniquingKeysWith: min)
        let isAway = others.map { membership[$0.key.publisher].map { !$0.isPresent || $0.hasStopped } ?? true }
        var (view, behind) = (NamesView(), [NodeReference]())
        let isInService = catchUp.current.isInService
        for member in receivers {
            let card = member.card.value
            let outcome =
                isInService
                ? context.sender.deliver(pointer, new: progress.new, greeting: versions, to: card) : .unknown
            let isCurrent = if case .has(pointer.time, _) = outcome { true } else { outcome == .declined }
            if !isCurrent, answering.contains(member.id), !member.hasStopped {
                behind.append(NodeReference(id: member.id, name: card.name))
            }
            switch outcome {
            case .has(let time, let taken):
                // In a large network, this node may not get the indexes of others itself.
                if time == pointer.time, membership.members.count > Self.receiverLimit { view.taken += taken }
                for (other, isAway) in zip(others, isAway) where isAway || context.sender.hasMissed(other, member.id) {
                    _ = context.sender.deliver(other, to: card)
                }
            case .superseded(let time) where time >= pointer.time && time > progress.superseded:
                progress.superseded = time
                progress.schedule.force()
            case .diverged(let entry):
                if entry.isMade(with: context.key) { catchUp.handle(.namesDiverged(entry.lineage)) }
            case .declined where answering.contains(member.id):
                view.notAnswering.append(NodeReference(id: member.id, name: card.name))
            case .unknown, .superseded, .declined, .failing: break
            }
        }
        progress.behindSince = behind.isEmpty ? nil : progress.behindSince ?? worker.now
        if progress.behindSince.map({ worker.now - $0 > Self.patience }) == true { view.behind = behind }
        shown.withLock { $0 = view }
    }
}
