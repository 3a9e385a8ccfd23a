import Dispatch
import Geography
import NodeSettings
import Operations
import Primitives
import ServiceLifecycle
import Storage
import Workers

/// Reloads location databases and country tables when they change, and tells the operator about problems with them.
struct LocationDatabaseReloader: Service {
    let locator: AddressLocator
    let card: OwnContactCard
    let settings: Settings
    let alerts: ActiveAlerts

    /// The interval between checks. A changed file is loaded only when two checks in a row find the same version of the
    /// file.
    static let interval = Duration.seconds(10)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await Worker().run {
                // Large tables take about a second to load, so this runs on a thread that nothing else waits for.
                await DispatchQueue.global(qos: .utility).perform { _ = locator.refresh() }
                alerts.update(.locations, locator.problem ?? lackOfOwnPlace)
                return Self.interval
            }
        }
    }

    /// Nodes with private addresses are in one place with their readers.
    private var lackOfOwnPlace: String? {
        guard settings.location == nil,
            let address = card.endpoints.lazy.map(\.address).first(where: { !$0.isPrivate }),
            !card.endpoints.contains(where: { locator.place(of: $0.address) != nil })
        else { return nil }
        return
            "This node does not know where its address \(address) is, so readers nearby may be sent elsewhere: write its "
            + "country into \(settings.file), as in “location: DE”, and run `\(program) restart`."
    }
}
