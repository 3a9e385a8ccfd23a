import Foundation
import Glibc
import Runtime
import Testing

@testable import node

@Suite struct StartingTests {
    /// The process number in the lock file may belong to another process here, for example if the node runs in a
    /// container.
    @Test(arguments: [true, false])
    func `a node that has taken its directory and does not answer yet is starting`(isTaken: Bool) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let data = folder.path(percentEncoded: false)
        _ = try LocalNode.initialise(Settings(overrides: [:], environment: [:], data: data), overrides: [:])
        let lock = open(data + "/node.lock", O_RDWR)
        defer { close(lock) }
        try #require(lock >= 0 && ftruncate(lock, 0) == 0 && write(lock, "99999999\n", 9) == 9)
        if isTaken { try #require(flock(lock, LOCK_EX | LOCK_NB) == 0) }

        #expect(LocalNode.isRunning(in: data) == isTaken)
        let complaint = await #expect(throws: CommandError.self) {
            let _: [String] = try await DaemonClient(dataDirectory: data, option: "", patience: .zero).ask("/v1/files")
        }
        let what =
            isTaken
            ? "is starting or stopping, and does not answer yet; " : "is not running; start it with `node run`."
        #expect(complaint?.description.contains(what) == true)
    }
}
