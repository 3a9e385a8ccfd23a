import Allowance
import Foundation
import Operations
import Overlay
import Primitives
import Storage
import Testing

@testable import NodeSettings
@testable import Runtime
@testable import Workers

/// Backups of nodes that do not run. `NetworkTests` has one of a running node.
@Suite struct BackupTests {
    private let folder: URL

    init() throws {
        folder = FileManager.default.temporaryDirectory.appending(path: "backup-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    }

    private func path(_ name: String) -> String { folder.appending(path: name).path(percentEncoded: false) }

    private func makeNode(_ name: String = "old") throws -> NodeID {
        let settings = try Settings(
            overrides: ["listen": "127.0.0.1:8080", "allowance": "10GB/month"], environment: [:], data: path(name))
        return try LocalNode.initialise(settings, overrides: ["listen": "127.0.0.1:8080", "allowance": "10GB/month"])
    }

    private func backUp() throws -> FileHandle {
        let file = path("backup.tar")
        try Data().write(to: URL(filePath: file))
        let target = try #require(FileHandle(forWritingAtPath: file))
        _ = try LocalNode.backUp(path("old"), to: target)
        return try #require(FileHandle(forReadingAtPath: file))
    }

    @Test func `say that they lack unfinished uploads`() throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        _ = try makeNode()
        try Data().write(to: URL(filePath: path("backup.tar")))
        let target = try #require(FileHandle(forWritingAtPath: path("backup.tar")))
        func remarks() throws -> [String] { try LocalNode.backUp(path("old"), to: target).remarks }
        let before = try remarks()
        try FileManager.default.createDirectory(atPath: path("old/uploads/1"), withIntermediateDirectories: true)
        #expect(try remarks() == before + ["Unfinished uploads are not in the backup."])
    }

    @Test func `keep the identity and the settings`() throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        let id = try makeNode()
        let node = try LocalNode.restore(backUp(), to: path("new"), used: .gigabytes(1), environment: [:])
        #expect(node.id == id && node.used == .gigabytes(1))
        #expect(FileManager.default.contentsEqual(atPath: path("old/node.yaml"), andPath: path("new/node.yaml")))
        #expect(FileManager.default.contentsEqual(atPath: path("old/identity.key"), andPath: path("new/identity.key")))
        for (name, wanted) in ["identity.key": 0o600, "potluck.sqlite": 0o600, "node.yaml": 0o640] {
            let mode = try FileManager.default.attributesOfItem(atPath: path("new/\(name)"))[.posixPermissions]
            #expect(mode as? Int == wanted)
        }
        let names = try FileManager.default.contentsOfDirectory(atPath: path("old"))
        #expect(!names.contains { $0.hasPrefix("backup") })
    }

    @Test(arguments: [("10.3MB", false), ("11MB", false), ("10.2MB", true)])
    func `doubt only a figure below the one that is printed`(figure: String, isTooLow: Bool) throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        _ = try makeNode()
        try LocalNode.correct(UsedRequest(used: "10345678"), Settings(environment: [:], data: path("old")))
        let node = try LocalNode.restore(backUp(), to: path("new"), used: ByteCount(figure), environment: [:])
        #expect(node.isFigureTooLow == isTooLow && node.used >= ByteCount(10_345_678))
    }

    @Test(arguments: [(nil, 3), (5, 5)] as [(Int64?, Int64)])
    func `let the provider's figure lower only an estimate`(given: Int64?, counted: Int64) throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        _ = try makeNode()
        _ = try LocalNode.restore(backUp(), to: path("new"), used: given.map { .gigabytes($0) }, environment: [:])
        for shown in ["3GB", "2GB"] {
            try LocalNode.setLimits(["providerShows": shown], in: path("new"), environment: [:])
        }
        let allowance = try LocalNode.allowance(Settings(environment: [:], data: path("new")))
        #expect(allowance.spent == .gigabytes(counted))
        #expect(allowance.outlook?.parts?.usedByOthers == .zero)
    }

    @Test func `never give back what their records prove`() throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        _ = try makeNode()
        let old = try Settings(environment: [:], data: path("old"))
        var ledger = Ledger(old, nil, at: SystemClock.wallTime).state
        ledger.leased = ClassTotals(serving: .gigabytes(4))
        try Database(at: DataDirectory(named: path("old")).databasePath).write([.ledger(ledger)])
        _ = try LocalNode.restore(backUp(), to: path("new"), used: nil, environment: [:])
        let new = try Settings(environment: [:], data: path("new"))
        #expect(throws: AdminError.self) {
            try LocalNode.setLimits(["providerShows": "4MB"], in: path("new"), environment: [:])
        }
        for node in [old, new] {
            #expect(throws: AdminError.self) { try LocalNode.correct(UsedRequest(used: "4MB"), node) }
        }
        #expect(try LocalNode.allowance(new).spent == .gigabytes(8))
        let counted = try ["50GB", "5GB", "3.6GB"].map { figure in
            try LocalNode.correct(UsedRequest(used: figure), new)
            return try LocalNode.allowance(new).spent
        }
        #expect(counted == [.gigabytes(50), .gigabytes(5), .gigabytes(4)])
    }

    @Test func `grant nothing twice`() throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        _ = try makeNode()
        let unknown = try LocalNode.restore(backUp(), to: path("unknown"), used: nil, environment: [:])
        #expect(unknown.used == .gigabytes(8))
        let allowance = try LocalNode.allowance(Settings(environment: [:], data: path("unknown")))
        #expect(allowance.remaining == .zero && allowance.spent == .gigabytes(8))

        // What the backup of the restored node records cannot be lowered.
        try FileManager.default.removeItem(atPath: path("old"))
        try FileManager.default.moveItem(atPath: path("unknown"), toPath: path("old"))
        let again = try LocalNode.restore(backUp(), to: path("again"), used: .gigabytes(1), environment: [:])
        #expect(again.used == .gigabytes(8))
    }

    @Test func `never replace a node, and leave nothing behind if they cannot be restored`() throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        _ = try makeNode()
        let backup = try backUp()
        #expect(throws: (any Error).self) {
            try LocalNode.restore(backup, to: path("old"), used: nil, environment: [:])
        }
        try Data("no archive".utf8).write(to: URL(filePath: path("wrong.tar")))
        let wrong = try #require(FileHandle(forReadingAtPath: path("wrong.tar")))
        #expect(throws: (any Error).self) {
            try LocalNode.restore(wrong, to: path("none"), used: nil, environment: [:])
        }
        #expect(!FileManager.default.fileExists(atPath: path("none")))
    }

    @Test func `are only accepted with files that belong to a node`() throws {
        defer { try? FileManager.default.removeItem(at: folder) }
        _ = try makeNode()
        try Data("x".utf8).write(to: URL(filePath: path("outside")))
        let tar = Process()
        tar.executableURL = URL(filePath: "/usr/bin/env")
        tar.arguments = [
            "tar", "--create", "--file=\(path("evil.tar"))", "--absolute-names", "--directory=\(path("old"))",
            "node.yaml", "identity.key", "potluck.sqlite", "../outside",
        ]
        try tar.run()
        tar.waitUntilExit()
        let evil = try #require(FileHandle(forReadingAtPath: path("evil.tar")))
        #expect(throws: (any Error).self) { try LocalNode.restore(evil, to: path("new"), used: nil, environment: [:]) }
        #expect(!FileManager.default.fileExists(atPath: path("new")))
    }
}
