import Allowance
import Buckets
import Catalogue
import Edge
import Foundation
import NodeSettings
import Operations
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// What the store and the sources need of the node.
struct BucketContext: Sendable {
    let own: NodeID
    let siteSecret: String
    let folder: PieceFolder
    let fileStore: FileStore
    let inbox: Inbox
    let routing: Edge.RoutingTable
    let writeQueue: DurableWriteQueue
    let allowance: LockedAllowance
    let settings: SendingLimits
    let alerts: ActiveAlerts
    /// It has a thread of its own, so that a bucket cannot delay messages between nodes.
    let client: PeerClient
    /// For buckets that are free. A connection is either counted or not, so they cannot share one with the others.
    let freeClient: PeerClient
    /// Whether another process has taken over the data directory.
    let isReplaced: @Sendable () -> Bool

    var remote: RemoteFiles { fileStore.remote }

    func bucket(_ settings: BucketSettings) -> Bucket {
        Bucket(settings, environment: ProcessInfo.processInfo.environment) {
            [client = settings.isFree ? freeClient : client] request, traffic, accepting, sink throws(HTTPClientError)
            in
            try await client.download(request, paying: traffic.map(affordable), accepting: accepting, into: sink)
        }
    }

    /// When nothing is left for readers, a file is fetched only so that other nodes can copy it.
    func affordable(_ traffic: TrafficClass) -> TrafficClass {
        traffic == .serving && allowance.usage.remaining(for: .serving) < .mebibytes(1) ? .replication : traffic
    }

    /// Keeps them, so that a download can end after its file was withdrawn.
    func hashes(of file: FileID) -> @Sendable () throws -> [Bytes32] {
        let kept = Mutex<[Bytes32]?>(nil)
        return { [fileStore] in
            guard let hashes = try kept.withLock(\.self) ?? fileStore.manifestIfStored(file)?.pieces else {
                throw CancellationError()
            }
            kept.withLock { $0 = hashes }
            return hashes
        }
    }
}

extension Collection where Element: Sendable {
    /// Ends at the first error.
    func forEach(atOnce limit: Int, _ body: @escaping @Sendable (Element) async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (number, element) in enumerated() {
                if number >= limit { try await group.next() }
                group.addTask { try await body(element) }
            }
            try await group.waitForAll()
        }
    }
}
