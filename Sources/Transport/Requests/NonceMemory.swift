internal import Primitives

/// The nonces of signed requests that could still be replayed, grouped by the minute in which they were signed. The
/// nonces of three or four minutes are kept at a time, and their number per minute is limited.
struct NonceMemory {
    /// The most nonces remembered per minute. Each takes 8 bytes plus the set's overhead.
    let limit: Int
    /// The most nonces of one signer per minute.
    let limitPerSigner: Int

    /// The nonce memory for requests from members. Members send many requests: a thousand to fetch a gigabyte in pieces
    /// of a mebibyte. If an attack reaches the limit in every minute, the nonces take some 20 MB.
    static let members = NonceMemory(limit: 200_000, limitPerSigner: 50_000)
    /// The nonce memory for nodes that are not known to belong to this network. They send only a few requests, such as
    /// the one to join.
    static let strangers = NonceMemory(limit: 2_000, limitPerSigner: 10)

    init(limit: Int, limitPerSigner: Int) {
        self.limit = limit
        self.limitPerSigner = limitPerSigner
    }

    private struct Minute {
        var nonces: Set<Nonce> = []
        var counts: [NodeID: Int] = [:]
    }

    /// A hash with a key that only this process knows. A collision would only make a member send its request again.
    private struct Nonce: Hashable {
        let digest: Int

        init(signer: ShortID, bytes: [UInt8]) {
            var hasher = Hasher()
            hasher.combine(signer)
            hasher.combine(bytes)
            digest = hasher.finalize()
        }
    }

    /// The nonces of each minute. The key is the number of the minute since 1970.
    private var minutes: [Int64: Minute] = [:]

    /// Remembers the nonce of a request. Throws if it was used before, or if there is no room.
    mutating func accept(
        _ nonce: [UInt8], of signer: NodeID, created: WallTime, at now: WallTime
    ) throws(RequestRefusal) {
        let current = now.minute
        for minute in minutes.keys where !(current - 2...current + 2).contains(minute) { minutes[minute] = nil }
        try check(nonce, of: signer, created: created)
        minutes[created.minute, default: Minute()].nonces.insert(Nonce(signer: signer.short, bytes: nonce))
        minutes[created.minute, default: Minute()].counts[signer, default: 0] += 1
    }

    /// Throws if `accept` would throw, but remembers nothing. Called before the signature is checked.
    func check(_ nonce: [UInt8], of signer: NodeID, created: WallTime) throws(RequestRefusal) {
        guard let minute = minutes[created.minute] else { return }
        guard !minute.nonces.contains(Nonce(signer: signer.short, bytes: nonce)) else { throw .replayed }
        guard minute.nonces.count < limit, minute.counts[signer, default: 0] < limitPerSigner else {
            throw .tooMany(pause: created.restOfMinute)
        }
    }
}
