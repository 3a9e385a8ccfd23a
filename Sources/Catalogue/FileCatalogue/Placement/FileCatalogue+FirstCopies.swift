internal import Primitives

/// A publisher's last attempt to place a file that only it can serve.
struct FirstCopyAttempt: Sendable {
    let at: Instant
    let reads: Double
    /// The members to ask next if the last one declines.
    var untried: [NodeID]
}

/// Trackers offer files in the order in which they were posted. If not all fit, only the publisher knows which of the
/// rest are read. So it offers those itself, and members replace other copies by them.
extension FileCatalogue {
    /// The time that trackers get to place a new file, and that a member gets to announce its copy.
    private static let firstCopyPatience = Duration.seconds(60)
    private static let membersPerAttempt = 4
    private static let filesPerRescue = 16
    private static let rescuePause = Duration.seconds(86_400)

    /// Called when readers have asked for a file. It is offered again whenever their number has grown by a quarter.
    mutating func offerIfOnlyHere(_ file: FileID) {
        guard let entry = files[file], entry.holding?.isOwn == true, let reads = entry.readership?.reads.count(at: now),
            reads >= 0.5, let posting = postingIfOnlyHere(entry)
        else { return }
        if let last = entry.firstCopy, now - last.at < Self.rescuePause {
            guard now - last.at >= Self.firstCopyPatience, reads >= last.reads + max(0.9, last.reads / 4) else {
                return
            }
        }
        offerFirstCopy(of: posting, reads: reads)
    }

    /// Called regularly while this node's readers will take more than it has left. Copies the files that are only here
    /// before it can no longer pay for that. If they cannot all fit, readers decide which get copies.
    mutating func rescueFiles(remaining: ByteCount) {
        let room = members.reduce(0.0) { $1.id != own && $1.isAlive ? $0 + Double($1.freeDisk.bytes) : $0 }
        let sample = files.sample(.postedHere, at: now)
        let alone = sample.compactMap { files[$0].flatMap(postingIfOnlyHere) }
        let size =
            alone.reduce(0.0) { $0 + Double($1.length.bytes) } * (Double(files.ownCount) / Double(max(1, sample.count)))
        guard Double(remaining.bytes) < 2 * size, size <= room else { return }
        let due = alone.filter { files[$0.file]?.firstCopy.map { now - $0.at >= Self.rescuePause } ?? true }
        for posting in due.prefix(Self.filesPerRescue) {
            offerFirstCopy(of: posting, reads: files[posting.file]?.readership?.reads.count(at: now) ?? 0)
        }
    }

    /// Asks the next member of the current attempt.
    mutating func continueFirstCopy(of file: FileID) {
        guard let entry = files[file], let posting = postingIfOnlyHere(entry), let reads = entry.firstCopy?.reads,
            let member = files[file]?.firstCopy?.untried.popLast()
        else { return }
        let holders = entry.holders.filter { $0.isWhole && $0.holder != own && members.isAlive($0.holder) }.map(
            \.holder)
        let offer = FileOffer(posting: posting, holders: [own] + holders, group: [member])
        call(.firstCopy(offer, reads: UInt32(min(reads.rounded(), 1e9))), .firstCopy(file), to: member)
    }

    private mutating func offerFirstCopy(of posting: Posting, reads: Double) {
        // A member must not give up another copy for one that this node cannot send completely.
        guard capacity.forCopies >= posting.length * 2 else { return }
        capacity.forCopies -= posting.length
        let holders = files[posting.file]?.holders.map(\.holder) ?? []
        // A copy has to serve more than it costs.
        let able = members.filter { isAble($0, toHold: posting) && $0.remaining / 4 >= posting.length }.map(\.id)
        let chosen = able.filter { !holders.contains($0) }.shuffled(using: &generator).prefix(Self.membersPerAttempt)
        files[posting.file]?.firstCopy = FirstCopyAttempt(at: now, reads: reads, untried: Array(chosen))
        continueFirstCopy(of: posting.file)
    }

    /// This node's posting of the file, if it wants copies and no other holder can serve the file.
    private func postingIfOnlyHere(_ entry: FileEntry) -> Posting? {
        guard let holding = entry.holding, holding.isOwn, holding.isComplete else { return nil }
        let length = holding.posting.value.length
        let isElsewhere = entry.heard.contains { heard in
            heard.holder != own && heard.state != .gone && (members[heard.holder]?.remaining ?? .zero) >= length
                && (members.isAlive(heard.holder) || isExpected(heard, at: now)) && isUsable(heard.holder, of: entry)
        }
        // Copies beyond the wanted number are for the trackers to decide.
        let isPlaced = entry.holders.count > Int(holding.posting.value.replicas)
        guard !isElsewhere, !isPlaced, !isUnsaved(entry.file), leaving == nil, let posting = posting(here: entry.file),
            posting.replicas > 0, let wall, wall - max(posting.postedAt, clock.began) >= Self.firstCopyPatience
        else { return nil }
        return posting
    }
}
