internal import Crypto
internal import Primitives

/// A cache of statements whose signatures were verified recently. Gossip brings each statement many times, and a
/// look-up takes a fiftieth of the time of a verification.
///
/// The cache consists of two sets (generations). When the young set is full, it becomes the old set, and the previous
/// old set is discarded. A look-up copies a statement from the old set to the young one, so frequently used statements
/// stay in the cache.
struct SignatureCache {
    /// The most statements in a generation. This is enough for the statuses and cards of 4,000 members. Each statement
    /// takes 32 bytes plus the set's overhead.
    static let generationLimit = 8_192

    private var young: Set<Bytes32> = []
    private var old: Set<Bytes32> = []

    /// Identifies a statement, its signature and its claimed signer.
    static func digest(of bytes: [UInt8], _ signature: Signature, by signer: NodeID) -> Bytes32 {
        var hash = SHA256()
        hash.update(data: signer.bytes.array)
        hash.update(data: signature.array)
        hash.update(data: bytes)
        return Bytes32(exactly: hash.finalize())
    }

    mutating func contains(_ digest: Bytes32) -> Bool {
        if young.contains(digest) { return true }
        guard old.contains(digest) else { return false }
        insert(digest)
        return true
    }

    mutating func insert(_ digest: Bytes32) {
        if young.count >= Self.generationLimit {
            old = young
            young = []
        }
        young.insert(digest)
    }
}
