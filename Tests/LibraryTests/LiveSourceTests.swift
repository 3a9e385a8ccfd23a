import Edge
import Operations
import Primitives
import Synchronization
import Testing

@testable import Library

@Suite("A live source") struct LiveSourceTests {
    private static let all = SourceWorld.Kind.allCases

    private func playlist(upTo last: Int) -> [UInt8] {
        Array(("#EXTM3U\n" + (last - 1...last).map { "#EXTINF:2.0,\ns\($0).ts\n" }.joined()).utf8)
    }

    private func write(upTo last: Int, in world: SourceWorld) throws {
        try world.write(sample(100_000, seed: UInt64(last)), to: "s\(last).ts")
        // A later version may have the same date and length.
        var fields = ["Cache-Control": "no-cache, no-store"]
        if world.kind == .website { fields["ETag"] = "\"\(last)\"" }
        try world.write(playlist(upTo: last), to: "a.m3u8", fields: fields)
    }

    @discardableResult
    private func watch(as viewer: UInt32 = 1, in world: SourceWorld) async throws -> [UInt8] {
        let file = try await world.find("a.m3u8")
        await world.paths.note(viewer: .v4(viewer), of: file, at: "blog/a.m3u8")
        #expect(file.lifetime == .zero)
        return try await world.take(nil, of: file)
    }

    @Test(arguments: [SourceWorld.Kind.folder, .website])
    func `sends playlists that are at most a second old, and posts none`(kind: SourceWorld.Kind) async throws {
        let world = try SourceWorld(kind) { ($0.live, $0.lifetime) = (true, 3600) }
        for last in 1...3 {
            try write(upTo: last, in: world)
            #expect(try await watch(in: world) == playlist(upTo: last))
            world.time.advance(by: .milliseconds(600))
        }
        await world.maintain(after: .zero)
        #expect(world.posted == [:])
    }

    @Test(arguments: [SourceWorld.Kind.website, .bucket])
    func `takes no-store only from playlists, and never private`(kind: SourceWorld.Kind) async throws {
        let world = try SourceWorld(kind) { $0.live = true }
        try world.write(playlist(upTo: 1), to: "a.m3u8", fields: ["Cache-Control": "no-store"])
        try world.write(playlist(upTo: 1), to: "b.m3u8", fields: ["Cache-Control": "private"])
        try world.write(sample(1000), to: "a.ts", fields: ["Cache-Control": "no-store"])
        #expect(try await watch(in: world) == playlist(upTo: 1))
        #expect(await [world.status(of: "b.m3u8"), world.status(of: "a.ts")] == [.forbidden, .forbidden])
    }

    @Test(arguments: [SourceWorld.Kind.folder, .website], [2, 3] as [UInt32])
    func `has a new segment copied before anybody asks, from three viewers on`(kind: SourceWorld.Kind, viewers: UInt32)
        async throws
    {
        let world = try SourceWorld(kind) { $0.live = true }
        world.claims.helpers.withLock { $0.exist = true }
        try write(upTo: 1, in: world)
        for viewer in 1...viewers { try await watch(as: viewer, in: world) }
        try write(upTo: 2, in: world)
        guard viewers > 2 else {
            world.time.advance(by: .seconds(1))
            try await watch(in: world)
            return #expect(await world.paths.paths["blog/s2.ts"] == nil)
        }
        try await world.until {
            if world.time.sleepers > 0, world.time.now < .zero + .seconds(5) {
                world.time.advance(by: .milliseconds(250))
            }
            return await world.paths.records["blog/s2.ts"]?.wantsCopies == true
        }
    }

    @Test(arguments: all) func `lets a segment expire, and does not withdraw it when its origin deletes it`(
        kind: SourceWorld.Kind
    ) async throws {
        let world = try SourceWorld(kind) { $0.live = true }
        let id = try world.write(sample(100_000), to: "s1.ts", age: 100)
        #expect(try await world.read("s1.ts") == id)
        try world.delete("s1.ts")
        for _ in 0..<2 {
            await world.maintain(after: .seconds(70))
            #expect(await world.status(of: "s1.ts") == .notFound)
        }
        #expect(world.claims.ended == [])
        await world.maintain(after: .seconds(61))
        #expect(world.claims.ended == [id])
        #expect(await world.paths.paths.isEmpty)
    }

    @Test(arguments: all) func `sends no old bytes under a name that a restarted stream uses again`(
        kind: SourceWorld.Kind
    ) async throws {
        let world = try SourceWorld(kind) { $0.live = true }
        for run in 1...2 {
            let id = try world.write(
                sample(1200, seed: UInt64(run)), to: "init.mp4", age: 4000 - 1000 * Int64(run),
                fields: ["Cache-Control": "max-age=31557600"])
            try write(upTo: run, in: world)
            try await watch(in: world)
            #expect(try await world.read("init.mp4") == id)
            world.time.advance(by: .seconds(2))
        }
    }

    @Test(arguments: all) func `sends a playlist as soon as it is back`(kind: SourceWorld.Kind) async throws {
        let world = try SourceWorld(kind) { $0.live = true }
        #expect(await world.status(of: "a.m3u8") == .notFound)
        try write(upTo: 1, in: world)
        world.time.advance(by: .milliseconds(600))
        #expect(try await watch(in: world) == playlist(upTo: 1))
    }

    @Test func `is told from a film by its playlist`() async throws {
        let world = try SourceWorld(.folder)
        try world.write(playlist(upTo: 1) + Array("#EXT-X-ENDLIST\n".utf8), to: "film/a.m3u8")
        #expect(await !world.paths.pieces.origin.hasLivePlaylist())
        try world.write(playlist(upTo: 1), to: "hls/0/a.m3u8")
        #expect(await world.paths.pieces.origin.hasLivePlaylist())
    }
}

@Suite("Several readers of a source's file") struct CrowdTests {
    /// Two readers ask for a file that is posted without copies. Returns when the second is answered.
    private func read(_ name: String, wantsAll: Bool = true, in world: SourceWorld, isTimePassing: Bool = false)
        async throws
    {
        let file = try await world.find(name)
        let isDone = Mutex(false)
        file.note(.began(size: 2000))
        async let reading: Void = {
            for address: UInt32 in 1...2 {
                _ = await world.paths.join(readersOf: file, at: "blog/" + name, from: .v4(address), wantsAll: wantsAll)
            }
            isDone.withLock { $0 = true }
        }()
        try await world.until {
            if isTimePassing, await world.paths.paths["blog/" + name]?.crowd.copying != nil {
                world.time.advance(by: .milliseconds(25))
            }
            return isDone.withLock(\.self)
        }
        await reading
    }

    private func world(with names: String...) async throws -> SourceWorld {
        let world = try SourceWorld(.folder)
        world.claims.helpers.withLock { $0.exist = true }
        for (seed, name) in names.enumerated() {
            try world.write(sample(100_000, seed: UInt64(seed)), to: name, age: 100)
            _ = try await world.read(name)
        }
        return world
    }

    @Test func `wait for copies, but not again while no member takes any`() async throws {
        let world = try await world(with: "a", "b")
        try await read("a", in: world, isTimePassing: true)
        #expect(world.time.now >= .zero + .seconds(2))
        try await read("b", in: world)
        try await world.until { world.claims.state.withLock(\.withCopies.count) == 2 }
    }

    @Test func `who take only ranges bring copies if this node needs help`() async throws {
        let world = try await world(with: "a", "b")
        try await read("a", wantsAll: false, in: world)
        world.claims.helpers.withLock { $0.areNeeded = true }
        try await read("b", wantsAll: false, in: world)
        try await world.until { !world.claims.state.withLock(\.withCopies.isEmpty) }
        #expect(world.claims.state.withLock(\.withCopies) == [world.posted["blog/b"]])
    }
}
