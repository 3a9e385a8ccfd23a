import Primitives
import TestSupport
import Testing

@testable import Catalogue

@Suite("The segments of a live stream") struct SegmentTests {
    private func posting(_ number: UInt64, lifetime: Int?) throws -> Posting {
        let posted = WallTime(milliseconds: 1_700_000_000_000)
        return try #require(
            Posting(
                file: FileID(Bytes32(number, 0, 0, 0)), publisher: NodeID(Bytes32(9, 9, 9, 9)), length: .kibibytes(450),
                name: "1.ts",
                mediaType: "video/mp2t", sha256: .zero, audience: .network, replicas: 2, postedAt: posted,
                expires: lifetime.map { posted + .seconds($0) }, sequence: 1))
    }

    /// The first member lends a gigabyte, and the others a hundred.
    private func helpers(lifetime: Int?) throws -> Set<NodeID?> {
        try Set(
            (1...60 as ClosedRange<UInt64>).map { number in
                let segment = try posting(number, lifetime: lifetime)
                return (1...4 as ClosedRange<UInt64>).map {
                    ReplicaCandidate(
                        NodeID(Bytes32($0, $0, 0, 0)), at: nil, lending: .gigabytes($0 == 1 ? 1 : 100), for: segment,
                        beside: [])
                }.max { $0.preference < $1.preference }?.member
            })
    }

    @Test func `are known by their lifetime`() throws {
        #expect(
            try [200, 195, 180, 3600, nil].map { try posting(1, lifetime: $0).isSegment } == [
                true, true, false, false, false,
            ])
    }

    /// Posts ten segments a second at the first node.
    private func stream(_ seeds: Range<UInt64>, in world: inout World) -> [FileID] {
        seeds.map { seed in
            world.run(for: .milliseconds(100))
            let posted = Sample.wall + (world.now - .zero)
            let segment = Sample.manifest(
                length: .kibibytes(70), publisher: Sample.node(0), replicas: 2, seed: seed, postedAt: posted,
                expires: posted + Posting.segmentLifetime)
            world.post(segment, on: 0)
            return segment.file
        }
    }

    @Test func `do not wait behind the archive of their publisher`() {
        var world = World(3, seed: 1)
        let archive = (100..<1600 as Range<UInt64>).map {
            Sample.manifest(length: .kibibytes(20), publisher: Sample.node(0), replicas: 2, seed: $0)
        }
        for manifest in archive { world.post(manifest, on: 0) }
        let segments = stream(0..<10, in: &world)
        world.run(for: .seconds(60)) { world in segments.allSatisfy { world.holders(of: $0).count == 3 } }
        #expect(archive.count { world.holders(of: $0.file).count == 3 } < 1000)
    }

    @Test func `leave the tables of all nodes soon after they have expired`() {
        var world = World(3, seed: 1)
        let segments = stream(0..<20, in: &world)
        world.run(for: .seconds(60)) { world in segments.allSatisfy { world.holders(of: $0).count == 3 } }
        world.run(for: Posting.segmentLifetime)
        for node in 0..<3 { world.handle(.wallClock(Sample.wall + (world.now - .zero)), at: node) }
        world.run(for: .seconds(30))
        #expect(
            (0..<3).map { node in segments.count { world.nodes[node].harness.catalogue.files[$0] != nil } } == [
                0, 0, 0,
            ])
    }

    @Test func `all go to the same member, which can afford the stream`() throws {
        let chosen = try helpers(lifetime: 200)
        #expect(chosen.count == 1 && !chosen.contains(NodeID(Bytes32(1, 1, 0, 0))))
        #expect(try helpers(lifetime: nil).count == 4)
    }
}
