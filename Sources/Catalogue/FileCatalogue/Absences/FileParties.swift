import Primitives

/// The members that have to agree with this node about a file, and what they have to agree on. Of two parties, one holds
/// the file, and the other holds, tracks or has posted it.
struct FileParties: Sendable {
    struct Party: Sendable {
        var id: NodeID
        var state: HolderAnnouncement.State
    }

    /// Covers the postings and this node's copy.
    private var digest: UInt64 = 0
    private(set) var members: [Party] = []

    init(_ entry: FileEntry, own: NodeID) {
        let postings = entry.postings
        guard entry.freshUntil == nil, !postings.isEmpty else { return }
        digest = postings.reduce(Self.digest(own, entry.heard(from: own)?.state ?? .gone)) {
            $0 &+ SeededGenerator.mix(~$1.value.publisher.short.word &+ SeededGenerator.mix($1.value.sequence))
        }
        for heard in entry.holders where heard.holder != own {
            members.append(Party(id: heard.holder, state: heard.state))
        }
        guard entry.fields.holding != nil else { return }
        for id in entry.trackers + postings.map(\.value.publisher)
        where id != own && !members.contains(where: { $0.id == id }) {
            members.append(Party(id: id, state: .gone))
        }
    }

    /// The member computes the same number for this node if both agree. Nil unless it is a party.
    func digest(with member: NodeID) -> UInt64? {
        members.first { $0.id == member }.map { digest &+ Self.digest(member, $0.state) }
    }

    private static func digest(_ node: NodeID, _ state: HolderAnnouncement.State) -> UInt64 {
        SeededGenerator.mix(node.short.word &+ UInt64(state.rawValue))
    }

    // MARK: Packing

    func write(to writer: inout FieldWriter) {
        _ = writer.packed(Int64(bitPattern: digest))
        _ = writer.packed(Int64(members.count))
        for var member in members {
            writer.pack(&member.id)
            _ = writer.packed(Int64(member.state.rawValue))
        }
    }

    /// Reads what `write` has written, and returns `digest(with:)`.
    static func read(from reader: inout FieldReader, digestWith member: NodeID?) -> UInt64? {
        let common = UInt64(bitPattern: reader.packed(0))
        var (id, result) = (NodeID(.zero), UInt64?.none)
        for _ in 0..<reader.packed(0) {
            reader.pack(&id)
            let state = HolderAnnouncement.State(rawValue: UInt8(reader.packed(0))) ?? .gone
            if id == member { result = common &+ digest(id, state) }
        }
        return result
    }
}

/// A file that this node has in common with some member.
struct CommonFile: Sendable {
    let id: FileID
    let digest: UInt64

    var prefix: UInt64 { id.bytes.words.0 }

    /// The digest of a range is the sum of these.
    func term(salt: UInt64) -> UInt64 {
        SeededGenerator.mix(SeededGenerator.mix(prefix ^ salt) &+ id.bytes.words.1 &+ digest)
    }
}
