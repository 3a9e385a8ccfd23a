import Catalogue
import Operations
import Primitives
import Synchronization
import Testing

@testable import Edge
@testable import Library

@Suite("A small file at a path that changes often")
struct FleetingFileTests {
    private let site: Site
    private let paul: Visitor
    private let name = StableName(account: "paul", name: "now/status.txt")

    init() async throws {
        site = try await Site()
        paul = try await site.person("paul")
    }

    @Test func `is told to members only if it lasts`() async throws {
        let files = try await replace(times: 7)
        #expect(files.map(isTold) == [true, true, true, true, false, false, false])
        await pass(.seconds(239))
        #expect(!isTold(files[6]))
        await pass(.seconds(1))
        #expect(files[4...].map(isTold) == [false, false, true])
        #expect(site.node.reading().posting(here: files[6])?.replicas == 3)
    }

    @Test func `is told at once if the changes are rare, or the file is large`() async throws {
        #expect(try await replace(times: 6, every: .seconds(400)).allSatisfy(isTold))
        #expect(try await replace(times: 6, padding: 70_000).allSatisfy(isTold))
    }

    @Test func `does not hold back a namesake in another folder`() async throws {
        _ = try await replace(times: 5)
        _ = try await paul.put("/paul/1.0/status.txt", "lasting")
        #expect(try await isTold(site.library.file(at: StableName(account: "paul", name: "1.0/status.txt"))))
    }

    @Test func `is told after a restart, unless it has been replaced`() async throws {
        let files = try await replace(times: 6)
        await site.library.maintain()
        let restarted = try await Site(after: site)
        await restarted.library.maintain()
        #expect(files[4...].map(isTold) == [false, true])
    }

    @Test func `is told when it comes back to a path that rests`() async throws {
        let files = try await replace(times: 6)
        await pass(.seconds(600))
        var change = TreeChange(try TreeFolder(checking: "paul/"))
        change.files = [name.name: files[4]]
        #expect(try await site.library.apply(change).changed == 1)
        #expect(isTold(files[4]))
    }

    @Test func `is told when its owner waits for copies, or gives it a link`() async throws {
        let files = try await replace(times: 6)
        try await site.library.hastenCopies(of: files[5])
        try await site.post("4")
        #expect(files.allSatisfy(isTold))
    }

    @Test func `is told once this node cannot afford its readers, and so are the next ones`() async throws {
        let file = try await replace(times: 5)[4]
        let request = PathRequest(
            segments: ["paul", "now", "status.txt"], encodedPath: "", head: HTTPRequestHead(), client: .v4(1),
            connection: 1)
        try await site.library.file(at: request)?.note(.refused)
        // The reader does not wait for this.
        for _ in 0..<3000 where !isTold(file) { try await Task.sleep(for: .milliseconds(10)) }
        #expect(isTold(file))
        #expect(try await replace(times: 2, padding: 1).allSatisfy(isTold))
    }

    private func replace(times count: Int, every pause: Duration = .seconds(60), padding: Int = 0) async throws
        -> [FileID]
    {
        var files: [FileID] = []
        for number in 0..<count {
            _ = try await paul.put("/\(name)", "\(number)" + String(repeating: " ", count: padding))
            files.append(try await site.library.file(at: name))
            await pass(pause)
        }
        return files
    }

    private func pass(_ time: Duration) async {
        site.clock.now.withLock { $0 = $0 + time }
        await site.library.maintain()
    }

    private func isTold(_ file: FileID) -> Bool { site.node.reading().posting(here: file)?.audience == .network }
}
