public import Primitives

/// The body of `POST /v1/reports`.
public struct ReportRequest: Codable, Equatable, Sendable {
    /// A link, or a FileID of 52 characters.
    public var file: String
    /// What is wrong with the file. Line breaks count as spaces.
    public var reason: String

    public init(file: String, reason: String) {
        self.file = file
        self.reason = reason
    }
}

/// `POST /v1/reports`: a file that was reported, and the report's outcome at each node that has the file.
public struct SentReportView: Codable, Equatable, Sendable {
    public var id: FileID
    public var name: String
    /// The publishers of the file, then its other holders.
    public var recipients: [ReportRecipientView]
}

/// A node to which a report was sent.
public struct ReportRecipientView: Codable, Equatable, Sendable {
    public enum Outcome: String, Codable, Sendable {
        /// The node has received the report.
        case told
        /// The node does not answer, or the report could not be sent.
        case unreached
        /// The node accepts no more reports from this sender today.
        case refused
    }

    public var node: NodeReference
    public var outcome: Outcome

    public init(node: NodeReference, outcome: Outcome) {
        self.node = node
        self.outcome = outcome
    }
}

/// A report that another member has sent to this node.
public struct ReceivedReportView: Codable, Equatable, Sendable {
    public var reporter: NodeReference
    public var at: WallTime
    public var reason: String

    public init(reporter: NodeReference, at: WallTime, reason: String) {
        self.reporter = reporter
        self.at = at
        self.reason = reason
    }
}

/// A file that other members have reported. `GET /v1/files/<FileID>` has the reports.
public struct ReportedFileView: Codable, Equatable, Sendable {
    public var id: FileID
    public var name: String
}
