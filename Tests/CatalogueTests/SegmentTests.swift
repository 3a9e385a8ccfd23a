import Primitives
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

    @Test func `all go to the same member, which can afford the stream`() throws {
        let chosen = try helpers(lifetime: 200)
        #expect(chosen.count == 1 && !chosen.contains(NodeID(Bytes32(1, 1, 0, 0))))
        #expect(try helpers(lifetime: nil).count == 4)
    }
}
