import Catalogue
import Dispatch
import Edge
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import ServiceLifecycle
import Storage
import Synchronization
import Transport
import Workers

/// Runs the periodic work of the library's sources, and lets them post their files.
final class SourceService: SourceHost, Service {
    /// Beyond this many files, `linked` is forgotten.
    private static let linkLimit = 20_000

    private let library: Library
    private let publisher: FilePublisher
    private let routing: Edge.RoutingTable
    private let allowance: LockedAllowance
    private let settings: LiveSettings
    private let client: PeerClient
    private let interval: Duration
    /// The version that each file's link was last seen to lead to.
    private let linked = Mutex<[FileID: String]>([:])

    init(
        _ library: Library, publisher: FilePublisher, routing: Edge.RoutingTable, allowance: LockedAllowance,
        settings: LiveSettings, client: PeerClient,
        every interval: Duration
    ) {
        (self.library, self.publisher, self.routing, self.settings, self.interval) = (
            library, publisher, routing, settings, interval
        )
        (self.allowance, self.client) = (allowance, client)
    }

    private var folder: PieceFolder { publisher.folder }

    func run() async throws {
        await cancelWhenGracefulShutdown { [self] in
            await Worker().run {
                routing.withRouter { $0.hasSources = !settings.current.sources.isEmpty }
                await library.maintainSources(through: self)
                return interval
            }
        }
        await library.stopSources()
    }

    func save(_ request: SourceRequest) async throws {
        try await settings.edit { data throws(SettingsError) in try SettingsFile.save(request, in: data) }
        if request.source == nil { CopiesAtMirrors.current?.note(ended: [request.name + "/"]) }
        routing.withRouter { $0.hasSources = !settings.current.sources.isEmpty }
    }

    func report(_ problem: String?) { publisher.alerts.update(.sources, problem) }

    func report(secrets problem: String?) { publisher.alerts.update(.exposedSecrets, problem) }

    func answers(for file: FileID) async -> Bool {
        if routing.file(file)?.own == .complete { return true }
        // The routing table follows the catalogue a moment later.
        return await publisher.inbox.ask { overlay in
            let catalogue = overlay.catalogue
            return catalogue.reason(for: .file(file)) == .legal || catalogue.route(of: file)?.own == .complete
        } ?? true
    }

    func keep(
        _ id: FileID, in object: SourceObject?,
        commit: @escaping @Sendable (_ storesBytes: Bool) async throws -> Void
    ) async throws {
        let catalogue = try await publisher.catalogue()
        let own = catalogue.route(of: id)?.own
        if case .filling = own, object == nil { throw AdminError(.conflict, "This node is fetching the same content.") }
        let isKept = own == .complete && (object == nil ? folder.target(of: id) == nil : !publisher.isKeptBySource(id))
        let isPosted = catalogue.isPosted(here: id)
        let publisherOfCopy = catalogue.entries.posting(of: id)?.publisher
        try await publisher.accepting(batch: nil) { _ in
            if isKept, isPosted { return try await commit(false) }
            // A copy for a member that does not have this source may be the last one, and stays on the disk.
            guard let object,
                !isKept || publisherOfCopy.map({ publisher.buckets.origins.siblings.has(object.source, $0) }) == true
            else { return try await commit(true) }
            try await publisher.buckets.store.post(id, in: object) { try await commit(true) }
        }
    }

    func askMember(_ check: SiteCheck) async -> (member: String, status: Int)? {
        let members = await publisher.inbox.ask { $0.membership.members.filter { $0.condition == .alive } } ?? []
        for card in members.shuffled().prefix(2).map(\.card.value) {
            if let answer = try? await client.ask(check, of: card).get() { return (card.name, Int(answer.status)) }
        }
        return nil
    }

    func helpers(with file: FileID) -> Int? { routing.withRouter { $0.helpers(with: file) } }

    func needsHelp(withFileOf length: ByteCount) -> Bool {
        routing.withRouter { [remaining = allowance.remaining] in $0.needsHelp(withFileOf: length, remaining: remaining)
        }
    }

    func tie(_ file: FileID, to place: SourceFile) async throws {
        guard let version = await DispatchQueue.global().perform({ [folder] in folder.linkedVersion(of: file) }),
            version != linked.withLock({ $0[file] })
        else { return }
        if version != place.version { try await publisher.fileStore.link(file, to: place.path) }
        linked.withLock {
            if $0.count >= Self.linkLimit { $0 = [:] }
            $0[file] = place.version
        }
    }

    func tie(_ file: FileID, to object: SourceObject) async throws {
        guard case .source(let known, _) = publisher.fileStore.remote[file], known != object else { return }
        try await publisher.buckets.store.post(file, in: object) {}
    }
}
