public import Catalogue
public import Primitives

/// Deals with other publishers' unwanted files.
public protocol ModerationOperations: Sendable {
    /// Makes this node refuse to hold or serve a file, or a publisher's files. If such a denial exists, changes its
    /// reason. Returns once the change is on disk.
    func deny(_ denial: DenyRule, for reason: DenialReason) async throws
    /// Lifts a denial. Returns once the change is on disk.
    func allow(_ denial: DenyRule) async throws
    /// Asks other members for a file that this node does not know. Throws if they do not know it either, or do not
    /// answer.
    func lookUp(_ file: FileID) async throws
    /// Reports a file to other members. Returns the outcome for each member, in the same order.
    /// - Parameter reason: what is wrong with the file, in one line.
    func report(
        _ file: FileID, because reason: String, to members: [NodeReference]
    ) async throws -> [ReportRecipientView]
}

extension NodeOperations {
    public func deny(_ question: DenialRequest) async throws -> DenialView {
        let reading = await reading()
        guard !question.isUndone else {
            let denial = try reading.denial(undoing: question.what)
            try await moderation.allow(denial)
            return reading.view(denial)
        }
        let reason: DenialReason = question.forLegalReasons == true ? .legal : .unwanted
        let denial = try reading.denial(of: question.what, for: reason)
        try await moderation.deny(denial, for: reason)
        var view = reading.view(denial)
        view.forLegalReasons = reason == .legal ? true : nil
        return view
    }

    public func report(_ question: ReportRequest) async throws -> SentReportView {
        let file = try FileID(typed: question.file)
        try await moderation.lookUp(file)
        let reading = await reading()
        let recipients = try reading.recipients(ofReportOn: file)
        let reason = question.reason.split(whereSeparator: \.isWhitespace).joined(separator: " ").printable
        return SentReportView(
            id: file, name: try reading.known(file).file.name,
            recipients: try await moderation.report(file, because: reason, to: recipients))
    }
}
