import Foundation
import Operations
import Testing

@testable import Runtime
@testable import Workers

@Suite struct AccessLogTests {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "log-\(UUID().uuidString)")
        .path(percentEncoded: false)
    private var path: String { folder + "/access.log" }
    private let events = LineLog()

    /// Waits until the file has this text.
    private func has(_ text: String, _ path: String) async throws -> Bool {
        try await Polling.wait { FileManager.default.contents(atPath: path) == Data(text.utf8) }
    }

    @Test func `lines follow those that are there, and go into a new file once it was renamed`() async throws {
        let manager = FileManager.default
        try manager.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? manager.removeItem(atPath: folder) }
        try Data("earlier\n".utf8).write(to: URL(filePath: path))
        let log = AccessLog(at: path, alerts: ActiveAlerts(logger: events.logger))
        log.write(Array("one\n".utf8))
        log.write(Array("two\n".utf8))
        #expect(try await has("earlier\none\ntwo\n", path))
        try manager.moveItem(atPath: path, toPath: path + ".1")
        log.write(Array("three\n".utf8))
        #expect(try await has("three\n", path))
        #expect(try await has("earlier\none\ntwo\n", path + ".1"))
        try manager.removeItem(atPath: path)
        log.write(Array("four\n".utf8))
        #expect(try await has("four\n", path))
        #expect(events.lines == [])
    }

    @Test func `a folder that is missing is reported once, with the number of lines that are lost`() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let alerts = ActiveAlerts(logger: events.logger)
        let log = AccessLog(at: path, alerts: alerts)
        let start = "The access log \(path) cannot be written (No such file or directory)"
        #expect(try await Polling.wait { alerts.current.first?.sentence.hasPrefix(start + "; ") == true })
        for _ in 0..<3 { log.write(Array("lost\n".utf8)) }
        let loss = start + ", and 3 lines are missing from it; "
        #expect(try await Polling.wait { alerts.current.first?.sentence.hasPrefix(loss) == true })
        #expect(alerts.current.map(\.kind) == [.accessLog] && events.lines.count == 1)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        log.write(Array("kept\n".utf8))
        #expect(try await has("kept\n", path))
    }

    @Test func `a full disk costs lines, and never the node`() async throws {
        let alerts = ActiveAlerts(logger: events.logger)
        let log = AccessLog(at: "/dev/full", alerts: alerts)
        log.write(Array("lost\n".utf8))
        let sentence = "(No space left on device), and 1 line is missing from it; "
        #expect(try await Polling.wait { alerts.current.first?.sentence.contains(sentence) == true })
    }

    @Test func `lines beyond the limit are dropped and counted`() {
        var waiting = PendingLines()
        let line = [UInt8](repeating: 0x78, count: PendingLines.limit / 2)
        let mustStart = [waiting.append(line), waiting.append(line), waiting.append([0x0A])]
        #expect(mustStart == [true, false, false])
        #expect(waiting.dropped == 1)
        let (taken, rest) = (waiting.take(), waiting.take())
        #expect(taken?.lines == 2 && taken?.text.count == PendingLines.limit)
        #expect(rest == nil && !waiting.isWriting)
    }
}
