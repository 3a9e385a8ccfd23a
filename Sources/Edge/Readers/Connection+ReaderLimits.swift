import Allowance
import Primitives
import Routing

// Applies `ReaderLimits` to the current request.
extension Connection {
    var currentReader: Reader {
        if let known = current.reader { return known }
        let found = services.readers.reader(of: head, client, from: peer, shared.settings.trustedProxies)
        current.reader = found
        return found
    }

    func count(_ event: HeavyReaders.Event, length: ByteCount) {
        services.readers.count(event, for: currentReader, head, length: length, at: services.wallTime())
    }

    func count(sent: Int64, of file: RoutingFile) {
        count(file.publisher == services.own ? .sent(ByteCount(sent)) : .lent(ByteCount(sent)), length: file.length)
    }

    /// Answers a reader whom the publisher has shut out. Returns false for all others.
    func refuseIfBlocked(by publisher: NodeID, isForFile: Bool = true) -> Bool {
        let limits = services.readers
        guard
            limits.blocks(client, head, by: publisher, isForFile: isForFile, at: services.wallTime)
                || isForFile && currentReader.isCrawler && publisher == services.own && limits.crawlers == .refuse
        else { return false }
        noteRefusal(.blocked)
        // An existing site sends the file itself after a 403.
        respond(
            head.has("potluck-site") ? .notAcceptable : .forbidden,
            text: "The publisher has blocked requests like this one."
        ) {
            $0.write(field: "Cache-Control: ", "no-store")
        }
        return true
    }

    func noteRefusal(_ reason: EdgeCounts.Reason) {
        shared.count(reason)
        guard reason != .requestsOfPrefix else { return }
        current.isUnwanted = true
        count(.refused, length: .zero)
    }

    func ticket(for file: borrowing RoutingFile) -> ReaderQuotas.Ticket {
        let needsSureHolder = shared.knownReaders.needsSureHolder(.init(hash: currentReader.identity), at: services.now)
        return services.readers.ticket(
            for: currentReader, needsSureHolder: needsSureHolder, file, isOwn: file.publisher == services.own)
    }

    /// Reserves bytes for the reader's groups.
    func reserve(_ size: Int64, of file: RoutingFile) throws(SendFailure) -> ReaderQuotas.Ticket {
        var ticket = ticket(for: file)
        let allowance = shared.allowance(forReadersOf: file)
        let isLimited = isLimited
        let refusal = services.readers.withQuotas { quotas in
            let refusal = quotas.refusal(of: size, to: ticket, allowance)
            if refusal == nil || !isLimited { quotas.reserve(size, for: &ticket) }
            return refusal
        }
        if let refusal, isLimited { throw failure(refusal) }
        if refusal?.group.isCrowd == false, currentReader.prefix == nil { noteUnnamedClient() }
        return ticket
    }

    /// What `reserve` would probably throw.
    func limit(on request: borrowing FileRequest) -> SendFailure? {
        let ticket = ticket(for: request.file)
        guard head.method == .get, isLimited, services.readers.withQuotas({ $0.isNearLimit(ticket.groups) }) else {
            return nil
        }
        let (size, allowance) = (request.bytesToReserve, shared.allowance(forReadersOf: request.file))
        return services.readers.withQuotas { $0.refusal(of: size, to: ticket, allowance) }.map(failure)
    }

    /// Counts a page or a feed, or answers a reader who has had its part of these. Returns false in the second case.
    func admit(page response: WebResponse) -> Bool {
        guard head.method == .get, response.recipient == .anyone, head.pathText != "/robots.txt" else { return true }
        let length = ByteCount(response.body.count)
        let (size, allowance) = (opening + cost.of(length.bytes + Self.pageHead), shared.allowance(forReadersOf: nil))
        let (ticket, isLimited) = (services.readers.ticket(forPagesOf: currentReader, length: length), isLimited)
        let refusal = services.readers.withQuotas { quotas -> ReaderQuotas.Refusal? in
            if let refusal = quotas.refusal(of: size, to: ticket, allowance), isLimited { return refusal }
            quotas.settle(ticket, sent: size)
            return nil
        }
        guard case .overQuota(let reason, let pause, let sentence)? = refusal.map(failure) else {
            count(.sent(length), length: length)
            return true
        }
        noteRefusal(reason)
        askToRetry(.tooManyRequests, after: pause, sentence)
        return false
    }

    /// About the bytes in the head of a page.
    private static let pageHead: Int64 = 600

    var isLimited: Bool { settings.limitsClients && (currentReader.prefix != nil || currentReader.isCrawler) }

    private func failure(_ refusal: ReaderQuotas.Refusal) -> SendFailure {
        guard !refusal.group.isCrowd else { return .unaffordable }
        guard let pause = refusal.until.map({ Duration.seconds(($0 - services.wallTime()).secondsRoundedUp) }) else {
            return .overQuota(
                .reservation, pause: .busyPause,
                sentence: "Your downloads have reached this node's limit for one reader; try again when one ends.")
        }
        let who =
            refusal.group == .crawlers
            ? "Crawlers have reached their limit at this node"
            : refusal.group == .block
                ? "Your network has reached its limit at this node"
                : "You have reached this node's limit for one reader"
        return .overQuota(
            refusal.group == .crawlers ? .crawler : .reservation, pause: pause, sentence: "\(who); try again later.")
    }
}

extension Duration {
    /// Rounded up, so that a client that waits this long does not come back too early.
    var secondsRoundedUp: Int64 { max(1, (wholeMilliseconds + 999) / 1000) }
}
