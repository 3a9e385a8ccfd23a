import Allowance
import NIOCore
import Overlay
import Primitives
import Routing
import Serving
import Transport

// Begins and ends responses whose body comes from a file.
extension Connection {
    /// Sends a file, or else chooses another holder. A source's web pages are compressed, as its site would do.
    func sendToReader(_ request: FileRequest) {
        guard let paths = services.paths, head.wantsCompressed(request.resource),
            // Nothing is fetched for a reader who will be refused.
            gate.limit(on: request.bytesToReserve, of: request.file) == nil
        else { return send(request, as: nil) }
        ask {
            await paths.compressed(request.file, at: request.resource.path)
        } then: {
            $0.send(request, as: $1)
        }
    }

    /// A mirror's first download of a file is a copy, since the mirror may carry all later readers. Returns false for others.
    func sendToMirror(_ request: FileRequest, insteadOf verdict: Verdict) -> Bool {
        switch verdict {
        case .serve, .refuse(.firstCopy), .refuse(.holders), .refuse(.share), .refuse(.part): break
        default: return false
        }
        guard request.ranges == nil, request.file.own == .complete, mayHaveMirrors(request.resource) else {
            return false
        }
        var wish = MirrorWish(for: request.file)
        wish.path = request.resource.path.map { (String(decoding: decodedPath, as: UTF8.self), $0.modified) }
        (wish.client, wish.key) = (request.client, head.value(of: "potluck-mirror"))
        wish.size = head.method == .get ? ByteCount(request.bytes.count) : .zero
        guard let end = services.mirrors?.beginCopy(for: wish) else { return false }
        var copy = request
        copy.endCopy = end
        guard (try? send(copy)) == nil else { return true }
        end(0)
        return false
    }

    /// What is kept for a release's checksums must not keep the release itself from a mirror.
    private func isOwedToMirror(_ request: FileRequest) -> Bool {
        guard request.endCopy != nil, case let usage = services.allowance.usage else { return false }
        return usage.spent[.replication] + ByteCount(request.bytes.count) <= usage.limits.guaranteed(.replication)
    }

    private func send(_ request: FileRequest, as compressed: CompressedFile?) {
        var coded = request
        coded.compressed = compressed
        do throws(Obstacle) { try send(coded) } catch { serveReader(request, after: error) }
    }

    func send(_ request: FileRequest) throws(Obstacle) {
        let status = request.range == .whole ? HTTPStatus.ok : .partialContent
        let mayHaveLinks =
            request.file.length >= FileDocuments.leastForLinks && request.range == .whole && request.compressed == nil
            && (head.method == .head || head.has("want-digest"))
        let (mirrors, isNamed) = (
            mayHaveLinks ? documents(of: request.resource).linkFields : [], !head.isSyncing(request.link)
        )
        guard head.method != .head else {
            return respond(bare: status, contentLength: Int64(request.bytes.count)) {
                $0.writeFields(of: request, isNamed: isNamed)
                $0.writeBytes(mirrors)
            }
        }
        var bytes = channel.allocator.buffer(capacity: 1024)
        bytes.beginHead(status, date: date.text(at: services.wallTime()))
        var parts = request.ranges.map {
            RangeParts($0, of: request, type: ContentHeaders(of: request.resource).mediaType)
        }
        bytes.writeFields(of: request, isNamed: isNamed, parts: parts)
        bytes.writeBytes(mirrors)
        bytes.endHead(contentLength: parts?.length ?? Int64(request.bytes.count), keepsAlive: !isLast)
        let first = parts?.next(after: &bytes)
        current.ranges = parts
        try send(first ?? request, status, after: bytes)
    }

    private func send(_ request: FileRequest, _ status: HTTPStatus, after bytes: ByteBuffer) throws(Obstacle) {
        let remote = body(for: request)
        guard remote?.isAvailable(request.bytes) != false else { throw .unreadable }
        let reservation = try reserve(for: request)
        let fetched = request.signer == nil ? remote?.firstFetch(for: request.bytes) ?? 0 : 0
        let firstCopy = FirstCopy(
            request, head, hasMirror: current.mirrors?.links.isEmpty == false, waited: current.waitedForCopy, shared)
        let withheld =
            isOwedToMirror(request) ? .zero : services.routing.withheld(from: request.file, isCopy: request.isCopy)
        let budget = ResponseBudget(
            head: bytes.readableBytes, body: request.bytes, isOpenEnded: request.isOpenEnded, traffic: request.traffic,
            cost: cost, opening: opening,
            withheld: request.isCopy ? withheld : firstCopy?.withheld(beside: withheld) ?? withheld,
            isInPieces: remote?.mayChange == false,
            allowance: services.allowance)
        guard var budget else {
            reservation.giveBack(sent: 0, shared)
            throw services.allowance.shortage
        }
        skipsLingering = false
        let recent = remote == nil ? rounds.bodies[request.file.id] : nil
        var file: OutgoingFile?
        let countSent: (Int64, BitRate?) -> Void
        do {
            if !request.bytes.isEmpty, remote == nil, recent == nil { file = try open(request) }
            countSent = try beginCounting(request)
        } catch {
            budget.settle(services.allowance)
            reservation.giveBack(sent: 0, shared)
            file?.close()
            if let obstacle = error as? Obstacle { throw obstacle }
            // It may have just moved to the bucket.
            if body(for: request) != nil { return try send(request, status, after: bytes) }
            services.unreadable(request.file.id, error)
            throw .unreadable
        }
        flush()
        let response = FileResponseSender(
            to: request, on: self, status, head: bytes, file: file, recent: recent,
            remote: remote.map { RemoteBody($0, for: request, mayRedirect: mayRedirect(request)) }, budget: budget,
            reservation: reservation, timer: downloadTimer(for: request),
            countSent: fetched == 0
                ? countSent
                : { [gate] in
                    countSent($0, $1)
                    gate.charge(unread: fetched - $0, of: request.file)
                })
        phase = .sending(response)
        expect(within: settings.paceCheckInterval)
        guard recent != nil else { return response.pump() }
        rounds.add(response, on: loop)
        // Otherwise the channel would tell the kernel twice whether it wants to read.
        context?.read()
    }

    /// Only requests for whole files are timed. Players, which pause, ask for ranges or for the titles of a stream. Readers
    /// who combine several holders ask for ranges too.
    private func downloadTimer(for request: FileRequest) -> DownloadTimer? {
        guard request.signer == nil, Int64(request.bytes.count) >= DownloadTimer.leastBytes,
            head.value(of: "range") == nil, head.value(of: "icy-metadata") == nil
        else { return nil }
        return DownloadTimer(isBehindProxy: isFromProxy, at: services.now())
    }

    /// Nil if all that the node has of the file is in its own folder.
    func body(for request: FileRequest) -> (any FileBody)? {
        request.compressed ?? request.resource.path?.body ?? services.buckets?.remoteFile(request.file.id)
            ?? (request.signer == nil && request.file.own.isGrowing ? FillingCopy(of: request.resource, shared) : nil)
    }

    private func mayRedirect(_ request: FileRequest) -> Bool {
        guard request.signer == nil, !request.file.holders.isEmpty, !request.resource.isBoundToPath,
            head.queryValue("via") == nil
        else { return false }
        var query = query(for: request)
        query.ownRemaining = .zero
        return services.routing.explain(query, at: services.now()).candidates.contains { $0.node.id != services.own }
    }

    /// See `DownloadObserver.begin`.
    private func beginCounting(_ request: FileRequest) throws(Obstacle) -> (Int64, BitRate?) -> Void {
        guard let downloads = services.downloads, !request.isSample else { return { _, _ in } }
        guard !request.isCopy else {
            let size = ByteCount(request.bytes.count)
            guard let count = downloads.beginCopy(of: request.file.id, size: size) else { throw .account }
            return { [end = request.endCopy] sent, _ in
                count(sent)
                end?(sent)
            }
        }
        if let length = request.compressed?.length.bytes {
            // Statistics and the demand for copies go by the part of the file that a reader has got.
            let count = try beginCounting(request.uncompressed)
            return { count($0 * request.file.length.bytes / length, $1) }
        }
        return try request.resource.beginCounting(
            ReaderDownload(request, head, isLaterPart: current.ranges?.isUnderWay == true), shared)
    }

    private func open(_ request: FileRequest) throws -> OutgoingFile {
        let descriptor: Int32
        do {
            descriptor = try services.files.open(request.file.id)
        } catch {
            if let failure = error as? any FileOpenError, failure.lacksDescriptors { shared.shed() }
            throw error
        }
        // Members verify the bytes themselves.
        let (isWhole, isReader) = (request.file.own == .complete, request.signer == nil)
        return try OutgoingFile(
            request.file.id, descriptor, length: request.bytes.upperBound, isFilling: !isWhole && !isReader,
            isWatched: isWhole && isReader && services.verification != nil, services.verification)
    }

    /// Called when the response has ended. Its last bytes may still be on their way.
    func fileResponseEnded(isComplete: Bool) {
        guard isComplete else {
            phase = .idle
            return close()
        }
        var delimiter = ByteBuffer()
        if let next = current.ranges?.next(after: &delimiter) {
            // Parts that the socket takes at once would otherwise fill the stack.
            phase = .asking
            return loop.assumeIsolated().execute { [self, delimiter] in
                guard case .asking = phase else { return }
                phase = .idle
                if (try? send(next, .partialContent, after: delimiter)) == nil { close() }
            }
        }
        finishResponse()
        advance()
    }

    /// Answers a request whose file cannot be sent after all. No byte of the original response has been sent.
    func answer(_ request: FileRequest, insteadOfFile failure: Obstacle) {
        phase = .idle
        guard current.ranges?.isUnderWay != true else { return close() }
        if request.signer == nil { serveReader(request.uncompressed, after: failure) } else { refuse(Refusal(failure)) }
        advance()
    }

    // MARK: Limits

    /// Reserves what the request needs, within the limits for its client. No single client or prefix may take all
    /// download slots, or the node's whole allowance for a month (Sources/Design/Fairness.md#groups-of-readers).
    private func reserve(for request: FileRequest) throws(Obstacle) -> ClientReservation {
        if let member = request.signer { return try reserve(for: request, by: member) }
        let prefix = currentReader.prefix
        switch shared.takeDownload(for: prefix, hasOtherHolder: mayRedirect(request)) {
        case .taken: break
        // The previous part of this response has just given its slot back.
        case .noMemory where current.ranges?.isUnderWay == true: shared.downloads.takeBeyond(for: prefix)
        case .noMemory:
            // Others are waiting for the connection's slot.
            if !request.isForWebSeed { (head.keepsAlive, skipsLingering) = (false, head.contentLength == 0) }
            throw .memory
        case .prefixFull: throw .requestsOfPrefix
        }
        guard !request.isCopy else { return ClientReservation(prefix: prefix) }
        do {
            let ticket = try gate.reserve(request.bytesToReserve, of: request.file, unlimited: noteUnnamedClient)
            return ClientReservation(prefix: prefix, ticket: ticket)
        } catch {
            shared.downloads.giveBack(for: prefix)
            throw error
        }
    }

    private func reserve(for request: FileRequest, by member: NodeID) throws(Obstacle) -> ClientReservation {
        let size = ByteCount(request.bytes.count)
        if request.isSample {
            // A file in a bucket would show the bucket's speed.
            guard size <= SampleRequest.sizes.upperBound, body(for: request) == nil,
                services.allowance.admits(size, for: .lineSamples, at: services.now())
            else { throw .samples }
            return ClientReservation(prefix: nil, isSample: true)
        }
        guard
            let grant = services.routing.withRouter({
                $0.grantCopy(of: request.file, size: size, to: member, at: services.now())
            })
        else { throw .copies }
        return ClientReservation(prefix: nil, copy: grant)
    }
}
