internal import Overlay
public import Primitives
import Synchronization

/// Remembers which members have answered at their URLs.
final class ProvenURLs: Sendable {
    enum Outcome {
        case leads(url: String)
        case failed(at: ContinuousClock.Instant)
    }

    /// As many as there can be members. Beyond that, all are asked again.
    static let limit = 10_000
    /// A URL that did not lead to its member may be a stranger's, who is asked no more often than this.
    static let pause = Duration.seconds(5)

    let outcomes = Mutex<[NodeID: Outcome]>([:])
}

extension PeerClient {
    /// Whether the member itself answers at the URL on its card. Asks for a proof if that is not known.
    public func isProven(_ member: NodeID, at url: String, pausesAfterFailure: Bool = true) async -> Bool {
        if await hasProof(member, url) { return true }
        switch proven.outcomes.withLock({ $0[member] }) {
        case .leads(url: url): return true
        case .failed(let time) where pausesAfterFailure && .now - time < ProvenURLs.pause: return false
        case .leads, .failed, nil: break
        }
        let outcome = await prove(member, claiming: url, at: url).outcome
        guard outcome != .untried else { return false }
        proven.outcomes.withLock {
            if $0[member] == nil, $0.count >= ProvenURLs.limit { $0 = [:] }
            $0[member] = outcome == .answered ? .leads(url: url) : .failed(at: .now)
        }
        return outcome == .answered
    }

    func maySend(_ kind: PeerRequestKind, to member: NodeID?, at url: String) async -> Bool {
        let proof = kind.rules.proof
        guard proof == .first || proof == .firstWithPause else { return true }
        guard let member else { return false }
        return await isProven(member, at: url, pausesAfterFailure: proof == .firstWithPause)
    }
}
