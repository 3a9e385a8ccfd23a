public import Primitives

/// A publisher's last attempt to place a file that only it can serve.
struct FirstCopyAttempt: Sendable {
    let at: Instant
    let reads: Double
    /// The members to ask next if the last one declines.
    var untried: [NodeID]
}

/// What a publisher knows of the files that only it can send.
struct FirstCopies: Sendable {
    var budget = CopyBudget()
    /// The files whose owner has asked for copies now.
    var urgent: Set<FileID> = []
    /// The members that need only the manifest of a file, so that their copies cost nothing.
    var prepaid: [FileID: NodeID] = [:]
    /// Since this time, members may be declining the trackers' offers.
    var declinedAt: Instant?
    /// The latest refusals within a minute.
    var refusals: [(file: FileID, member: NodeID, at: Instant)] = []
    /// Files that nobody reads wait if they were posted before this.
    var cutoff: (postedAt: WallTime?, at: Instant)?
}

/// The publisher pays for a file's first copy, so it decides on it. Trackers offer every file, but a member cannot begin
/// without the manifest, which the publisher gives out only within its `CopyBudget`. After a refusal, that member declines such
/// offers, and the publisher offers the files itself when it can pay. It also offers those that are read and have found no
/// room, and members replace other copies by them.
extension FileCatalogue {
    /// The time that trackers get to place a new file, and that a member gets to announce its copy.
    private static let firstCopyPatience = Duration.seconds(60)
    private static let membersPerAttempt = 4
    private static let refusalLimit = 1024
    /// Trackers offer a new file within this time, unless they have been told not to.
    private static let trackersTurn = Duration.seconds(10)
    private static let filesPerReview = 16
    private static let attemptPause = Duration.seconds(86_400)
    /// For so long, a refusal can keep members and trackers from asking again.
    private static let refusalMemory = Constants.unpaidRest + Constants.shareDeclineRest
    private static let cutoffLifetime = Duration.seconds(10)

    // MARK: Deciding

    /// What the copies that have begun will still cost this node.
    public var owedForCopies: ByteCount { firstCopies.budget.owed }

    /// Nil unless the file was posted here, and gets no copy because this node would not pay for it.
    public func delay(ofCopying file: FileID) -> CopyDelay? {
        guard let entry = files[file], let posting = postingIfOnlyHere(entry), firstCopies.budget.promises[file] == nil
        else { return nil }
        guard firstCopies.budget.canPay(for: posting.length) else { return .unpayable }
        guard !isInDemand(entry, posting) else { return nil }
        let isNew = firstCopies.cutoff?.postedAt.map { posting.postedAt >= $0 } ?? true
        return isNew && firstCopies.budget.hasSpare(for: posting.length, lent: lentByMembers) ? nil : .unread
    }

    /// The files that wait for readers; a sample if this node has many.
    public var unreadFiles: [FileID] { filesOnlyHere().postings.map(\.file).filter { delay(ofCopying: $0) == .unread } }

    /// Whether new files with this length together would all be copied now, although nobody reads them.
    public func copiesUnread(_ length: ByteCount, inFiles count: Int) -> Bool {
        let last = length / Int64(max(1, count))
        return firstCopies.budget.hasSpare(for: last, after: (length - last).withPackets, lent: lentByMembers)
    }

    /// Whether a member may have the manifest with which it begins a copy.
    mutating func admitCopy(of file: FileID, by member: NodeID) -> Bool {
        guard firstCopies.prepaid[file] != member, firstCopies.budget.promises[file] == nil,
            let posting = files[file].flatMap(postingIfOnlyHere)
        else {
            return true
        }
        findCutoff()
        firstCopies.refusals.removeAll { [now] in now - $0.at >= Constants.manifestPatience }
        // Version 0.5.0 asks on and on, which costs more than the copy. It limits unread copies itself.
        let isDeaf = firstCopies.refusals.count { $0.file == file && $0.member == member } > limits.manifestQuestions
        if let delay = delay(ofCopying: file), delay == .unpayable || !isDeaf {
            firstCopies.declinedAt = now
            firstCopies.refusals = firstCopies.refusals.suffix(Self.refusalLimit - 1) + [(file, member, now)]
            return false
        }
        firstCopies.budget.promise(posting, to: member, until: now + Self.timeToFill(posting.length))
        return true
    }

    mutating func measured(forCopies means: CopyMeans) {
        firstCopies.budget.update(means)
        let ended = firstCopies.budget.promises.filter { file, promise in
            guard now < promise.until, members.isAlive(promise.member), let entry = files[file], entry.holding != nil
            else { return true }
            return entry.heard(from: promise.member)?.isWhole == true
        }
        guard !ended.isEmpty else { return }
        firstCopies.budget.endPromises(Array(ended.keys))
        firstCopies.urgent.subtract(ended.keys.filter { files[$0].flatMap(postingIfOnlyHere) == nil })
    }

    private func isInDemand(_ entry: FileEntry, _ posting: Posting) -> Bool {
        firstCopies.urgent.contains(entry.file)
            || firstCopies.budget.isEarned(by: reads(entry), of: posting.length, lent: lentByMembers)
    }

    private func reads(_ entry: FileEntry) -> Double { entry.readership?.reads.count(at: now) ?? 0 }

    private func lentByMembers() -> ByteCount {
        members.reduce(.zero) { $1.id != own && $1.isAlive ? min($0 + min($1.remaining, .max / 4), .max / 4) : $0 }
    }

    /// Those that only this node can send, the newest first. Of many, it is a sample, in which each stands for `weight`.
    private func filesOnlyHere() -> (postings: [Posting], weight: Int64) {
        let sample = files.sample(.postedHere, at: now)
        let postings = sample.compactMap { files[$0].flatMap(postingIfOnlyHere) }
        return (
            postings.filter { firstCopies.budget.promises[$0.file] == nil }.sorted { $0.postedAt > $1.postedAt },
            Int64(max(1, files.ownCount / max(1, sample.count)))
        )
    }

    /// Trackers offer files in any order, but the newest come first.
    private mutating func findCutoff() {
        guard firstCopies.cutoff.map({ now - $0.at >= Self.cutoffLifetime }) ?? true else { return }
        let ((postings, weight), budget, lent) = (filesOnlyHere(), firstCopies.budget, lentByMembers())
        var (earlier, last) = (ByteCount.zero, WallTime?.none)
        firstCopies.cutoff = (nil, now)
        // What waits after a start has probably been refused before.
        if !hasDeclinedCopies, mayHaveDeclined,
            postings.contains(where: { $0.postedAt < clock.began && delay(ofCopying: $0.file) != nil })
        {
            firstCopies.declinedAt = now
        }
        for posting in postings where budget.hasSpare(for: posting.length, lent: { lent }) {
            guard budget.hasSpare(for: posting.length, after: earlier, lent: { lent }) else {
                return firstCopies.cutoff = (last, now)
            }
            (earlier, last) = (earlier + posting.length.withPackets * weight, posting.postedAt)
        }
    }

    // MARK: Offering

    /// Whether trackers cannot be relied on, because this node has refused a copy lately.
    private var hasDeclinedCopies: Bool { firstCopies.declinedAt.map { now - $0 < Self.refusalMemory } ?? false }

    /// Whether this node is about to offer the file itself, or has done so a moment ago.
    public func offersFirstCopy(of file: FileID) -> Bool {
        guard hasDeclinedCopies, let entry = files[file], postingIfOnlyHere(entry) != nil else { return false }
        return entry.firstCopy.map { now - $0.at < Self.trackersTurn } ?? true
    }

    /// Like `hasDeclinedCopies`, or this node may have refused one before its start.
    private var mayHaveDeclined: Bool {
        hasDeclinedCopies || wall.map { $0 - clock.began < Self.refusalMemory } == true
    }

    /// Repeated while the owner waits.
    mutating func hastenCopies(of wanted: [FileID]) {
        if mayHaveDeclined { findCutoff() }
        for file in wanted {
            guard let entry = files[file], let posting = postingIfOnlyHere(entry), let wall else { continue }
            firstCopies.urgent.insert(file)
            guard hasDeclinedCopies || mayHaveDeclined && wall - posting.postedAt >= Self.trackersTurn,
                entry.firstCopy.map({ now - $0.at >= Self.trackersTurn }) ?? true
            else { continue }
            offerFirstCopy(of: posting)
        }
    }

    mutating func noteBytes(of brought: [FileID], at member: NodeID) {
        let postings = brought.compactMap { files[$0].flatMap(postingIfOnlyHere) }
        for posting in postings { firstCopies.prepaid[posting.file] = member }
        for posting in postings.prefix(Self.filesPerReview) where hasDeclinedCopies { offerFirstCopy(of: posting) }
    }

    /// Called when a file has been posted.
    mutating func offerIfDeclined(_ file: FileID) {
        guard hasDeclinedCopies, let posting = files[file].flatMap(postingIfOnlyHere) else { return }
        offerFirstCopy(of: posting)
    }

    /// Called when readers have asked for a file. It is offered again whenever their number has grown by a quarter.
    mutating func offerIfOnlyHere(_ file: FileID) {
        guard let entry = files[file], entry.holding?.isOwn == true, case let reads = reads(entry),
            reads >= (hasDeclinedCopies ? CopyBudget.beginning : 0.5),
            let posting = postingIfOnlyHere(entry), let wall,
            hasDeclinedCopies || wall - max(posting.postedAt, clock.began) >= Self.firstCopyPatience
        else { return }
        if let last = entry.firstCopy, now - last.at < Self.attemptPause {
            guard now - last.at >= Self.firstCopyPatience, reads >= last.reads + max(0.9, last.reads / 4) else {
                return
            }
        }
        offerFirstCopy(of: posting)
    }

    /// Offers the files that have waited, as far as this node can pay for them now.
    mutating func reviewFirstCopies() {
        firstCopies.urgent = firstCopies.urgent.filter { files[$0].flatMap(postingIfOnlyHere) != nil }
        firstCopies.prepaid = firstCopies.prepaid.filter {
            members.isAlive($1) && files[$0].flatMap(postingIfOnlyHere) != nil
        }
        guard let wall, mayHaveDeclined else { return }
        findCutoff()
        let due = filesOnlyHere().postings.filter { posting in
            // The members may just have been away, so an urgent file is offered whenever its age has doubled.
            let pause = firstCopies.urgent.contains(posting.file) ? (wall - posting.postedAt) / 2 : Self.attemptPause
            return files[posting.file]?.firstCopy.map { now - $0.at >= min(pause, Self.attemptPause) } ?? true
                && wall - posting.postedAt >= Self.firstCopyPatience && mayCopy(posting.file)
        }
        let ranked = due.map { (posting: $0, reads: files[$0.file].map(reads) ?? 0) }.sorted { $0.reads > $1.reads }
        for file in ranked.prefix(Self.filesPerReview) { offerFirstCopy(of: file.posting) }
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

    private func mayCopy(_ file: FileID) -> Bool { firstCopies.prepaid[file] != nil || delay(ofCopying: file) == nil }

    private mutating func offerFirstCopy(of posting: Posting) {
        // A member must not give up another copy for one that this node will not send.
        guard let entry = files[posting.file], !isUnsaved(entry.file), firstCopies.budget.promises[entry.file] == nil,
            mayCopy(posting.file)
        else { return }
        let holders = entry.holders.map(\.holder)
        let able = members.filter { isAble($0, toHold: posting) && !holders.contains($0.id) }
        // A copy has to serve more than it costs. Near the end of the share, it is the only one that the file will get.
        let most = able.map(\.remaining).max() ?? .zero
        let least = firstCopies.urgent.contains(posting.file) ? most / 2 : max(most / 2, posting.length * 2)
        var chosen = able.filter { $0.remaining >= least }.map(\.id).shuffled(using: &generator)
        if let member = firstCopies.prepaid[posting.file] { chosen = [member] }
        guard !chosen.isEmpty else { return }
        let attempt = FirstCopyAttempt(
            at: now, reads: reads(entry), untried: Array(chosen.prefix(Self.membersPerAttempt)))
        files[posting.file]?.firstCopy = attempt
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
        guard !isElsewhere, !isPlaced, leaving == nil, let posting = posting(here: entry.file), posting.replicas > 0
        else { return nil }
        return posting
    }
}

extension FileOffer {
    /// Whether only the publisher can send the file.
    var isFirstCopy: Bool { holders.allSatisfy { $0 == posting.publisher } }
}
