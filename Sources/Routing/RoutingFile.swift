public import Primitives

/// A node that has announced that it holds a file, or is receiving it.
public struct RoutingHolder: Hashable, Sendable {
    public let id: NodeID
    public let isComplete: Bool

    public init(id: NodeID, isComplete: Bool) {
        self.id = id
        self.isComplete = isComplete
    }
}

/// The router's data about a file.
public struct RoutingFile: Equatable, Sendable {
    public let id: FileID
    public let length: ByteCount
    public let name: String
    private let digest: Bytes32
    private let posted: WallTime
    /// The router lets files with equal traits share them.
    var shared: SharedTraits

    public var mediaType: String { shared.traits.mediaType }
    public var publisher: NodeID { shared.traits.publisher }
    public var permittedServers: PermittedServers { shared.traits.permittedServers }
    /// The other nodes that hold the file. An entry for this node is ignored, since `own` says what this node has.
    public var holders: [RoutingHolder] { shared.traits.holders }
    public var own: OwnCopy { shared.traits.own }
    /// The SHA-256 of the whole file, if it was verified here.
    public var sha256: Bytes32? { shared.traits.hasDigest ? digest : nil }
    /// When the file was posted. The time comes from the posting, so `Last-Modified` is the same at all holders.
    public var postedAt: WallTime? { shared.traits.hasDate ? posted : nil }
    /// When the file expires; nil for never.
    public var expires: WallTime? { shared.traits.expires }
    /// Whether the file was posted here, and by a member too, which may send its readers here.
    public var isClaimedByMember: Bool { shared.traits.isClaimedByMember }
    /// Whether `Vouching` applies to its name.
    public var vouchesForOthers: Bool { shared.traits.vouchesForOthers }

    /// Whether it is audio or video.
    public var isMedia: Bool {
        mediaType.utf8.starts(with: "video/".utf8) || mediaType.utf8.starts(with: "audio/".utf8) || isSegment
    }

    /// Whether it is a segment of a live stream.
    public var isSegment: Bool { shared.traits.isSegment }

    /// What many files have in common.
    struct Traits: Hashable, Sendable {
        let mediaType: String
        let publisher: NodeID
        let permittedServers: PermittedServers
        let holders: [RoutingHolder]
        let own: OwnCopy
        let expires: WallTime?
        let hasDigest: Bool
        let hasDate: Bool
        let isClaimedByMember: Bool
        let vouchesForOthers: Bool
        let isSegment: Bool
    }

    final class SharedTraits: Hashable, Sendable, CustomDebugStringConvertible {
        let traits: Traits

        init(_ traits: Traits) { self.traits = traits }

        var debugDescription: String { "\(traits)" }

        static func == (left: SharedTraits, right: SharedTraits) -> Bool { left.traits == right.traits }

        func hash(into hasher: inout Hasher) { hasher.combine(traits) }
    }

    /// The nodes that the publisher permits to serve the file to ordinary browsers. The publisher itself is always
    /// permitted.
    public enum PermittedServers: Hashable, Sendable {
        case network
        case named([NodeID])
    }

    /// The part of the file that this node has.
    public enum OwnCopy: Hashable, Sendable {
        case none
        /// `has`: the byte ranges that are here and verified, ascending and not adjacent. `isGrowing`: whether the rest is on its
        /// way, so that readers can wait for it.
        case filling(pieceSize: ByteCount, has: [Range<Int64>], isGrowing: Bool = false)
        case complete
    }

    public init(
        id: FileID, length: ByteCount, name: String, mediaType: String, publisher: NodeID,
        permittedServers: PermittedServers,
        holders: [RoutingHolder], own: OwnCopy, sha256: Bytes32?, postedAt: WallTime? = nil, expires: WallTime? = nil,
        isClaimedByMember: Bool = false, isSegment: Bool = false
    ) {
        self.id = id
        self.length = length
        self.name = name
        digest = sha256 ?? .zero
        posted = postedAt ?? .latest
        shared = SharedTraits(
            Traits(
                mediaType: mediaType, publisher: publisher, permittedServers: permittedServers, holders: holders,
                own: own, expires: expires, hasDigest: sha256 != nil, hasDate: postedAt != nil,
                isClaimedByMember: isClaimedByMember, vouchesForOthers: Vouching.applies(toName: name, length: length),
                isSegment: isSegment))
    }

    /// Whether the publisher permits this node to hold and serve the file.
    public func isPermitted(_ node: NodeID) -> Bool {
        switch permittedServers {
        case .network: true
        case .named(let nodes): node == publisher || nodes.contains(node)
        }
    }
}

extension RoutingFile.OwnCopy {
    public var isGrowing: Bool { if case .filling(_, _, true) = self { true } else { false } }

    /// Whether every byte of the range is here. An empty range is covered by any copy, even one without bytes yet.
    public func covers(_ range: Range<Int64>) -> Bool {
        self != .none && firstMissing(from: range.lowerBound) >= range.upperBound
    }

    /// The first byte from this offset on that is not here; `Int64.max` for a complete copy.
    public func firstMissing(from offset: Int64) -> Int64 {
        guard case .filling(_, let has, _) = self else { return self == .complete ? .max : offset }
        var (low, high) = (0, has.count)
        while low < high {
            let middle = (low + high) / 2
            if has[middle].upperBound <= offset { low = middle + 1 } else { high = middle }
        }
        return low < has.count && has[low].lowerBound <= offset ? has[low].upperBound : offset
    }
}
