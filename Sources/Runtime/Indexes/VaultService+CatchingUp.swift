import Allowance
import Glibc
import Indexes
import Library
import Membership
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Synchronization
import Transport

// Any start may be that of an older copy: a backup, a copied directory, or a snapshot of the machine.
extension VaultService {
    private static let longestPause = Duration.seconds(300)

    /// Both this copy and the vault have changed since they were the same.
    private struct Conflict: Error, CustomStringConvertible {
        let newer: WallTime

        var description: String {
            "Its members have records of \(HumanReadable.time(newer)); if you start it again, it takes these, and drops what has changed here since the restore."
        }
    }

    /// Whether the node has stopped in order to start again with a newer vault.
    var wantsRestart: Bool { shared.withLock(\.restart.isWanted) }

    func begin(stop: @escaping @Sendable () -> Void) { shared.withLock { $0.restart.stop = stop } }

    /// Returns when this copy's records count, or when the node is about to start with newer ones.
    func catchUp() async {
        var pause = Duration.seconds(1)
        while !shared.withLock(\.isCurrent) {
            var failure: (any Error)?
            do { if try await settle() { break } } catch { failure = error }
            guard !Task.isCancelled, !wantsRestart else { return }
            hold(after: failure)
            // The next change makes this copy the one that counts, unless it was restored.
            let end = ContinuousClock.now + pause
            while .now < end, !shared.withLock(\.isCurrent) {
                guard (try? await Task.sleep(for: .milliseconds(250))) != nil else { return }
                if context.library.gate.isOpen, context.changes.published > 0, !shared.withLock(\.saved.isRestored) {
                    await becomeCurrent()
                }
            }
            pause = min(pause * 1.5, shared.withLock(\.saved.isRestored) ? .seconds(20) : Self.longestPause)
        }
        await becomeCurrent()
        while access(files.newerSettingsPath, F_OK) == 0 {
            context.alerts.raise(
                .outdated,
                "The node has had newer settings than its backup. They are in \(files.newerSettingsPath); take what you need into "
                    + "node.yaml, and delete that file.")
            guard (try? await Task.sleep(for: .seconds(2))) != nil else { return }
        }
        context.alerts.clear(.outdated)
    }

    /// Returns whether no vault is newer.
    private func settle() async throws -> Bool {
        guard let membership = await context.inbox.ask({ $0.membership }) else { return false }
        let saved = shared.withLock(\.saved)
        let members = context.ranked(forVaultOf: context.own, among: membership.members)
            .prefix(saved.isRestored ? .max : VaultSearch.holderCount)
        var search = VaultSearch(
            for: context.identity, client: context.client, patience: .seconds(saved.isRestored ? 4 : 2))
        await search.ask(
            members.map { VaultAnswer.Referral($0.id, at: $0.card.value.url) }, followingReferrals: saved.isRestored)
        let vaults = await stores.vaults(and: saved.store)
        var answered = 0
        for vault in vaults where (try? await search.ask(vault)) != nil { answered += 1 }
        if let newest = search.findings.first, saved.isBehind(newest.note) {
            if try await digest() != newest.note.digest {
                guard !shared.withLock(\.isCurrent) else { return true }
                guard !context.library.gate.isOpen || context.changes.published == 0 else {
                    guard saved.isRestored else { return true }
                    throw Conflict(newer: newest.note.readAt)
                }
                context.library.gate.state = .asking
                try await take(search, after: saved)
                return false
            }
            try await raiseSpent(to: newest.note.bound)
        }
        guard saved.isRestored else { return search.isConclusive || search.answers.values.contains(true) }
        return search.isConclusive && (answered > 0 || vaults.isEmpty || !search.answers.isEmpty)
    }

    /// Counts as spent what a newer copy may have sent.
    private func raiseSpent(to bound: SpendingBound) async throws {
        guard let period = await context.inbox.ask({ $0.ledger.state.period }) else { throw CancellationError() }
        let usage = context.allowance.usage
        let most = min(
            bound.spent(inPeriodUntil: period.ends, of: context.settings.current.strictestLimit), usage.limits.share)
        guard most > usage.spent.sum else { return }
        _ = context.allowance.record(most - usage.spent.sum, likely: .zero, for: .serving, in: usage.periodNumber)
    }

    private func take(_ search: VaultSearch, after saved: VaultState) async throws {
        let pointer = try await search.fetch(into: context.store).pointer
        try await context.store.perform { [files, key] in
            _ = try $0.read(pointer.key, sealedWith: key, atMost: .max) { index, _ in
                try files.catchUp(with: index, after: saved.settingsDigest, replacesSettings: saved.isRestored)
            }
        }
        context.library.gate.state = .outdated
        shared.withLock { shared in
            shared.restart.isWanted = true
            return shared.restart.stop
        }()
    }

    /// - Parameter failure: why a newer vault has not been fetched; nil if none is known.
    private func hold(after failure: (any Error)?) {
        let saved = shared.withLock { shared in
            shared.hasAsked = true
            return shared.saved
        }
        guard !shared.withLock(\.isCurrent), saved.isRestored || failure != nil else {
            return context.library.gate.state = .open
        }
        // A backup that knows of no vault may be all that there is.
        let isHeld = (saved.isKeptElsewhere || failure != nil) && !(failure is Conflict)
        let time =
            saved.readAt == 0 ? "in its backup" : "on \(HumanReadable.time(WallTime(milliseconds: saved.readAt)))"
        let cause =
            context.allowance.usage.remaining(for: .answers) < .kibibytes(16)
            ? "It has no allowance left for readers, or to ask for newer records; restore it again, and say with --used how much it has sent."
            : "Too few of the members and stores that may have its records answer."
        let sentence =
            "This node was restored or copied, and has not caught up. "
            + (failure.map { "\($0)" } ?? cause)
            + " Files that you have withdrawn may be back, and its paths, feeds, passwords and tokens may be as they were \(time)"
            + (isHeld ? ", so nobody can sign in, and files can be withdrawn, but not posted" : "")
            + ". It keeps asking; to go on with these records, run `\(program) take-over`."
        context.library.gate.state = isHeld ? .closed(sentence) : .open
        context.alerts.raise(.outdated, sentence)
    }

    func becomeCurrent() async {
        guard !wantsRestart else { return }
        try? await save { $0.isRestored = false }
        shared.withLock { ($0.hasAsked, $0.isCurrent) = (true, true) }
        context.library.gate.state = .open
        context.alerts.clear(.outdated)
    }
}

/// Starts a service only when a restored node has asked for newer records. A script that waits for the node's socket then does
/// not run into the restart that these cause.
struct CaughtUpService<Inner: Service>: Service {
    let service: Inner
    /// Nil unless the node was restored.
    let gate: CatchUpGate?

    func run() async throws {
        try? await cancelWhenGracefulShutdown { try await gate?.pass() }
        guard gate?.state != .outdated, !Task.isShuttingDownGracefully else { return try await gracefulShutdown() }
        try await service.run()
    }
}
