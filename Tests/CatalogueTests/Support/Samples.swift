import Catalogue
@_spi(Verification) import Primitives

/// Made-up nodes, files and statements.
enum Sample {
    /// A node with a recognisable ID that is distributed like real ones.
    static func node(_ number: UInt64) -> NodeID {
        NodeID(Bytes32(SeededGenerator.mix(number &+ 1), number, 0, 0))
    }

    static let wall = WallTime(milliseconds: 1_700_000_000_000)

    /// A consistent manifest of a file that does not exist.
    static func manifest(
        length: ByteCount, publisher: NodeID, replicas: UInt8 = 3, seed: UInt64 = 1,
        audience: PermittedHolders = .network, key: LinkKey? = nil,
        mediaType: String = "video/webm", postedAt: WallTime = wall, expires: WallTime? = nil, sequence: UInt64 = 1
    ) -> Manifest {
        var generator = SeededGenerator(seed: seed)
        let geometry = PieceGeometry(length: length)
        let pieces = (0..<geometry.count).map { _ in
            Bytes32(generator.next(), generator.next(), generator.next(), generator.next())
        }
        let content = FileID(geometry: geometry, pieces: pieces)
        let posting = Posting(
            file: key.map { PrivateLink(content: content, key: $0).file } ?? content, publisher: publisher,
            length: length, name: "ein Film – 映画.webm", mediaType: mediaType, sha256: Bytes32(seed, 2, 3, 4),
            audience: audience, keyHash: key?.sha256, replicas: replicas, postedAt: postedAt, expires: expires,
            sequence: sequence)
        guard let posting else { preconditionFailure("a sample is within the limits") }
        return Manifest(posting: posting, pieces: pieces)
    }

    /// The key of a private file.
    static func key(_ seed: UInt64) -> LinkKey {
        var generator = SeededGenerator(seed: seed)
        return LinkKey(using: &generator)
    }

    static func facts(
        _ id: NodeID, isAlive: Bool = true, place: Place? = nil, remaining: ByteCount = .gigabytes(8),
        freeDisk: ByteCount = .gigabytes(8), since: Instant = .zero,
        isUnproven: Bool = false
    ) -> MemberFacts {
        MemberFacts(
            id: id, isAlive: isAlive, place: place, remaining: remaining, freeDisk: freeDisk, since: since,
            isUnproven: isUnproven)
    }
}

extension Posting {
    /// A copy of the posting with the given values changed.
    func altered(
        by publisher: NodeID? = nil, length: ByteCount? = nil, sha256: Bytes32? = nil, replicas: UInt8? = nil,
        expires: WallTime? = nil, sequence: UInt64? = nil
    ) -> Posting {
        let posting = Posting(
            file: file, publisher: publisher ?? self.publisher, length: length ?? self.length, name: name,
            mediaType: mediaType, sha256: sha256 ?? self.sha256, audience: audience, keyHash: keyHash,
            replicas: replicas ?? self.replicas, postedAt: postedAt,
            expires: expires ?? self.expires, sequence: sequence ?? self.sequence)
        guard let posting else { preconditionFailure("a sample is within the limits") }
        return posting
    }

    var withdrawal: Withdrawal { Withdrawal(of: self, at: Sample.wall) }
}

extension Manifest {
    /// A complete copy on a node's disk.
    func holding(isOwn: Bool = false) -> Holding {
        Holding(
            manifest: .believed(self), pieces: Bitfield(count: pieces.count, full: true), sha256: posting.sha256,
            isOwn: isOwn)
    }
}

extension HolderAnnouncement {
    /// A holder's first statement, that it has the whole file.
    init(file: FileID, holder: NodeID) {
        self.init(file: file, holder: holder, version: 1, state: .complete)
    }
}

extension Withdrawal {
    /// The withdrawal as stored on disk by a node that did not know the file.
    var remembered: RememberedWithdrawal { RememberedWithdrawal(.believed(self), isEffective: false) }
}

extension Verified {
    /// Marks the value as verified without checking a signature.
    static func believed(_ value: Value) -> Verified { Verified(checked: value) }
}
