import Allowance
import ArgumentParser
import Foundation
import Overlay
import Primitives
import Runtime
import Storage
import Testing

@testable import NodeSettings
@testable import Operations
@testable import node

/// Advice for users whose settings do not have the effect that they expect.
@Suite struct SettingsAdviceTests {
    /// The advice for a command line with these overrides, in a data directory with this `node.yaml`.
    private func advice(
        _ yaml: String, _ overrides: [String: String], _ sentence: ([String: String], Settings) throws -> String?
    ) throws -> (sentence: String?, file: String) {
        let folder = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Data(yaml.utf8).write(to: folder.appending(path: "node.yaml"))
        let settings = try Settings(overrides: overrides, environment: [:], data: folder.path(percentEncoded: false))
        return (try sentence(overrides, settings), settings.file)
    }

    @Test func `init on a node that there is says which lines to write`() throws {
        let (sentence, file) = try advice("name: attic", ["private": "true", "share": "5GB"]) {
            InitCommand.sentence(on: $0, $1, option: " --data /srv")
        }
        #expect(sentence?.hasPrefix("There is already a node in ") == true)
        #expect(
            sentence?.contains(
                "write “private: true” and “share: 5GB” into \(file), and restart it with `node run --data /srv`")
                == true)
    }

    @Test func `flags of run that node.yaml does not say hold once, and how to keep them is told`() throws {
        let flags = ["private": "true", "name": "attic", "share": "5GB"]
        let (sentence, file) = try advice("name: attic\nshare: 8GB", flags) { RunCommand.reminder(of: $0, $1) }
        #expect(
            sentence
                == "These flags apply only until the node stops; to keep them, write “private: true” and “share: 5GB” into "
                + "\(file).")
        #expect(try advice("name: attic", ["name": "attic"]) { RunCommand.reminder(of: $0, $1) }.sentence == nil)
    }

    @Test func `a limit that is too low for answers is told at once while the node is stopped`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let data = folder.path(percentEncoded: false)
        let overrides = ["allowance": "100GB/month", "share": "80GB"]
        _ = try LocalNode.initialise(Settings(overrides: overrides, environment: [:], data: data), overrides: overrides)
        func notes(_ flags: String...) throws -> [String] {
            try AllowanceCommand.parse(flags).changeStopped(in: data, " --data /srv", environment: [:])
        }
        #expect(try notes("--daily", "5GB") == [])
        let allowance = try LocalNode.allowance(Settings(environment: [:], data: data))
        let period = Period(starts: allowance.periodStarts, ends: allowance.periodEnds)
        let midnight = WallTime(milliseconds: allowance.now.milliseconds / 86_400_000 * 86_400_000)
        let today = LedgerDay(Period(starts: midnight, ends: midnight + .seconds(86_400)), before: .zero)
        try Database(at: DataDirectory(existing: data).databasePath)
            .write([.ledger(LedgerState(period: period, leased: ClassTotals(serving: .megabytes(1)), day: today))])
        let low = try notes("--daily", "100kB")
        #expect(low.count == 1)
        #expect(low.first?.hasPrefix("Today's limit is used up until ") == true)
        #expect(low.first?.contains("use `node allowance --data /srv --daily ") == true)
        #expect(try notes("--daily", "unlimited") == [])
    }

    @Test func `a new allowance that leaves the share as it is says so`() {
        let before = (allowance: ByteCount.gigabytes(100), share: ByteCount.gigabytes(80))
        #expect(
            AllowanceCommand.remark(before, (.gigabytes(200), .gigabytes(80)))
                == "The share is still 80.0 GB, and the node sends no more than that for the network; to raise it, use `node "
                + "allowance --share …`.")
        #expect(AllowanceCommand.remark(before, (.gigabytes(200), .gigabytes(160))) == nil)
        #expect(AllowanceCommand.remark(before, before) == nil)
    }
}
