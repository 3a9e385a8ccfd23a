import Allowance
import Edge
import Glibc
import Logging
import Operations
import Primitives
import Storage
import Synchronization
import Testing
import Transport

@testable import NodeSettings
@testable import Runtime
@testable import Workers

@Suite struct ActiveAlertsTests {
    @Test func `each is told once until it is over`() {
        let log = LineLog()
        let alerts = ActiveAlerts(logger: log.logger)
        alerts.raise(.diskFull, "There is no room; free some.")
        alerts.raise(.clock, "The clock was set back; set it right.")
        alerts.raise(.diskFull, "There is no room for the database; free some.")
        #expect(alerts.current.map(\.kind) == [.diskFull, .clock])
        #expect(alerts.current.first?.sentence == "There is no room for the database; free some.")
        alerts.clear(.network)
        alerts.clear(.diskFull)
        alerts.clear(.diskFull)
        #expect(alerts.current.map(\.kind) == [.clock])
        #expect(
            log.lines == [
                "There is no room; free some.", "The clock was set back; set it right.",
                "There is room on the disk again.",
            ])
    }

    @Test func `a proxy that names its readers is no trouble any more`() {
        let alerts = ActiveAlerts(logger: LineLog().logger)
        let proxy = IPAddress.v4(0x7F00_0001)
        alerts.raise(.unnamed(proxy))
        alerts.raise(.unconfirmed([proxy]))
        #expect(alerts.current.map(\.kind) == [.proxySilent, .proxyUnconfirmed])
        alerts.raise(.named(proxy))
        #expect(alerts.current.map(\.kind) == [.proxyUnconfirmed])
    }

    @Test func `strangers without answers are reported until there are new ones`() throws {
        let log = LineLog()
        let alerts = ActiveAlerts(logger: log.logger)
        let settings = try Settings(overrides: ["allowance": "8GB/month"], environment: [:], data: "/none")
        func check(_ allowance: LockedAllowance) {
            // 25 October 2026, 12:00 UTC.
            let noon = WallTime(milliseconds: 1_792_929_600_000)
            PeriodicTasks.check(allowance, settings, alerts, at: noon)
        }
        let cases = [
            (AllowanceLimits(share: .megabytes(2)), "2026-11-01"),
            (AllowanceLimits(share: .gigabytes(1), daily: .megabytes(2)), "2026-10-26"),
        ]
        for (limits, end) in cases {
            let allowance = LockedAllowance(AllowanceMeter(limits: limits, spent: .zero, durable: .zero)) { _ in }
            check(allowance)
            #expect(alerts.current.isEmpty)
            while allowance.admitAnswerToStranger(ByteCount(400)) {}
            check(allowance)
            #expect(alerts.current.map(\.kind) == [.strangers])
            #expect(
                log.lines.last?.hasPrefix(
                    "Nodes that are not members have used up the 7.50 kB that this node keeps for them; they get no "
                        + "answers until \(end) at 00:00 UTC. ") == true)
            allowance.begin(limits: limits, durable: .zero)
            check(allowance)
            #expect(alerts.current.isEmpty && log.lines.last == "Nodes that are not members get answers again.")
        }
    }

    @Test func `what the disk refuses is trouble and what is merely missing is not`() {
        let alerts = ActiveAlerts(logger: LineLog().logger)
        #expect(!alerts.raise(.abandoned))
        #expect(alerts.raise(.full(path: "/data")))
        #expect(alerts.raise(.system(path: "/data", code: 5)))
        #expect(alerts.current.map(\.kind) == [.diskFull, .diskFailing])
    }

    @Test func `what keeps the door shut is named with what to do`() {
        let sentences: [(Int32, String)] = [
            (EMFILE, "The node has reached its limit of 64 open files and connections; raise the limit "),
            (ENFILE, "The programs on this machine have reached the system's limit of open files; end one that has "),
            (ENOBUFS, "This machine has no memory left for another connection; end a program that uses much of it, "),
            (ENOMEM, "This machine has no memory left for another connection; end a program that uses much of it, "),
        ]
        for (number, sentence) in sentences {
            #expect(SocketErrorAdvice.shortage(number, descriptors: 64).hasPrefix(sentence))
        }
    }

    @Test func `what to listen on instead is told as it is to be written`() throws {
        let endpoint = try #require(Endpoint("0.0.0.0:8080"))
        var alert = SocketErrorAdvice(settings: try Settings(environment: [:], data: "/data")) { _ in nil }
        func write(_ listen: String) -> String {
            "write “listen: \(listen)” into /data/node.yaml, and start the node again."
        }
        let (otherPort, everywhere) = (write("\"[::]:9090\""), write("\"[::]:8080\""))
        let sentences: [(Int32?, String)] = [
            (
                EADDRINUSE,
                "Another program, or an earlier run of this node, listens on 0.0.0.0:8080 already; stop it, or use another port: \(otherPort)"
            ),
            (
                EACCES,
                "Only administrators may listen on 0.0.0.0:8080, as on all ports below 1024; use another port: "
                    + otherPort
            ),
            (
                EADDRNOTAVAIL,
                "This machine does not have the address 0.0.0.0; use one that it has, or all of them: \(everywhere)"
            ),
            (nil, "The node cannot listen on 0.0.0.0:8080 (why); use another address, or all of them: \(everywhere)"),
        ]
        for (number, sentence) in sentences { #expect(alert.closed(endpoint, number: number, "why") == sentence) }
        for (data, sentence) in [
            ("/srv", "The node of /srv listens on 0.0.0.0:8080 already; stop it (`kill 12`), "),
            (nil, "“nginx” (process 12) listens on 0.0.0.0:8080 already; stop it, "),
        ] {
            alert.holder = { _ in PortOccupant(process: 12, program: "nginx", data: data) }
            #expect(
                alert.closed(endpoint, number: EADDRINUSE, "") == sentence + "or use another port: \(otherPort)")
        }
        alert.holder = { _ in PortOccupant(process: 12, program: "node", data: "/data") }
        #expect(
            alert.closed(endpoint, number: EADDRINUSE, "")
                == "This node runs already, with the data in /data, and must not run twice; stop it first: `kill 12`.")
        let low = try Settings(overrides: ["listen": "[::1]:80"], environment: [:], data: "/data")
        #expect(
            SocketErrorAdvice(settings: low, joinsAtStart: true).closed(low.listen, number: EACCES, "")
                == "Only administrators may listen on [::1]:80, as on all ports below 1024; use another port: start the node "
                + "with --listen [::1]:8080.")
        #expect(
            alert.absent
                == "This machine does not have the address :: yet, and the node waits for it; to listen on all "
                + "addresses that it has, \(everywhere)")
    }
}

/// Collects log messages for tests.
final class LineLog: Sendable {
    private let state = Mutex<[String]>([])

    var lines: [String] { state.withLock { $0 } }
    var logger: Logger { Logger(label: "test") { _ in Handler(log: self) } }

    private struct Handler: LogHandler {
        let log: LineLog
        var metadata = Logger.Metadata()
        var logLevel = Logger.Level.debug

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            log.state.withLock { $0.append("\(event.message)") }
        }
    }
}
