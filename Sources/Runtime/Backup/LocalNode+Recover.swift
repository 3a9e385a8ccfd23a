import Allowance
import Buckets
import Catalogue
import Foundation
public import Indexes
public import Operations
public import Primitives
import Storage
import Transport
import Workers

extension LocalNode {
    /// Where a node's vault is looked for.
    public enum VaultOrigin: Sendable {
        /// The URL of any member.
        case member(String)
        case bucket(BucketSettings)
    }

    public struct SavedVersion: Sendable {
        public enum Standing: String, Sendable { case current, earlier, fork }

        public let id: String
        public let savedAt: WallTime
        public let size: ByteCount
        public let standing: Standing
    }

    /// The most missing files that are named.
    private static let namedLimit = 20

    /// Creates a node from its vault. The node fetches its files when it runs.
    /// - Parameters:
    ///   - id: that of a `SavedVersion`; nil for the newest.
    ///   - used: counts in place of the vault's estimate, unless the vault shows that it is too low.
    ///   - authority: the path of a file with further certificate authorities.
    ///   - progress: gets the bytes so far, and those of all.
    /// - Returns: also the time of the records.
    public static func restore(
        from place: VaultOrigin, with key: RecoveryKey, choosing id: String? = nil, to data: String, used: ByteCount?,
        authority: String?,
        environment: [String: String], progress: (ByteCount, ByteCount) -> Void
    ) async throws -> (node: RestoredNode, savedAt: WallTime) {
        try refuseNode(in: data)
        let (identity, client) = try signer(with: key, authority: authority)
        defer { client.httpClient.stop() }
        let (search, best) = try await search(place, for: identity, client, environment)
        guard let wanted = id == nil ? best : ([best] + search.versions).first(where: { $0.id == id?.lowercased() })
        else {
            throw AdminError(
                .unknown, "No place that answers has the version “\((id ?? "").excerpt)”; --list shows them.")
        }

        let rollback = InitRollback(at: data)
        let folder = try DataDirectory(creating: data).path + "/fetching"
        try? FileManager.default.createDirectory(
            atPath: folder, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
        defer { try? FileManager.default.removeItem(atPath: folder) }
        do {
            let store = IndexStore(at: DataDirectory(named: folder).indexesPath)
            // Earlier settings may have a larger share than the owner allows by now.
            let settings = wanted == best ? nil : try? await settings(in: best, search, store, key)
            let found = try await search.fetch(wanted, orSuccessor: id == nil, into: store, progress: progress)
            // The provider may bill what arrives too.
            let traffic =
                (found.pointer.size + (wanted == best ? .zero : best.pointer.size)).percent(150) + .kibibytes(200)
            var node = try restore(
                .vault(found, newest: id == nil ? found : best, traffic: traffic), to: data, used: used, environment
            ) {
                unpacked in
                var files = try store.read(found.pointer.key, sealedWith: key, atMost: .max) { index, _ in
                    try Database.make(at: DataDirectory(named: unpacked).databasePath, from: index).filter {
                        VaultFiles.isInside($0.key)
                    }
                }
                if let settings, let earlier = files?.updateValue(settings, forKey: "node.yaml"), earlier != settings {
                    files?["node.yaml.earlier"] = earlier
                }
                for (name, bytes) in files ?? [:] { try VaultFiles.write(bytes, to: "\(unpacked)/\(name)") }
                return ["potluck.sqlite"] + (files ?? [:]).keys
            }
            if id == nil, search.places.sides.contains(where: { !found.lineage.hasChanges(of: $0.lineage) }) {
                node.gaps.append(
                    "Its records have forked, and these are of the side that was in service; `\(program) status` says how to decide."
                )
            }
            if wanted != best {
                node.gaps.append(
                    settings == nil
                        ? "Its settings are those of that time too; check its allowance and its share in node.yaml."
                        : "It keeps its newest settings. If those of that time were different, they are in node.yaml.earlier."
                )
            } else if search.places.isConclusive, case let silent = search.places.silentCount, silent > 0 {
                node.gaps.append(
                    "\(HumanReadable.count(silent, "member does", "members do")) not answer, and may have newer records. The node keeps asking for these."
                )
            } else if !search.places.isConclusive {
                node.gaps.append(
                    "Most of the members that should have its records do not answer. The node takes no changes until they do, since theirs may be newer."
                )
            }
            return (node, found.note.readAt)
        } catch {
            try? FileManager.default.removeItem(atPath: folder)
            if !exists(in: data) { rollback.erase() }
            throw error
        }
    }

    /// The versions of a node's vault, the newest first.
    public static func versions(
        at place: VaultOrigin, with key: RecoveryKey, authority: String?, environment: [String: String]
    ) async throws -> [SavedVersion] {
        let (identity, client) = try signer(with: key, authority: authority)
        defer { client.httpClient.stop() }
        let (search, best) = try await search(place, for: identity, client, environment)
        var listed: Set<String> = []
        return search.versions.filter { listed.insert($0.id).inserted }.map { version in
            let standing: SavedVersion.Standing =
                version.id == best.id ? .current : best.lineage.hasChanges(of: version.lineage) ? .earlier : .fork
            return SavedVersion(
                id: version.id, savedAt: version.note.readAt, size: version.pointer.size, standing: standing)
        }
    }

    /// The `node.yaml` of a version.
    private static func settings(
        in version: VaultVersion, _ search: VaultSearch, _ store: IndexStore, _ key: RecoveryKey
    ) async throws -> [UInt8]? {
        _ = try await search.fetch(version, into: store)
        return try store.read(version.pointer.key, sealedWith: key, atMost: .max) { index, _ in
            try index.value(at: Array("fnode.yaml".utf8))
        } ?? nil
    }

    private static func signer(with key: RecoveryKey, authority: String?) throws -> (Identity, PeerClient) {
        // The other key is in the vault, and no request needs it.
        let identity = Identity(signingSecret: key.seed, agreementSecret: key.seed)
        let allowance = LockedAllowance(
            AllowanceMeter(limits: AllowanceLimits(share: .zero), spent: .zero, durable: .zero)
        ) { _ in }
        var client = PeerClient(
            httpClient: try HTTPClient(), identity: identity,
            statementVerifier: StatementVerifier(founder: identity.nodeID),
            allowance: allowance, authority: authority, now: { SystemClock.wallTime })
        client.paysForRequests = false
        return (identity, client)
    }

    private static func search(
        _ place: VaultOrigin, for identity: Identity, _ client: PeerClient, _ environment: [String: String]
    )
        async throws -> (VaultSearch, best: VaultVersion)
    {
        var search = VaultSearch(for: identity, client: client, patience: .seconds(15))
        search.includesEarlier = true
        let (name, advice): (String, String)
        switch place {
        case .member(let url):
            do { try await search.ask(at: url) } catch { throw AdminError(.failed, sentence(on: error, at: url)) }
            let silent = search.places.silentCount
            name = "Neither \(url) nor the members that it knows have"
            advice =
                silent == 0
                ? "restore a backup, or try the node's store"
                : "\(HumanReadable.count(silent, "member does", "members do")) not answer, so try again later"
        case .bucket(let settings):
            if let complaint = settings.complaint {
                throw AdminError(.unusable, "This bucket cannot be used: \(complaint).")
            }
            let bucket = Bucket(settings, environment: environment) {
                request, _, accepting, sink throws(HTTPClientError) in
                try await client.download(request, paying: nil, accepting: accepting, into: sink)
            }
            await bucket.check()
            if let problem = bucket.problem {
                throw AdminError(
                    .failed,
                    problem + " For this command, give these settings as --from, --endpoint, --region and --keys.")
            }
            try await search.ask(BucketVault(bucket, of: identity.nodeID))
            (name, advice) = (
                "\(settings.url) does not have",
                "give the bucket and the folder as the setting “store” had them, and the node's latest key"
            )
        }
        if let best = search.best { return (search, best) }
        throw AdminError(
            .unknown, "\(name) the records of the node with this key (\(identity.nodeID.short)); \(advice).")
    }

    private static func sentence(on failure: CallFailure, at url: String) -> String {
        switch failure {
        case .refused(status: 403):
            "The node at \(url) does not take this key for a member's; check that it is another node of the same network, that the key is the latest, and that your node is not banned."
        case .refused(status: 429), .refused(status: 503): "The node at \(url) cannot answer now; try another member."
        case .olderNode, .refused, .malformed:
            "No node of version 0.4 or later answers at \(url), or this machine's clock is wrong; check both, or try another member."
        case .unreachable, .timedOut, .untried: "\(url) does not answer; check the address, or try another member."
        }
    }

    static func sentences(onMissing postings: [Posting], of own: NodeID) -> [String] {
        let postings = postings.filter { $0.length > .zero }
        let lost = postings.filter { $0.audience.limit(Int($0.replicas), beside: own) == 0 }
        var sentences = lost.prefix(namedLimit).map {
            "“\($0.name)” (\($0.file.description.prefix(8))) had no copies; post it again."
        }
        if lost.count > namedLimit {
            sentences.append("So had \(HumanReadable.count(lost.count - namedLimit, "more file", "more files")).")
        }
        guard postings.count > lost.count else { return sentences }
        let size = postings.reduce(ByteCount.zero) { $0 + $1.length } - lost.reduce(.zero) { $0 + $1.length }
        return sentences + [
            "When it runs, the node fetches \(HumanReadable.count(postings.count - lost.count, "posted file", "posted files")) (\(size)) from the members; "
                + "`\(program) status` names those that have not come back."
        ]
    }
}

extension VaultVersion {
    fileprivate var id: String { String(FileID(pointer.root).description.prefix(8)) }
}
