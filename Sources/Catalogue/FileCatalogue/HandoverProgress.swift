public import Primitives

/// How far a leaving node has handed over its files to other members.
public struct HandoverProgress: Equatable, Sendable {
    /// The number of files that other members have yet to copy.
    public let left: Int
    /// The number of files that the node held at the beginning.
    public let of: Int
    /// The first few of the files counted by `left`.
    public let leftFiles: [FileID]
    /// `nil` until the end of the handover.
    public let alone: Alone?

    /// Files of which no other member has a complete copy.
    public struct Alone: Equatable, Sendable {
        public private(set) var count: Int
        /// The number of these files that were posted here. They stay on this node's disk.
        public private(set) var own: Int
        /// The first few of the files counted by `own`.
        public private(set) var ownFiles: [FileID]

        public init(count: Int, own: Int, ownFiles: [FileID]) {
            self.count = count
            self.own = own
            self.ownFiles = ownFiles
        }

        mutating func add(_ file: FileID, isOwn: Bool) {
            count += 1
            guard isOwn else { return }
            own += 1
            if ownFiles.count < HandoverProgress.namedFiles { ownFiles.append(file) }
        }
    }

    /// The most files listed in `ownFiles`.
    public static let namedFiles = 20

    public init(left: Int, of: Int, leftFiles: [FileID] = [], alone: Alone? = nil) {
        self.left = left
        self.of = of
        self.leftFiles = leftFiles
        self.alone = alone
    }
}
