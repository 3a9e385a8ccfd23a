public import Primitives

/// Repairs damaged pieces on disk by fetching them again from other holders. Only these pieces are fetched, and the old
/// bytes are kept until they are overwritten, so nothing is lost if no other node has the file.
extension FileCatalogue {
    /// Handles the result of a check of pieces on disk. `isSound` says whether they match the manifest.
    mutating func checked(_ file: FileID, _ range: Range<Int>, isSound: Bool) {
        guard var holding = files[file]?.holding else { return }
        let pieces = range.clamped(to: 0..<holding.pieces.count)
        let change = isSound ? holding.pieces.firstMissing(in: pieces) : holding.pieces.firstPresent(in: pieces)
        guard change != nil else { return }
        if !isSound { files[file]?.repairs += 1 }
        let isHopeless = files[file]?.repairs ?? 0 > limits.repairs
        guard !isHopeless || holding.isOwn || !isSafeElsewhere(file) else { return giveUp(file) }
        for piece in pieces { holding.pieces[piece] = isSound }
        // The file's SHA-256 stays valid: it was computed over the intact bytes, and each replacement piece is
        // verified.
        files[file]?.holding = holding
        markRouteChanged(file)
        turn.actions.append(.persist([.pieces(file, holding.pieces)], then: []))
        guard let download = downloads[file] else {
            guard files[file]?.revalidation == nil, !holding.isComplete else { return }
            resume(holding)
            if isHopeless { downloads[file]?.restsUntil = now + Constants.longestSearch }
            return
        }
        downloads[file]?.swarm.correct(pieces, isSound: isSound)
        downloads[file]?.saved = holding.pieces.setCount
        // A check of the whole file may be under way. Its result no longer counts.
        if case .completing = download.stage { downloads[file]?.stage = .fetching }
        continueDownload(file)
    }

    /// One other complete copy is not enough: it may have damage that nobody has found yet, and need the pieces that are here.
    private func isSafeElsewhere(_ file: FileID) -> Bool {
        guard let entry = files[file] else { return false }
        let others = entry.holders.count {
            $0.holder != own && $0.isWhole && members.isAlive($0.holder) && isBelieved($0.holder, of: entry)
        }
        return others >= Constants.safeCopies
    }

    /// The pieces of a file that are on this disk, or `nil` if this node does not hold the file.
    public func pieces(of file: FileID) -> Bitfield? { files[file]?.holding?.pieces }
}
