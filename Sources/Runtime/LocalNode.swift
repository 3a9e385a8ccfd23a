import Edge
import Glibc
public import NodeSettings
import Operations
public import Primitives
import Storage
import Synchronization
import Transport

/// One node on this machine.
public enum LocalNode {
    /// Whether a data directory holds a node.
    public static func exists(in data: String) -> Bool {
        (try? DataDirectory(existing: data))?.hasIdentity ?? false
    }

    /// Creates a node: a data directory with an identity, a network of its own, and a commented `node.yaml`.
    /// - Parameter overrides: settings from the command line, which are written into `node.yaml` with those from variables.
    /// - Throws: a sentence for the operator, for example if a node exists already. In that case, nothing new is left
    ///   on disk.
    public static func initialise(_ settings: Settings, overrides: [String: String]) throws -> NodeID {
        _ = try AdminAPI.socketPath(dataDirectory: settings.data)
        let rollback = InitRollback(at: settings.data)
        do {
            return try make(settings, overrides)
        } catch {
            rollback.erase()
            throw error
        }
    }

    private static func make(_ settings: Settings, _ overrides: [String: String]) throws -> NodeID {
        let directory = try DataDirectory(creating: settings.data)
        try directory.checkFileSystem()
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        let identity = Identity.generate()
        let configuration = try Settings.file(overrides: settings.fromVariables.merging(overrides) { $1 })
        guard !directory.hasIdentity else { throw StorageError.identityExists(path: directory.identityPath) }
        // A directory without an identity is not a node yet. So the settings are written first: if the process is
        // killed before it writes the identity, no node can run with the wrong settings.
        try directory.create(configuration: configuration)
        try directory.create(IdentityKeys(identity))
        _ = try NetworkMembership(of: identity, in: Database(at: directory.databasePath))
        _ = try PieceFolder(at: directory.filesPath)
        return identity.nodeID
    }

    /// The reason why `run` would refuse this machine's current addresses; nil if it would accept them.
    public static func obstacle(_ settings: Settings) async -> String? {
        // A name that does not resolve now might resolve when the node starts.
        if let given = settings.advertise, given.address == nil, await !canLookUp(host: given.host) { return nil }
        do throws(SettingsError) {
            return settings.warning(onLinksWith: try AdvertisedAddresses(settings).url)
        } catch {
            return error.description
        }
    }

    /// Whether a process runs the node of a data directory, even if that process does not answer.
    public static func isRunning(in data: String) -> Bool { DirectoryLock.isHeld(in: data) }

    /// Whether a name can be looked up within two seconds.
    public static func canLookUp(host: String) async -> Bool {
        guard !host.contains(where: \.isWhitespace) else { return false }
        return await AdvertisedAddresses.isFound(host, within: 2)
    }

    /// Raises the limit of open files to the most that the system allows: every download takes two descriptors, and the
    /// usual soft limit is 1,024.
    private static func raiseDescriptorLimit() {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }

    /// Runs the node of a data directory until it is told to stop.
    /// - Throws: a sentence for the operator if the node cannot start.
    public static func run(_ settings: Settings) async throws {
        try await run(settings, joining: nil)
    }

    /// Runs the node of a data directory and makes it join a network. If the directory has no node, creates one. This
    /// new node is deleted again if the network does not admit it.
    /// - Parameter isStanding: whether a node that has reached the goal before runs even if it is refused now.
    /// - Parameter joined: called once the node is a member, or has asked.
    /// - Throws: a sentence for the operator if the node cannot start or cannot join.
    public static func join(
        _ goal: JoinGoal, _ settings: Settings, overrides: [String: String], isStanding: Bool = false,
        joined: @escaping @Sendable () -> Void = {}
    ) async throws {
        let rollback = exists(in: settings.data) ? nil : InitRollback(at: settings.data)
        if rollback != nil { _ = try initialise(settings, overrides: overrides) }
        let hasJoined = Atomic(false)
        defer { if !hasJoined.load(ordering: .relaxed) { rollback?.erase() } }
        let goal = JoinAtStart(goal: goal, isStanding: isStanding) {
            hasJoined.store(true, ordering: .relaxed)
            joined()
        }
        try await run(settings, joining: goal)
    }

    private static func run(_ settings: Settings, joining goal: JoinAtStart?) async throws {
        let signals = SignalHandler()
        // SIGXFSZ is ignored, so that a write beyond the file size limit returns an error and does not end the process.
        signal(SIGXFSZ, SIG_IGN)
        // SIGPIPE is ignored too, so that the node keeps running when nothing reads the log any more.
        signal(SIGPIPE, SIG_IGN)
        raiseDescriptorLimit()
        defer { LogOutput.standardError.flush() }
        let replacement = ProcessReplacement()
        try await run(settings, joining: goal, signals, replacement)
        guard replacement.isWanted else { return }
        // The data directory is unlocked now, so the new process can use it.
        signals.begin(stop: { _exit(EXIT_SUCCESS) }, reload: {})
        try await replacement.start(in: settings.data)
        await replacement.remaining?.end()
        // This process has told systemd about the new process. systemd ignores a message whose sender has already
        // ended, so this process stays for another second.
        try await Task.sleep(for: .seconds(1))
    }

    private static func run(
        _ settings: Settings, joining goal: JoinAtStart?, _ signals: SignalHandler, _ replacement: ProcessReplacement
    ) async throws {
        let directory = try DataDirectory(existing: settings.data)
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        replacement.inheritPort(in: settings.data)
        try directory.checkFileSystem()
        directory.protectConfiguration()
        var next = try await NodeRunner(settings, in: directory, joining: goal, replacement).run(signals)
        while let settings = next, !replacement.isWanted, signals.startAgain() {
            next = try await NodeRunner(settings, in: directory, joining: nil, replacement).run(signals)
        }
    }
}
