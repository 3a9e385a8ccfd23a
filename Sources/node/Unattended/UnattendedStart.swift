import Foundation
import Glibc
import NodeSettings
import Primitives
import Runtime

/// `run --create`: one command for the first start of a container and for all later ones.
///
/// A new node that cannot join ends with the reason. Unlike after `join`, it is kept: its container starts again and again,
/// and would ask for a new certificate each time. Any other node serves, whether or not it can join.
struct UnattendedStart {
    private let options: SettingsOptions
    private let record: JoinRecord
    private let variables = JoinVariable.all(in: ProcessInfo.processInfo.environment)

    init(_ options: SettingsOptions) throws {
        self.options = options
        record = JoinRecord(in: try options.data.directory())
    }

    func run() async throws {
        // Process 1 gets no signal for which it has no handler. The node replaces these.
        for number in [SIGTERM, SIGINT] { signal(number) { _ in _exit(EXIT_SUCCESS) } }
        try prepare(options.settings())
        let (settings, daemon) = (try options.settings(), try options.data.daemon())
        if record.awaitsFirstJoin, let first = variables.first {
            return try await LocalNode.join(first.goal, settings, overrides: options.overrides, isStanding: true) {
                [record, variables] in
                record.add(first.peer)
                Task { try await Self.use(variables, notIn: record, through: daemon) }
            }
        }
        if record.awaitsFirstJoin { record.remove() }
        let joining = Task { [record, variables] in try await Self.use(variables, notIn: record, through: daemon) }
        defer { joining.cancel() }
        try await LocalNode.run(settings)
    }

    private func prepare(_ settings: Settings) throws {
        guard !LocalNode.exists(in: settings.data) else {
            settings.saveVariables()
            return settings.saveDefaultName()
        }
        let id = try LocalNode.initialise(settings, overrides: options.overrides)
        if variables.isEmpty { record.remove() } else { record.expectFirstJoin() }
        settings.saveDefaultName(preferringDomain: true)
        Terminal.remark("Node \(id) is in \(settings.data). \(settings.summary)")
        if settings.acme.isAgreed { Terminal.remark(SettingsOptions.noticeOfTerms(settings)) }
        Terminal.remark("To sign in to its website, run `\(program) account add <name>`.")
    }

    private static func use(_ variables: [JoinVariable], notIn record: JoinRecord, through daemon: DaemonClient)
        async throws
    {
        for variable in variables where !record.contains(variable.peer) {
            while (try? await daemon.answers()) != true { try await Task.sleep(for: .milliseconds(500)) }
            do {
                try await variable.use(through: daemon)
                record.add(variable.peer)
            } catch {
                Terminal.remark(
                    "\(error) The node goes on as it is, and tries \(variable.name) again at its next start.")
            }
        }
    }
}
