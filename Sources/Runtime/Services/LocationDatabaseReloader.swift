import Dispatch
import Geography
import Operations
import ServiceLifecycle
import Storage

/// Reloads location databases and country tables when they change, and tells the operator about problems with them.
struct LocationDatabaseReloader: Service {
    let locator: AddressLocator
    let alerts: ActiveAlerts

    /// The interval between checks. A changed file is loaded only when two checks in a row find the same version of the
    /// file.
    static let interval = Duration.seconds(10)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await Worker().run {
                // Large tables take about a second to load, so this runs on a thread that nothing else waits for.
                await DispatchQueue.global(qos: .utility).perform { _ = locator.refresh() }
                alerts.update(.locations, locator.problem)
                return Self.interval
            }
        }
    }
}
