import CLeaves
import Catalogue
import Crypto
import Primitives
import Testing

@testable import Storage

@Suite struct SIMDLeafHasherTests {
    @Test(arguments: [cleaves_pair, cleaves_sixteen, cleaves_eight].filter { cleaves_lanes($0) > 0 })
    func `every way that this processor has computes SHA-256`(way: cleaves_way) {
        let workers = cleaves_lanes(way)
        for seed in 1...20 as ClosedRange<UInt64> {
            let leaves = bytes(workers * 16_384, seed: seed)
            var digests = [UInt8](repeating: 0, count: workers * 32)
            cleaves_hash(way, leaves, &digests)
            let expected = (0..<workers).flatMap { worker in
                Array(SHA256.hash(data: leaves[worker * 16_384..<(worker + 1) * 16_384]))
            }
            #expect(digests == expected)
        }
    }

    /// On arm64 there is none of those ways, and `FileHasher` hashes every leaf.
    @Test(arguments: [2, 8, 16, 32])
    func `the root is that of plain SHA-256 on every processor`(leafCount: Int) {
        let bytes = bytes(leafCount * 16_384)
        var level = (0..<leafCount).map { Array(SHA256.hash(data: bytes[$0 * 16_384..<($0 + 1) * 16_384])) }
        while level.count > 1 {
            level = stride(from: 0, to: level.count, by: 2).map { Array(SHA256.hash(data: level[$0] + level[$0 + 1])) }
        }
        var hasher = FileHasher()
        bytes.withUnsafeBytes { hasher.update(leaves: $0) }
        #expect(hasher.finish().piecesRoot.array == level[0])
    }

    @Test(arguments: [0, 1, 16_384, 49_152, 16 * 16_384, 25 * 16_384 + 5])
    func `a file has the same digests as one leaf after the other`(length: Int) {
        let bytes = bytes(length)
        var one = FileHasher()
        var many = FileHasher()
        bytes.withUnsafeBytes {
            one.update($0)
            many.update(leaves: $0)
        }
        #expect(one.finish() == many.finish())
    }
}
