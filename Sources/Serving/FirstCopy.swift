public import Allowance
public import Primitives
public import Routing

/// Whether a file can get its first useful copy at a supporter.
public enum CopyProspect: Sendable { case none, possible, coming }

/// A few readers of a large file can take all that its first copy needs, and then nobody else is served.
public struct FirstCopy: Sendable {
    /// What a reader has to leave for the copy.
    private let kept: ByteCount
    private let cost: ByteCount
    private let prospect: CopyProspect

    /// Nil if no such copy is to be expected, or if there is plenty.
    /// - Parameter size: what a reader of one of this node's own public files asks for.
    public init?(
        of file: borrowing RoutingFile, size: ByteCount, waited: Duration, usage: () -> AllowanceSnapshot,
        prospect: () -> CopyProspect
    ) {
        guard file.holders.isEmpty, file.length > .mebibytes(4), size > file.length / 2,
            file.permittedServers == .network, !file.vouchesForOthers, case let usage = usage(),
            file.length > usage.limits.most / 50
        else { return nil }
        (cost, self.prospect) = (file.length.withPackets, prospect())
        // Up to a twentieth is kept for checksums.
        kept = cost + usage.limits.most / 20
        switch self.prospect {
        case .none: return nil
        case .coming: break
        case .possible:
            if waited >= ReaderRequest.longestWaitForCopy || waited == .zero && usage.remaining < cost { return nil }
        }
    }

    /// What a reader has to leave in all.
    /// - Parameter withheld: see `Router.withheld(from:)`.
    public func withheld(beside withheld: ByteCount) -> ByteCount { max(kept, cost + withheld) }

    /// The value of `ReaderRequest.firstCopy`.
    public func prospect(with remaining: ByteCount) -> CopyProspect { remaining < kept + cost ? prospect : .none }
}
