import Allowance
import Edge
import Logging
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// Applies changed settings while the node runs. The operator can set limits with a command, or edit `node.yaml` and
/// send SIGHUP. Bytes that were sent before a change still count.
final class LiveSettings: LimitOperations {
    private let limits: SendingLimits
    private let bill: BillService
    private let inbox: Inbox
    private let allowance: LockedAllowance
    private let server: PublicServer
    private let cardUpdater: ContactCardUpdater
    private let alerts: ActiveAlerts
    private let restart: InnerRestart
    private let logger: Logger
    /// The flags and environment variables from the node's start, except those that a command has since overridden.
    private let launchOptions: Mutex<Settings.LaunchOptions>
    private let unsaved = Mutex(UnsavedSettings())
    /// The sentences on mistakes in `node.yaml`, as it was last read.
    private let mistakes: Mutex<[String]>
    /// Held from reading `node.yaml` until the result is written or in force. Otherwise an older reading could replace a
    /// newer one, and undo a lower limit.
    private let turn = Mutex(())

    init(
        _ settings: Settings, limits: SendingLimits, bill: BillService, inbox: Inbox, allowance: LockedAllowance,
        server: PublicServer,
        cardUpdater: ContactCardUpdater, alerts: ActiveAlerts, restart: InnerRestart, logger: Logger
    ) {
        self.limits = limits
        self.bill = bill
        self.inbox = inbox
        self.allowance = allowance
        self.server = server
        self.cardUpdater = cardUpdater
        self.alerts = alerts
        self.restart = restart
        self.logger = logger
        mistakes = Mutex(settings.warnings)
        launchOptions = Mutex(settings.launchOptions.without(try? SettingsFile(directory: settings.data)))
    }

    /// The settings with all changes so far.
    var current: Settings { limits.current }
    private var data: String { current.data }

    /// Throws a sentence for the operator if the node could not start again with the present settings.
    func check(orSay outcome: String = "The node goes on running, since it could not start again") throws(AdminError) {
        let options = launchOptions.withLock(\.self)
        do {
            try Settings(overrides: options.overrides, environment: options.environment, data: data).refuseEmptyFile()
        } catch {
            throw AdminError(.conflict, "\(outcome): \(error)")
        }
    }

    /// Reads `node.yaml` again, and applies the settings that can change while the node runs.
    func reload() async {
        let old = turn.withLock { _ in readAgain() }
        maintainFile()
        guard let old else { return }
        for note in await enforce(since: old) { logger.warning("\(note)") }
    }

    /// Saves what `node.yaml` lacks, keeps it from other users, and reports what is still wrong with it.
    func maintainFile() {
        let exposed = DataDirectory(named: data).protectConfiguration().filter(SettingsFile.mayHaveSecrets).map {
            "All users of this machine can read \($0), which may have passwords, and the node cannot change that; give "
                + "the file to the node's user, and run `chmod 640 \($0.shellQuoted)`."
        }
        turn.withLock { _ in alerts.warn(mistakes.withLock(\.self) + saveAgain() + exposed) }
    }

    /// Returns a sentence if values are still unsaved.
    private func saveAgain() -> [String] {
        guard !unsaved.withLock(\.isEmpty) else { return [] }
        let values = unsavedValues
        do throws(SettingsError) {
            if !values.isEmpty, try !SettingsEdit(values, in: data, launchOptions.withLock(\.self)).write() {
                return saveAgain()
            }
            unsaved.withLock { $0 = UnsavedSettings() }
            return []
        } catch {
            return [Self.sentence(onUnsaved: values, error)]
        }
    }

    private static func sentence(onUnsaved values: [Settings.Key: String], _ error: SettingsError) -> String {
        let names = values.keys.map { "“\($0.rawValue)”" }.sorted()
        return "The change of \(names.inSentence) applies, but is not saved yet, so a restart would undo it. The node "
            + "saves it as soon as it can. \(error)"
    }

    /// Lets `write` change the `node.yaml` of a data directory, and applies the result.
    func edit(_ write: (String) throws(SettingsError) -> Void) async throws(AdminError) {
        try check(orSay: "Nothing was changed, since the settings have a mistake")
        do { try turn.withLock { _ throws(SettingsError) in try write(data) } } catch {
            throw AdminError(.unusable, "\(error)")
        }
        await reload()
    }

    /// Returns the settings that were in force; nil if they stay so.
    private func readAgain() -> Settings? {
        var options = launchOptions.withLock(\.self)
        for (key, value) in unsavedValues { options.overrides[key.rawValue] = value }
        let new: Settings
        do {
            new = try Settings(overrides: options.overrides, environment: options.environment, data: data)
            try new.refuseEmptyFile()
        } catch {
            mistakes.withLock { $0 = ["The settings were not read again, and stay as they were: \(error)"] }
            return nil
        }
        let changed = current.changes(to: new)
        let changes = (reloadable: changed.filter { !$0.needsRestart }, others: changed.filter(\.needsRestart))
        let old = adopt(new)
        logger.notice("The settings were read again.", metadata: ["changed": "\(changes.reloadable.map(\.rawValue))"])
        let waiting = changes.others.map { "“\($0.rawValue)”" }
        alerts.update(
            .restartNeeded,
            waiting.isEmpty ? nil : "The change of \(waiting.inSentence) needs a restart; use `\(program) restart`.")
        guard !changes.others.isEmpty else { return old }
        logger.warning(
            "Some settings apply only after a restart.",
            metadata: ["settings": "\(changes.others.map(\.rawValue))"])
        return old
    }

    var fields: [SettingField] {
        let spent = SettingField(
            key: OwnersFigures.spentKey, label: "Spent before",
            hint: "What this machine had used in this period before Potluck counted, such as 3.2GB; or auto.",
            value: bill.bill.declared?.asLimit ?? "auto", in: .provider)
        let shown = SettingField(
            key: OwnersFigures.shownKey, label: "My provider shows now",
            hint:
                "The traffic of this period on your provider's page, such as 3.2GB. It replaces the count of the machine.",
            value: "", in: .provider)
        let declared = Settings.Key.allCases.compactMap { $0.field(in: current) }
        return declared.filter { $0.group != .notifications || current.notify == nil } + [spent, shown]
    }

    func change(_ values: [String: String]) async throws -> LimitChange {
        let figures = try OwnersFigures(values)
        let correction = try await bill.correction(by: figures)
        var (old, change) = try turn.withLock { _ throws(AdminError) in
            while true { if let outcome = try write(values) { return outcome } }
        }
        maintainFile()
        // A figure belongs to the new settings.
        change.notes += await enforce(since: old)
        guard let figures else { return change }
        do {
            try await bill.enter(figures, with: correction)
            change.startsAgain = correction != nil
        } catch {
            change.notes.append("The figure cannot be saved yet; check the disk.")
            change.isSaved = false
        }
        await tellRemaining()
        if change.startsAgain {
            change.notes.append(
                "This replaces the restore's estimate. The node starts again for that, which ends its longer downloads."
            )
            restart.request()
        }
        return change
    }

    func wouldSilence(_ values: [String: String]) -> Bool {
        var given: [Settings.Key: String] = [:]
        for key in Settings.Key.allCases where key.hasCommand { given[key] = values[key.rawValue] }
        guard let new = try? SettingsEdit(given, in: data, launchOptions.withLock(\.self)).settings else {
            return false
        }
        let usage = allowance.usage
        let before = OwnersReserve.room(under: bill.preview(current, nil), after: usage)
        let after = OwnersReserve.room(under: bill.preview(new, try? OwnersFigures(values)), after: usage)
        return after < min(before, OwnersReserve.size)
    }

    /// Saves the values of a command. Returns the settings that were in force, and the outcome; nil if
    /// somebody has edited the file meanwhile.
    private func write(_ values: [String: String]) throws(AdminError) -> (Settings, LimitChange)? {
        var given = unsavedValues
        for key in Settings.Key.allCases where key.hasCommand { given[key] = values[key.rawValue] ?? given[key] }
        let before = launchOptions.withLock(\.self)
        let edit: SettingsEdit
        do {
            edit = try SettingsEdit(given, in: data, before)
        } catch {
            throw AdminError(.unusable, "\(error)")
        }
        var change = LimitChange(notes: given.keys.compactMap(before.advice).sorted())
        do {
            guard try edit.write() else { return nil }
            unsaved.withLock { $0 = UnsavedSettings() }
        } catch {
            let file = try? SettingsFile(directory: data)
            unsaved.withLock { $0.add(given, missingFrom: file) }
            if !given.isEmpty { change.notes.append(Self.sentence(onUnsaved: given, error)) }
            change.isSaved = given.isEmpty
        }
        launchOptions.withLock { $0.forget(given.keys) }
        return (adopt(edit.settings), change)
    }

    func save(_ change: ListChange) async throws(AdminError) {
        try await edit { data throws(SettingsError) in
            try SettingsFile.edit(Settings.Key.lists, in: data) { text throws(SettingsError) in
                try SettingsFile.text(text, after: change)
            }
        }
    }

    /// Returns false if the node is stopping.
    @discardableResult
    private func tellRemaining() async -> Bool {
        guard await bill.untilLimitsApply() else { return false }
        inbox.post(.remaining(allowance.remaining))
        return true
    }

    private var unsavedValues: [Settings.Key: String] {
        let file = try? SettingsFile(directory: data)
        return unsaved.withLock { $0.values(beside: file) }
    }

    /// Makes new settings the current ones, and returns the old ones.
    private func adopt(_ new: Settings) -> Settings {
        let old = current
        limits.takeOver(new)
        mistakes.withLock { $0 = new.warnings }

        server.setRate(new.rate)
        inbox.post(.line(.bound(new.speedBound)))
        return old
    }

    /// Returns when the current limits are in force.
    /// - Returns: a sentence for each new limit that is exceeded already.
    private func enforce(since old: Settings) async -> [String] {
        await bill.update(isForced: true)
        guard await tellRemaining() else { return [] }
        if !old.isAlike(current) { _ = await cardUpdater.renew() }
        return current.exceeded(by: allowance.usage, since: old)
    }
}

extension Settings {
    /// Returns a sentence for each changed limit that the node has already exceeded.
    func exceeded(by usage: AllowanceSnapshot, since old: Self) -> [String] {
        var notes: [String] = []
        let (sent, share, daily) = (usage.spent.sum, self.share, self.daily)
        if share != old.share, sent > share {
            notes.append(
                "This node has already sent \(sent) in this period, more than the new share of \(share). Current "
                    + "downloads are cut off.")
        }
        if let daily, daily != old.daily, let today = usage.today?.sum, today > daily {
            notes.append(
                "This node has already sent \(today) today, more than the new limit of \(daily). Current downloads are "
                    + "cut off.")
        }
        return notes
    }
}
