import Logging
import NodeSettings
import Operations
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// Stops a running node, so that its identity can be renewed. All services depend on the identity, so the process
/// creates them again after the renewal.
final class PendingIdentityRenewal: Sendable {
    private let state = Mutex<(renewal: IdentityRenewal?, stop: @Sendable () -> Void)>((nil, {}))

    private static let diskPatience = Duration.seconds(15)

    /// From now on, `request` calls `stop`.
    func begin(stop: @escaping @Sendable () -> Void) { state.withLock { $0.stop = stop } }

    func request(_ renewal: IdentityRenewal) throws(AdminError) {
        let stop: (@Sendable () -> Void)? = state.withLock { state in
            guard state.renewal == nil else { return nil }
            state.renewal = renewal
            return state.stop
        }
        guard let stop else {
            throw AdminError(
                .conflict, "This node is renewing its identity already; `\(program) status` shows the new one.")
        }
        stop()
    }

    /// Performs the renewal, if one was requested. Call this once all services have stopped.
    /// - Returns: whether the node has to start again. The node also starts again after a failed renewal, with the
    ///   identity that is in its database.
    /// - Throws: a sentence for the operator if earlier records are still not written. The process then has to end,
    ///   since these pending writes could overwrite records of the node's next run.
    func perform(in directory: DataDirectory, _ writeQueue: DurableWriteQueue, logger: Logger) async throws -> Bool {
        guard let renewal = state.withLock({ $0.renewal }) else { return false }
        guard await writeQueue.settled(within: Self.diskPatience) else {
            throw SettingsError(
                sentence: "The identity was not renewed, because the database cannot be written; check the disk, and "
                    + "try again.")
        }
        do {
            try await writeQueue.perform { try renewal.perform(in: directory, $0, at: SystemClock.wallTime) }
            logger.notice(
                "Renewed the identity.",
                metadata: ["node": "\(renewal.new.nodeID)", "revoked": "\(renewal.old.nodeID)"])
        } catch {
            logger.error("Renewing the identity failed: \(error)")
        }
        return true
    }
}
