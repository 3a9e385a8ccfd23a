internal import Primitives

/// Everything this node knows about one file. Entries are large and are passed around all the time, so copies share
/// their fields until one of them changes.
@dynamicMemberLookup
struct FileEntry: Sendable {
    /// A holder's announcement and when it arrived.
    struct ReceivedAnnouncement: Sendable {
        let announcement: Verified<HolderAnnouncement>
        let at: Instant

        var holder: NodeID { announcement.value.holder }
        var state: HolderAnnouncement.State { announcement.value.state }
        /// Whether the holder has the complete file. Also true if the holder is about to leave the network.
        var isWhole: Bool { state == .complete || state == .leaving }
    }

    /// A new field needs a line in `packProgress`.
    struct Fields: Sendable {
        let file: FileID
        /// One posting of each publisher, in the order in which this node first heard of the publishers. The first valid
        /// posting represents the file, so a node that posts the same file later cannot take the first publisher's place.
        /// Withdrawn postings are removed. Expired ones may be included.
        var postings: [Verified<Posting>] = []
        /// The withdrawals of this file that a look-up returned. The withdrawals that this node stores on disk are in
        /// `WithdrawalTable`.
        var withdrawals: [Verified<Withdrawal>] = []
        /// The file's length, as proven by its piece hashes.
        var provenLength: ByteCount?
        /// The latest announcement of each holder, including this node, sorted by the holders' IDs.
        var heard: [ReceivedAnnouncement] = []
        /// This node's copy on disk.
        var holding: StoredCopy?
        /// Whether the latest posting by this node might not be on disk yet. Other nodes are told of the posting only when
        /// it is on disk.
        var isUnsaved = false
        /// Set while this node, after a restart, asks the trackers whether the file is still offered. Meanwhile, this node
        /// does not serve the file.
        var revalidation: RestartRevalidation?
        /// The highest version of this node's own announcements of the file.
        var ownVersion: UInt64 = 0
        /// The trackers to which this node sends its announcements of the file.
        var trackers: [NodeID] = []
        /// For how many more pauses (`repetitionPause`) this node repeats its announcement of the file. When a tracker
        /// dies, the announcement is repeated after 1, 2, 4, 8 and 16 pauses.
        var repetitionsLeft = 0
        /// The earliest time for passing on the next changed posting to the holders.
        var relaysAt = Instant.zero
        /// Whether a changed posting waits for `relaysAt`.
        var isRelayDue = false
        /// Members that sent wrong pieces of the file, in ascending order.
        var liars: [NodeID] = []
        /// Set while this node is a tracker of the file.
        var placement: PlacementState?
        /// The bytes of the file that this node sent to readers.
        var readership: ServedBytes?
        var firstCopy: FirstCopyAttempt?
        /// Until when clients are told that the file is gone. Set if the publishers withdrew the file and no tracker knew
        /// another publisher.
        var goneUntil: Instant?
        /// Until when the result of a look-up is cached; `nil` for files that are held or tracked.
        var freshUntil: Instant?
        /// Whether this node has yet to ask the trackers about the file. It must ask in four cases: it received a posting
        /// unasked and does not track the file; no known holder can serve the file any more; the publisher was banned; or
        /// it waits for a posting by the publisher's successor.
        var awaitsTrackers = false
        /// Until when this node waits for a posting by the publisher's successor (the publisher's new key). Set only while
        /// this node has no other reason to keep its copy.
        var awaitsSuccessorUntil: Instant?
        /// How often the complete file turned out to be damaged.
        var damages = 0
        /// How often this node found damage in pieces on its disk that had been intact.
        var repairs = 0
        /// The SHA-256 that this node computed over the complete file, if no publisher states this value. This node
        /// believes the value only if a second computation has the same result.
        var doubted: Bytes32?
    }

    /// `@unchecked Sendable`: the fields change only while there is no other reference.
    private final class Storage: @unchecked Sendable {
        var fields: Fields

        init(_ fields: Fields) { self.fields = fields }
    }

    private var storage: Storage

    var fields: Fields {
        @inline(__always) _read { yield storage.fields }
        @inline(__always) _modify {
            if !isKnownUniquelyReferenced(&storage) { storage = Storage(storage.fields) }
            yield &storage.fields
        }
    }

    subscript<Value>(dynamicMember field: WritableKeyPath<Fields, Value>) -> Value {
        @inline(__always) get { storage.fields[keyPath: field] }
        @inline(__always) _modify { yield &fields[keyPath: field] }
    }

    var file: FileID { storage.fields.file }

    init(file: FileID) {
        storage = Storage(Fields(file: file))
    }

    func isPublisher(_ id: NodeID) -> Bool { fields.postings.contains { $0.value.publisher == id } }

    /// The method of the same name hides the field.
    var heard: [ReceivedAnnouncement] {
        get { fields.heard }
        _modify { yield &fields.heard }
    }

    func heard(from holder: NodeID) -> ReceivedAnnouncement? {
        let heard = fields.heard
        let position = heard.partitioningIndex { $0.holder >= holder }
        return position < heard.count && heard[position].holder == holder ? heard[position] : nil
    }

    /// Whether the file is hidden from clients until its trackers have been asked. A file that this node holds under a
    /// valid posting is never unconfirmed, because the file's first tracker keeps all holders informed.
    var isUnconfirmed: Bool { fields.awaitsTrackers && (fields.holding == nil || fields.awaitsSuccessorUntil != nil) }

    /// The holders that have not announced that they gave the file up, in ascending order.
    var holders: [ReceivedAnnouncement] {
        fields.heard.contains { $0.state == .gone } ? fields.heard.filter { $0.state != .gone } : fields.heard
    }
}

/// The length and digest that a posting states. If two postings of a file state different ones, at most one is true.
struct ContentClaim: Hashable, Sendable {
    let length: ByteCount
    let sha256: Bytes32

    init(_ posting: Posting) {
        length = posting.length
        sha256 = posting.sha256
    }
}
