import Membership
public import Primitives
import Routing

// Holders tell the nodes that send them readers what has become of these.
extension Lines {
    /// How long counts wait for further ones: usually, and when half of the budget for messages is spent.
    private static let reportDelays = (usual: Duration.seconds(1), frugal: Duration.seconds(300))

    mutating func take(_ news: ReaderNews, of member: Member, at now: Instant) {
        guard admit(member.id) else { return }
        members[member.id]?.share = member.sampledShare
        let delay = areMessagesLow(at: now) ? Self.reportDelays.frugal : Self.reportDelays.usual
        changeReaders(of: member.id, at: now) { line in
            line.sent.take(news, at: now)
            guard news.received != ReaderCounts() else { return nil }
            line.received.counts += news.received
            line.received.reportAt = line.received.reportAt ?? now + delay
            return nil
        }
    }

    mutating func reportReaders(to member: NodeID, at now: Instant) {
        members[member]?.received.reportAt = nil
        send(.readers(members[member]?.received.counts ?? ReaderCounts()), to: member, at: now)
    }

    /// Does what is due by `readerDeadlines`.
    mutating func reviewReaders(at now: Instant) {
        for (member, due) in readerDeadlines where due <= now {
            if members[member]?.received.reportAt.map({ $0 <= now }) == true { reportReaders(to: member, at: now) }
            changeReaders(of: member, at: now) { line in
                guard line.sent.reviewAt.map({ $0 <= now }) == true else { return nil }
                return line.sent.review(isSending: line.report?.used ?? .zero > .zero, at: now)
            }
        }
    }

    /// Changes what is known of a member's readers, and acts on the result.
    mutating func changeReaders(of member: NodeID, at now: Instant, _ change: (inout MemberLine) -> SentReaders.Need?) {
        readerDeadlines.removeAll { $0.member == member }
        guard var line = members[member] else { return }
        let (before, need) = (line.sent.standing, change(&line))
        members[member] = line
        if let due = [line.sent.reviewAt, line.received.reportAt].compactMap(\.self).min() {
            readerDeadlines.append((member, due))
        }
        if line.sent.standing != before { actions.append(.changed(member)) }
        let areFailing = line.sent.standing == .failing
        if need == .counts && !areMessagesLow(at: now) || areFailing != (before == .failing) {
            send(.readersWanted(areFailing: areFailing), to: member, at: now)
        }
        guard case .trial(let isFirst) = need, !isQueued(member) else { return }
        if isFirst {
            guard let rate = Self.sampleRate(share: line.share, among: 2),
                members[member]?.trials.spend(rate, at: now) == true
            else { return }
        }
        enqueueSample(of: member, share: line.share, isOnlyIfUnknown: false, at: now)
    }
}

extension Member {
    /// The share from which the size and the number of its samples follow.
    var sampledShare: ByteCount { min(card.value.share, card.value.monthlyShare) }
}

extension OverlayNode {
    /// When a member has last missed readers whom it had sent here.
    public var readersMissedAt: Instant? { lines.readersMissedAt }
}
