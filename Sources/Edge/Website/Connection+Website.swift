import Allowance
import NIOCore
import Primitives
import Routing
import Serving
import Transport

// Passes requests to the website, and sends its responses.
extension Connection {
    /// The website and the path's segments, if the website answers this path.
    var websiteTarget: (website: any WebsiteBackend, segments: [String])? {
        guard let website = services.website, let segments = try? head.segments(), let first = segments.first,
            website.answers(below: first) || isOfMember(first)
        else { return nil }
        return (website, segments)
    }

    /// Whether a person with a browser asks for a page, and there is allowance for one.
    var wantsPage: Bool { head.acceptsHTML && mayGetPage }

    /// The last half of the allowance for answers is kept for redirects and short texts.
    var mayGetPage: Bool {
        guard services.website != nil, !head.isSignedByNode else { return false }
        let usage = services.allowance.usage
        return !usage.cannotLease
            && (usage.spareForAnswers > .zero || usage.promise > usage.limits.guaranteed(.answers))
    }

    /// Lets the website answer the current request.
    /// - Parameter file: the file whose page is requested.
    func pass(
        to website: any WebsiteBackend, segments: [String], file: RoutingFile? = nil, holders: [WebRequest.Holder] = []
    ) {
        noteProxy()
        let exchange = WebExchange(on: self)
        let request = WebRequest(
            head: head, segments: segments, file: file, protection: protection, household: client.household,
            prefix: client.sitePrefix, body: exchange.body, announceUpload: exchange.announcer, holders: holders)
        let isInDoubt =
            request.protection == .loopback
            && (segments.first ?? "-" == "-" || head.has("cookie") || head.has("authorization"))
        let ends = (isInDoubt ? [channel.remoteAddress, channel.localAddress] : []).compactMap { end in
            end?.ipAddress.flatMap { IPAddress($0) }.map {
                Endpoint(address: $0, port: UInt16(clamping: end?.port ?? 0))
            }
        }
        let (isWebServer, isSecure) = (services.isWebServer, isSecure)
        phase = .handling(exchange)
        expect(within: exchange.isReading ? settings.answerLimit : settings.changeTimeLimit)
        flush()
        let (loop, bound) = (loop, NIOLoopBound(exchange, eventLoop: loop))
        exchange.task = Task {
            var request = request
            if ends.count == 2, isWebServer(ends[0], ends[1]) { request.protection = isSecure ? .encrypted : .none }
            let result: Result<WebResponse, HTTPError>
            do throws(HTTPError) {
                result = .success(try await website.respond(to: request))
            } catch {
                result = .failure(error)
            }
            let isLocal = ends.count == 2 && request.protection == .loopback
            loop.execute { bound.value.connection.finish(bound.value, with: result, isLocal: isLocal) }
        }
    }

    /// A proxy on this machine also connects from a loopback address. Most are recognised by their request;
    /// `pass` also asks the system who has connected.
    private var protection: WebRequest.Protection {
        if isEncrypted { return .encrypted }
        if peer.isLoopback, head.isMeantForLoopback, !head.showsProxy { return .loopback }
        return isSecure ? .encrypted : .none
    }

    /// - Parameter isLocal: whether the system has confirmed that the browser is on this machine.
    private func finish(_ exchange: WebExchange, with result: Result<WebResponse, HTTPError>, isLocal: Bool) {
        guard exchange.isCurrent else { return }
        exchange.end()
        phase = .idle
        // An unread body must not be taken for the next request.
        if exchange.unread > 0 { head.keepsAlive = false }
        if head.contentLength > 0 { _ = settleUsage() }
        let response = try? result.get()
        if !isLocal, response?.recipient == .owner { gate.noteOwner() }
        if isLocal, cannotPay(forPage: response?.body.count ?? 0) || response.map({ traffic(for: $0) == nil }) == true {
            waivePageCost()
        }
        switch result {
        case .success(let response): send(response)
        case .failure(let error): refuse(error)
        }
        advance()
    }

    private func send(_ response: WebResponse) {
        if [.movedPermanently, .found, .seeOther].contains(response.status), head.mayLoseRange {
            return redirect(to: .trial, home: nil)
        }
        guard let traffic = traffic(for: response) else {
            let pause = max(.seconds(1), services.untilAffordable(ByteCount(response.body.count)))
            return askToRetry(after: pause, "This node has spent its allowance.")
        }
        if traffic == .serving, head.method == .get, response.recipient == .anyone, head.pathText != "/robots.txt" {
            let length = ByteCount(response.body.count)
            let size = opening + cost.of(length.bytes + ReaderGate.pageHead)
            if let obstacle = gate.charge(page: length, costing: size) { return refuse(Refusal(obstacle)) }
            count(.sent(length), length: length)
        }
        respond(response, traffic: traffic)
    }

    /// Pages are paid for like files. When that allowance is used up, they may take a part of the allowance for
    /// redirects. Nil if the response cannot be paid for.
    private func traffic(for response: WebResponse) -> TrafficClass? {
        guard response.contentType != nil, !current.isUnpaid else { return .answers }
        let usage = services.allowance.usage
        // The head takes less than 2048 bytes.
        let size = ByteCount(opening + cost.ahead(Int64(response.body.count) + 2048))
        if usage.promise >= size { return .serving }
        let room =
            switch response.recipient {
            case .anyone: usage.spareForAnswers
            case .account: roomForEssentials
            case .signingIn, .owner: usage.remaining(for: .answers)
            }
        return size <= room ? .answers : nil
    }

    /// What is left for answers, without the last part, which is only for redirects and short texts.
    var roomForEssentials: ByteCount {
        let usage = services.allowance.usage
        return usage.remaining(for: .answers) - usage.limits.guaranteed(.answers) / 4
    }

    func respond(_ response: WebResponse, traffic: TrafficClass = .answers, more: (inout ByteBuffer) -> Void = { _ in })
    {
        func writeFields(_ buffer: inout ByteBuffer) {
            for field in response.fields { buffer.write(field: field) }
            more(&buffer)
        }
        guard let contentType = response.contentType else {
            let hasLength = response.status != .noContent && response.status != .notModified
            return respond(bare: response.status, contentLength: hasLength ? 0 : nil, fields: writeFields)
        }
        respond(response.status, traffic: traffic, contentType: contentType, body: response.body, fields: writeFields)
    }
}
