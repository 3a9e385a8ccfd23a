import CLeaves
import Catalogue
import Primitives

/// Hashes as many Merkle leaves at once as this processor can.
enum SIMDLeafHasher {
    static let leafByteCount = Int(CLEAVES_LEAF_SIZE)

    /// The methods that this processor supports, the fastest first.
    private static let ways: [(way: cleaves_way, workers: Int)] = {
        let known = [cleaves_pair, cleaves_sixteen, cleaves_eight].map { (way: $0, workers: cleaves_lanes($0)) }
        let able = known.filter { $0.workers > 0 }
        // If the processor can hash pairs of leaves, no other method is used. That method is the fastest, and at most
        // one leaf is left over.
        return able.first?.way == cleaves_pair ? Array(able.prefix(1)) : able
    }()

    /// Hashes leaves from the front of `bytes`. Returns the number of bytes hashed. The remaining bytes contain too few
    /// leaves for any method that this processor supports.
    static func hash(_ bytes: UnsafeRawBufferPointer, leaf: (Bytes32) -> Void) -> Int {
        var rest = bytes[...]
        withUnsafeTemporaryAllocation(byteCount: Bytes32.byteCount * 16, alignment: 16) { digests in
            for (way, workers) in ways {
                while rest.count >= workers * leafByteCount {
                    cleaves_hash(
                        way, UnsafeRawBufferPointer(rebasing: rest).assumingMemoryBound(to: UInt8.self).baseAddress,
                        digests.assumingMemoryBound(to: UInt8.self).baseAddress)
                    for worker in 0..<workers { leaf(digest(UnsafeRawBufferPointer(digests), worker)) }
                    rest = rest.dropFirst(workers * leafByteCount)
                }
            }
        }
        return bytes.count - rest.count
    }

    private static func digest(_ digests: UnsafeRawBufferPointer, _ worker: Int) -> Bytes32 {
        func word(_ index: Int) -> UInt64 {
            UInt64(
                bigEndian: digests.loadUnaligned(
                    fromByteOffset: worker * Bytes32.byteCount + index * 8, as: UInt64.self))
        }
        return Bytes32(word(0), word(1), word(2), word(3))
    }
}

extension FileHasher {
    /// Hashes the next bytes of a file. They must begin at the start of a leaf of the Merkle tree.
    mutating func update(leaves bytes: UnsafeRawBufferPointer) {
        let hashed = SIMDLeafHasher.hash(bytes) { append(leaf: $0) }
        update(UnsafeRawBufferPointer(rebasing: bytes[hashed...]))
    }
}
