public import Edge
public import Logging
public import Operations
import Primitives
public import Storage
import Synchronization

/// The problems that this node has now, for `node status` and the log. An alert is raised each time its problem occurs,
/// but the log only says when the problem begins and ends.
public final class ActiveAlerts: Sendable {
    private let logger: Logger
    /// The alerts, oldest first. `raised` is the time at which an alert was last raised.
    private let state = Mutex<[(alert: Alert, raised: ContinuousClock.Instant)]>([])

    public init(logger: Logger) {
        self.logger = logger
    }

    /// - Parameter sentence: says what is wrong and what to do. It replaces the sentence of an earlier alert of this
    ///   kind.
    public func raise(_ kind: Alert.Kind, _ sentence: String) {
        let alert = Alert(kind: kind, sentence: sentence, since: SystemClock.wallTime)
        let isNew = state.withLock { alerts in
            if let index = alerts.firstIndex(where: { $0.alert.kind == kind }) {
                alerts[index].alert.sentence = sentence
                alerts[index].raised = .now
                return false
            }
            alerts.append((alert, .now))
            return true
        }
        if isNew, current.contains(where: { $0.kind == kind }) {
            logger.error("\(sentence)", metadata: ["trouble": "\(kind.rawValue)"])
        }
    }

    /// Does nothing if there is no alert of this kind.
    /// - Parameter quiet: the alert stays if it was raised again less than this time ago.
    public func clear(_ kind: Alert.Kind, after quiet: Duration = .zero) {
        let wasThere = state.withLock { alerts in
            let count = alerts.count
            alerts.removeAll { $0.alert.kind == kind && $0.raised.duration(to: .now) >= quiet }
            return alerts.count < count
        }
        if wasThere { logger.notice("\(kind.resolvedMessage)", metadata: ["trouble": "\(kind.rawValue)"]) }
    }

    /// Raises the alert, or clears it if there is no sentence.
    public func update(_ kind: Alert.Kind, _ sentence: String?) {
        if let sentence { raise(kind, sentence) } else { clear(kind) }
    }

    /// Files whose disk is not mounted are not reported as lost, since the operator might withdraw them.
    public var current: [Alert] {
        let all = state.withLock { $0.map(\.alert) }
        return all.contains { $0.kind == .diskNotMounted } ? all.filter { $0.kind != .lostFiles } : all
    }

    /// The alert that explains to the operator why the disk takes no writes.
    public var diskAlert: Alert? {
        current.first { [.diskFull, .diskReadOnly, .diskFailing, .diskNotMounted].contains($0.kind) }
    }

    /// The alert that explains to the operator why the database takes no writes.
    public var databaseAlert: Alert? { current.first { [.database, .databaseLocked].contains($0.kind) } }
}

extension ActiveAlerts {
    /// Warns about values in `node.yaml` that are probably mistakes.
    public func warn(_ warnings: [String]) {
        update(.settings, warnings.isEmpty ? nil : warnings.joined(separator: " "))
    }

    /// Stays until the next start.
    public func raiseEndedSinceBackup(_ name: String) {
        raise(
            .endedSinceBackup,
            "Files of the restored backup or snapshot have ended, because they were withdrawn, or got a narrower list or an earlier "
                + "expiry, after it was made, such as “\(name.excerpt)”; the log names all. Post those again that you "
                + "still want, and have not made private or replaced: their bytes are in the backup, or have been set aside. "
                + "`\(program) restart` ends this message."
        )
    }

    /// Raises or clears the alerts about proxies in front of the public server.
    public func raise(_ notice: ProxySetupNotice) {
        switch notice {
        case .unconfirmed: raise(.proxyUnconfirmed, notice.sentence)
        case .unnamed: raise(.proxySilent, notice.sentence)
        case .further, .local: raise(.proxyChain, notice.sentence)
        case .named: clear(.proxySilent)
        case .buffering: raise(.proxyBuffering, notice.sentence)
        case .streaming: clear(.proxyBuffering)
        }
    }

    /// Raises an alert if the error is a fault of this machine, and not, for example, a missing file.
    /// - Returns: whether an alert was raised.
    @discardableResult
    public func raise(_ error: StorageError) -> Bool {
        guard let kind = Alert.Kind(error) else { return false }
        raise(kind, "\(error)")
        return true
    }
}

extension Alert.Kind {
    init?(_ error: StorageError) {
        switch error {
        case .notMounted: self = .diskNotMounted
        case .full: self = .diskFull
        case .readOnly, .noPermission: self = .diskReadOnly
        case .system: self = .diskFailing
        case .databaseBusy: self = .databaseLocked
        case .tooManyOpenFiles: self = .descriptors
        case .databaseDamaged, .databaseNewer, .ledgerBackupDamaged: self = .database
        case .notADirectory, .noSuchDirectory, .fileTooLarge, .inUse, .identityMissing, .identityExists,
            .identityExposed, .identityMalformed, .identityKept, .noSuchFile, .wrongLength, .beyondLimit, .abandoned:
            return nil
        }
    }
}
