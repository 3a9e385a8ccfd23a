import Allowance
import Console
import Edge
import Logging
import Overlay
import Primitives
import Synchronization
import Transport

/// Applies changed settings while the node runs. The operator can set limits with a command, or edit `node.yaml` and
/// send SIGHUP. Bytes that were sent before a change still count.
final class LiveSettings: Sendable {
    private let data: String
    private let limits: SendingLimits
    private let inbox: Inbox
    private let account: LockedAllowance
    private let server: PublicServer
    private let cardUpdater: ContactCardUpdater
    private let alerts: ActiveAlerts
    private let logger: Logger
    private let settings: Mutex<Settings>
    /// The flags and environment variables from the node's start, except those that a command has since overridden.
    private let launchOptions: Mutex<Settings.LaunchOptions>
    private let unsaved = Mutex(UnsavedSettings())

    init(
        _ settings: Settings, limits: SendingLimits, inbox: Inbox, account: LockedAllowance, server: PublicServer,
        cardUpdater: ContactCardUpdater, alerts: ActiveAlerts, logger: Logger
    ) {
        data = settings.data
        self.limits = limits
        self.inbox = inbox
        self.account = account
        self.server = server
        self.cardUpdater = cardUpdater
        self.alerts = alerts
        self.logger = logger
        self.settings = Mutex(settings)
        launchOptions = Mutex(settings.launchOptions.without(try? SettingsFile(directory: settings.data)))
    }

    /// The settings with all changes so far.
    var current: Settings { settings.withLock(\.self) }

    /// Throws a sentence for the operator if the node could not start again with the present settings.
    func check() throws(AdminError) {
        let options = launchOptions.withLock(\.self)
        do {
            _ = try Settings(overrides: options.overrides, environment: options.environment, data: data)
        } catch {
            throw AdminError(.conflict, "The node goes on running, since it could not start again: \(error)")
        }
    }

    /// Reads `node.yaml` again, and applies the settings that can change while the node runs.
    func reload() async {
        var options = launchOptions.withLock(\.self)
        for (key, value) in unsavedValues { options.overrides[key.rawValue] = value }
        let new: Settings
        do {
            new = try Settings(overrides: options.overrides, environment: options.environment, data: data)
        } catch {
            return alerts.warn(["The settings were not read again, and stay as they were: \(error)"])
        }
        let changes = current.changes(to: new)
        settings.withLock { $0.takeOver(new) }
        alerts.warn(new.warnings)
        let (limits, old) = (SendingLimits.Values(new), self.limits.current)
        if !changes.reloadable.isEmpty { await apply(limits) }
        for note in limits.exceeded(by: account.usage, since: old) { logger.warning("\(note)") }
        logger.notice("The settings were read again.", metadata: ["changed": "\(changes.reloadable.map(\.rawValue))"])
        let waiting = changes.others.map { "“\($0.rawValue)”" }
        alerts.update(
            .restartNeeded,
            waiting.isEmpty ? nil : "The change of \(waiting.inSentence) needs a restart; use `\(program) restart`.")
        guard !changes.others.isEmpty else { return }
        logger.warning(
            "Some settings apply only after a restart.",
            metadata: ["settings": "\(changes.others.map(\.rawValue))"])
    }

    /// Writes the new values to `node.yaml`, and applies them.
    /// - Returns: notes and advice on the changes, for the operator.
    func change(_ question: LimitsRequest) async throws(AdminError) -> [String] {
        let wishes: [Settings.Key: String?] = [
            .allowance: question.allowance, .share: question.share, .daily: question.daily, .rate: question.rate,
            .keep: question.keep, .replicas: question.replicas,
        ]
        let given = unsavedValues.merging(wishes.compactMapValues(\.self)) { _, wish in wish }
        let before = launchOptions.withLock(\.self)
        let edit: SettingsEdit
        do {
            edit = try SettingsEdit(given, in: data, before)
        } catch {
            throw AdminError(.unusable, "\(error)")
        }
        var notes = given.keys.compactMap(before.advice).sorted()
        do {
            try edit.write()
            unsaved.withLock { $0 = UnsavedSettings() }
        } catch {
            let file = try? SettingsFile(directory: data)
            unsaved.withLock { $0.add(given, missingFrom: file) }
            notes.append("The change lasts only until the node stops: \(error)")
        }
        launchOptions.withLock { $0.forget(given.keys) }
        settings.withLock { $0.takeOver(edit.settings) }
        alerts.warn(edit.settings.warnings)
        let (new, old) = (SendingLimits.Values(edit.settings), limits.current)
        await apply(new)
        return notes + new.exceeded(by: account.usage, since: old)
    }

    private var unsavedValues: [Settings.Key: String] {
        let file = try? SettingsFile(directory: data)
        return unsaved.withLock { $0.values(beside: file) }
    }

    /// Applies new limits, and returns when they are in force. That takes a moment, since the driver may have to wait
    /// for the disk.
    private func apply(_ new: SendingLimits.Values) async {
        limits.set(new)
        server.setRate(new.rate)
        inbox.post(.limitsChanged(new.limits))
        let wait = try? await Polling.wait {
            let current = account.usage.limits
            return current.share == new.limits.share && current.daily == new.limits.daily
        }
        guard wait != nil else { return }
        inbox.post(.remaining(account.remaining))
        _ = await cardUpdater.renew()
    }
}

extension SendingLimits.Values {
    /// Returns a sentence for each changed limit that the node has already exceeded.
    func exceeded(by usage: AllowanceSnapshot, since old: Self) -> [String] {
        var notes: [String] = []
        let sent = usage.spent.sum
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
