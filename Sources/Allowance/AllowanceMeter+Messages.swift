public import Primitives

struct MessageCounts: Sendable {
    /// The bytes of the class `overlay` (traffic between nodes) that were spent on datagrams. Its other bytes were
    /// spent on *questions*: HTTP requests to other nodes, and responses to their requests. All overlay bytes spent
    /// before the node started count as datagrams.
    var datagrams: ByteCount
    /// The overlay bytes spent in this period before the node started.
    var beforeRun: ByteCount
    /// The bytes spent on questions in this period before today.
    var questionsBeforeToday = ByteCount.zero
    /// The bytes of messages that `admitAsReplication` has admitted in this period and this run.
    var asReplication = ByteCount.zero
    /// The bytes of datagrams and messages that `admitAsAnswer` has admitted in this period and this run.
    var asAnswers = ByteCount.zero
    /// The bytes of the questions that `admitLookUp` has admitted in this period and this run.
    var lookUps = ByteCount.zero
}

/// Which messages between nodes are sent while their allowance is scarce, and which class pays for them.
extension AllowanceMeter {
    /// Whether the overlay's class has bytes left for HTTP requests to other nodes. These requests, and the responses
    /// to requests of other nodes, may together use at most half of the bytes that the class had left when the node
    /// started or the period began. The rest is kept for datagrams: a node that sends no datagrams counts as dead, even
    /// if it could still serve files.
    public var canSendRequests: Bool { hasForQuestions(eighths: 4) }

    /// Whether the overlay's class has bytes left for responses to HTTP requests of other nodes. The limit for
    /// responses is lower than the one for the node's own requests. So a publisher that gets many requests can still
    /// announce a withdrawal.
    public var canAnswerRequests: Bool { hasForQuestions(eighths: 3) }

    /// Whether the overlay's class has bytes left for announcements over HTTP. Their limit is higher than those for
    /// requests and responses, so that a node can still say what it holds when it has no bytes left for other requests.
    public var canAnnounce: Bool { hasForQuestions(eighths: 5) }

    /// The class that pays for a withdrawal, or for the proof of a URL, when other requests are no longer sent. Datagrams need the rest
    /// of the overlay's class, so that is the last resort. A withdrawal may take half of what is kept for them, and a proof less.
    public mutating func trafficClass(ofUrgentRequest size: ByteCount, isWithdrawal: Bool) -> TrafficClass? {
        let used = spent + reserved
        if limits.fits(size + Self.connectionCost, for: .answers, beside: used),
            used.answers < limits.guaranteed(.answers) || admitAsAnswer(size, isWithdrawal: isWithdrawal)
        {
            return .answers
        }
        return hasForQuestions(eighths: 6, sparingPulses: isWithdrawal ? 0.5 : 0.75)
            && limits.fits(size, for: .overlay, beside: used) ? .overlay : nil
    }

    /// About what a new connection costs, with its handshake.
    private static let connectionCost = ByteCount.kibibytes(4)

    /// Whether any class would pay for telling a few members of a withdrawal.
    public var canPayForWithdrawal: Bool {
        var meter = self
        return meter.trafficClass(ofUrgentRequest: ClassBudgets.fewestAnswers, isWithdrawal: true) != nil
    }

    /// Whether a question for a file's holders is paid like a redirect. Anybody can cause these, so they must not take what keeps the
    /// node in its network. The catalogue gives readers less than this limit, which leaves some for the node's own questions.
    public mutating func admitLookUp(_ size: ByteCount) -> Bool {
        guard messages.lookUps + size <= limits.guaranteed(.answers),
            limits.fits(size, for: .answers, beside: spent + reserved)
        else { return false }
        messages.lookUps += size
        return true
    }

    /// Whether a message that the overlay's class cannot pay for is paid like a redirect, however many redirects there
    /// were. That is for messages without which the node would count as dead, or could not withdraw a file. They take
    /// at most a third of the guarantee for answers, and withdrawals up to half of it.
    public mutating func admitAsAnswer(_ size: ByteCount, isWithdrawal: Bool = false) -> Bool {
        guard messages.asAnswers + size <= limits.guaranteed(.answers) / (isWithdrawal ? 2 : 3),
            limits.fits(size, for: .answers, beside: spent + reserved)
        else { return false }
        messages.asAnswers += size
        return true
    }

    /// Whether a message about copies is to be paid like the copies themselves. Thousands of files need more messages than
    /// the overlay's class has, so these move once requests have taken an eighth of that class. They take at most half of
    /// the guarantee for replication.
    public mutating func admitAsReplication(_ size: ByteCount) -> Bool {
        guard !hasForQuestions(eighths: 1), messages.asReplication + size <= limits.guaranteed(.replication) / 2,
            limits.fits(size + Self.messageMargin, for: .replication, beside: spent + reserved)
        else { return false }
        messages.asReplication += size
        return true
    }

    /// More than the packets of any message cost beyond its bytes.
    private static let messageMargin = ByteCount.kibibytes(256)

    /// - Parameter spared: the part that has to remain of what pulses need until the period ends.
    private func hasForQuestions(eighths: Int64, sparingPulses spared: Double = 1) -> Bool {
        let used = spent[.overlay] + reserved[.overlay]
        let whole = limits.guaranteed(.overlay)
        let questions = used - messages.datagrams
        // Datagrams may have taken more than their half. The more important a request is, the less it has to leave.
        let forPulses = ByteCount(
            clamping: Double(whole.bytes) * (spared * partOfPeriodLeft / 3 + Double(6 - eighths) / 32))
        // A crash or a lower limit may have taken a part of the guarantee. Withdrawals get the rest of it.
        let lost = spared < 1 ? .zero : max(.zero, whole - used - (limits.share - spent.sum))
        guard used + lost + forPulses < whole, questions < ByteCount((whole - messages.beforeRun).bytes / 8 * eighths)
        else {
            return false
        }
        guard let day = limits.ofDay?.guarantees.overlay else { return true }
        let today = limits.usedToday(of: spent + reserved) ?? spent + reserved
        return today[.overlay] < day && questions - messages.questionsBeforeToday < ByteCount(day.bytes / 8 * eighths)
    }

    /// The same as `spend`, for a datagram of the overlay. Returns the class that has paid, or nil.
    public mutating func spendOnDatagram(_ size: ByteCount) -> TrafficClass? {
        guard limits.fits(size, for: .overlay, beside: spent + reserved) else {
            guard admitAsAnswer(size) else { return nil }
            if spend(size, for: .answers) { return .answers }
            messages.asAnswers -= size
            return nil
        }
        guard spend(size, for: .overlay) else { return nil }
        messages.datagrams += size
        return .overlay
    }

    /// Gives back the bytes spent on a datagram that was never sent.
    public mutating func creditDatagram(_ size: ByteCount, to kind: TrafficClass, debitedIn periodNumber: UInt32) {
        guard periodNumber == self.periodNumber else { return }
        credit(size, to: kind, debitedIn: periodNumber)
        if kind == .overlay { messages.datagrams -= size } else { messages.asAnswers -= size }
    }
}
