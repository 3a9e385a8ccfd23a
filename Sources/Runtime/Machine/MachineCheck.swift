import CLinux
import Edge
import Glibc
import NodeSettings
import Operations
import Primitives
import ServiceLifecycle
import Storage
import Workers

/// Tells the operator what the machine or other settings keep the node from doing.
struct MachineCheck: Service {
    /// How long an alert about refused readers stays after the last one.
    private static let memory = Duration.seconds(6 * 3600)
    /// So many refusals at the limits for one address are more than one impatient reader causes.
    private static let manyRefusals = 20
    /// A disk is nearly full if less than this is left, and also less than a twentieth of it.
    private static let ampleRoom = ByteCount.gigabytes(2)

    let settings: LiveSettings
    let card: OwnContactCard
    let secureAddress: OwnURLs
    let currentNetwork: CurrentNetwork
    let server: PublicServer
    /// It may be on another disk than the data directory.
    let files: PieceFolder
    let alerts: ActiveAlerts

    func run() async throws {
        alerts.update(.systemCalls, Self.refusedCalls)
        let usable = UsableMemory(setting: settings.current.memory)
        await cancelWhenGracefulShutdown {
            var (before, since) = (server.counts, ContinuousClock.now)
            await Worker().run {
                let ignored = settings.current.ignored(
                    isReachedDirectly: secureAddress.direct != nil,
                    isFounder: currentNetwork.membership.certificate == nil, at: card.endpoints)
                alerts.update(.ignoredSettings, ignored.isEmpty ? nil : ignored.joined(separator: " "))
                checkDisks()
                settings.maintainFile()
                let counts = server.counts
                let sentence = refusals(with: usable) { counts[$0] - before[$0] }
                if let sentence { alerts.raise(.readersLimited, sentence) }
                if sentence != nil || .now - since > Self.memory { (before, since) = (counts, .now) }
                for kind in [Alert.Kind.readersLimited, .proxyChain] { alerts.clear(kind, after: Self.memory) }
                return .seconds(2)
            }
        }
    }

    private func checkDisks() {
        for (folder, hasFiles) in [(files, true), (PieceFolder(reading: settings.current.data), false)] {
            guard let (free, size) = try? folder.space(),
                let sentence = Self.advice(on: folder.path, free: free, of: size, hasFiles: hasFiles)
            else { continue }
            return alerts.raise(.diskNearlyFull, sentence)
        }
        alerts.clear(.diskNearlyFull, after: PeriodicTasks.quiet)
    }

    /// Nil unless the disk is nearly full.
    /// - Parameter hasFiles: false if it has only the rest of the data directory.
    static func advice(on path: String, free: ByteCount, of size: ByteCount, hasFiles: Bool = true) -> String? {
        guard free < min(size / 20, ampleRoom) else { return nil }
        guard hasFiles else {
            return
                "The disk of \(path) is nearly full: uploads to the website wait there, and it has room for \(free) of "
                + "them. Make room there, since the node's records need some too."
        }
        let room = free == .zero ? "no more files can be stored" : "only \(free) can still be stored"
        return "The disk of \(path) is nearly full: \(room), and an upload needs twice its size. Make room there, or "
            + "withdraw files that you no longer need."
    }

    private func refusals(with usable: UsableMemory, _ count: (EdgeCounts.Reason) -> Int) -> String? {
        let wasFull = count(.connections) + count(.strangers) > 0
        if count(.memory) > 0 || wasFull && server.isLimitedByMemory { return usable.shortage }
        if wasFull {
            return "Readers were turned away because the node had as many connections as it can keep; if its limit of "
                + "\(getdtablesize()) open files is low, raise it (ulimit -n, LimitNOFILE=), or else invite more nodes."
        }
        guard count(.connectionsOfPrefix) + count(.requestsOfPrefix) + count(.reservation) >= Self.manyRefusals else {
            return nil
        }
        return "Many requests were turned away at the limits for one address or network; if readers come through a "
            + "proxy, list it in trustedProxies, and otherwise see who they are with `\(program) allowance --by reader`."
    }

    private static var refusedCalls: String? {
        var buffer = [CChar](repeating: 0, count: 128)
        clinux_refused_calls(&buffer)
        let text = String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
        let names = text.split(separator: " ").map(String.init)
        guard !names.isEmpty else { return nil }
        return "The system refuses this node \(names.inSentence), so it works more slowly or knows less about the "
            + "machine; allow that in the service's SystemCallFilter or the container's seccomp profile, and restart."
    }
}
