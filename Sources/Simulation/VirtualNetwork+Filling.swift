internal import Catalogue
internal import Overlay
internal import Primitives
internal import Routing
internal import Serving

extension VirtualTransfer {
    /// The state of a reader whose pieces may still be on their way to the holder.
    struct Filling {
        /// When it last got a slice, or arrived.
        let sentAt: Instant
        var hasBegun = false
        var hasAsked = false
    }
}

/// Readers of a copy that is still filling.
extension VirtualNetwork {
    private static let lookInterval = Duration.milliseconds(200)

    /// How many of its next pieces a transfer can send now. If none, it looks again later, or has ended.
    mutating func piecesAtHand(for id: TransferID, atMost count: Int) -> Int {
        guard let transfer = transfers[id], let filling = transfer.filling, case .client(let client) = transfer.sink
        else { return 0 }
        let copy = nodes[transfer.source.node].process?.publicServer.router[transfer.file]?.own
        let here = transfer.pieces.prefix(count).prefix { copy?.covers(transfer.geometry.bytes(of: $0)) == true }
        guard here.isEmpty else {
            checkBytes(of: transfer.file, here, at: transfer.source)
            return here.count
        }
        let patience = filling.hasBegun ? ReaderRequest.patienceForPieces.later : ReaderRequest.patienceForPieces.first
        if copy?.isGrowing == true, now - filling.sentAt < patience {
            transfers[id]?.filling?.hasAsked = true
            schedule(.piecesDue(id), after: Self.lookInterval)
            let offset = transfer.geometry.bytes(of: transfer.pieces).lowerBound
            guard !filling.hasAsked else { return 0 }
            if nodes[transfer.source.node].isMember {
                schedule(.event(.file(.awaited(transfer.file, offset: offset)), transfer.source))
            } else {
                readerWaits(at: offset, of: transfer.file, atSupporter: transfer.source.node)
            }
        } else if filling.hasBegun {
            breakOff(id)
        } else {
            settle(id)
            clients[client]?.transfer = nil
            decide(client, at: transfer.source, after: .unreadable)
        }
        return 0
    }
}
