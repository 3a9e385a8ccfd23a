public import Routing

/// A verdict with its reasons, for `why`.
public struct Explanation: Sendable {
    public let decision: Decision
    /// Set if the reader is refused although the file is offered.
    public private(set) var refusal: Refusal?
    /// How long this node, which has the file, refuses it to this reader for having had its part.
    public private(set) var limitedFor: Duration?

    public init(_ decision: Decision, limitedFor: Duration? = nil) {
        (self.decision, self.limitedFor) = (decision, limitedFor)
    }

    /// For a file that is not offered.
    public init(_ absence: GoneReason?) {
        decision = Decision(choice: absence.map { .gone($0) } ?? .unknown, candidates: [], exclusions: [])
    }

    /// A reader who waits for a check of holders is expected to get the router's choice afterwards.
    public init(_ verdict: Verdict, _ decision: Decision, _ request: ReaderRequest, refuse: (Obstacle) -> Refusal) {
        self.decision = decision
        switch (verdict, decision.choice) {
        case (.refuse(let obstacle), _): refusal = refuse(obstacle)
        case (.wait(.copy), _): refusal = refuse(.firstCopy)
        case (_, .nobody(let reason)): refusal = refuse(.holders(reason))
        default: break
        }
        if case .part(_, let pause)? = request.obstacle, request.obstacle?.isOfReader == true,
            request.file.own == .complete
        {
            limitedFor = pause
        }
    }
}
