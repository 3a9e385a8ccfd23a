internal import Allowance
internal import Primitives

/// Calculates, for comparison, how many bytes the nodes would have served under the simplest routing rule: the nearest
/// holder with enough allowance serves each request. The files have the same copies as in the simulation.
///
/// This type counts only the bytes that each node would have sent to clients. To calculate how much allowance a node
/// would have left, the caller adds all other traffic that the node really sent.
struct NearestHolderBaseline: Sendable {
    /// The node that would have served a client, and the allowance period that would have paid for the bytes.
    struct Payment: Sendable {
        let node: Int
        let period: Period
        let size: ByteCount
    }

    private struct Tally {
        var period: Period
        var served = ByteCount.zero
    }

    private var tallies: [Int: Tally] = [:]

    /// The bytes that a node would have sent to clients in this allowance period.
    func served(by node: Int, in period: Period) -> ByteCount {
        guard let tally = tallies[node], tally.period == period else { return .zero }
        return tally.served
    }

    mutating func pay(_ payment: Payment) {
        let served = served(by: payment.node, in: payment.period)
        tallies[payment.node] = Tally(period: payment.period, served: served + payment.size)
    }

    /// Undoes the payment for a request that failed because the file is not offered.
    mutating func refund(_ payment: Payment) {
        guard tallies[payment.node]?.period == payment.period else { return }
        tallies[payment.node]?.served -= payment.size
    }
}
