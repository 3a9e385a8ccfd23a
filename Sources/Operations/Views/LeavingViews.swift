import Catalogue
public import Primitives

/// The body of `POST /v1/leave`.
public struct LeaveRequest: Codable, Equatable, Sendable {
    /// The time limit for copying this node's files to other members; 0 to copy none.
    public var withinSeconds: Int

    public static let longestSeconds = 86_400

    public init(withinSeconds: Int) {
        self.withinSeconds = withinSeconds
    }
}

/// `GET /v1/leave`: the progress of leaving. `POST /v1/leave`: its result.
public struct LeavingView: Codable, Equatable, Sendable {
    /// How many files still have to be copied to other members.
    public var left: Int
    /// How many complete files this node held when it began to leave, including the files posted here.
    public var of: Int
    /// The first few of the files that still have to be copied; nil if there are none.
    public var leftFiles: [FileID]?
    /// Set when leaving has ended: how many files have a complete copy on another member.
    public var elsewhere: Int?
    /// Set when leaving has ended: how many of the files posted here have no copy on another member. They stay in the
    /// data directory.
    public var onlyHere: Int?
    /// The first few of the files counted by `onlyHere`; nil if there are none.
    public var onlyHereFiles: [FileID]?
}

extension LeavingView {
    init(_ handover: HandoverProgress) {
        self.init(
            left: handover.left, of: handover.of, leftFiles: handover.leftFiles.isEmpty ? nil : handover.leftFiles,
            elsewhere: handover.alone.map { max(0, handover.of - $0.count) }, onlyHere: handover.alone?.own,
            onlyHereFiles: handover.alone.flatMap { $0.ownFiles.isEmpty ? nil : $0.ownFiles })
    }
}
