import Allowance
import Catalogue
import NIOCore
import Primitives
import Routing
import Transport

// Responses about this node, and about files and their holders.
extension Connection {
    func answerFrontPage() {
        if head.acceptsHTML, let website = services.website { return pass(to: website, segments: []) }
        waiveOwnRequestCost()
        respond(.ok, text: services.frontPage().text(services.operatorDetails())) {
            $0.write(field: "Cache-Control: ", "no-cache")
            $0.write(field: "Vary: ", "Accept")
        }
    }

    /// Answers a request by which this node checks the proxy in front of it.
    func answerProxyCheck() {
        waiveOwnRequestCost()
        if head.pathText.hasSuffix(ProxyEcho.largePath), isOnThisMachine { return testBuffers() }
        respond(.ok, text: ProxyEcho(path: head.pathText, proxy: peer, namesClient: head.namesClient).text) {
            $0.write(field: "Cache-Control: ", "no-store")
        }
    }

    /// Tests whether the proxy in front of this node buffers whole responses. The proxy's client is also this node, and
    /// reads only very slowly. So a proxy that takes the whole response quickly must be buffering it.
    private func testBuffers() {
        head.keepsAlive = false
        outgoing.beginHead(.ok, date: date.text(at: services.wallTime()))
        outgoing.write(field: "X-Accel-Buffering: ", "no")
        outgoing.endHead(contentLength: Int64(ProxyEcho.largeLength), keepsAlive: false)
        outgoing.writeRepeatingByte(0, count: ProxyEcho.largeLength)
        linger()
        // An empty write completes when everything before it is written.
        let written = context?.writeAndFlush(wrapOutboundOut(ByteBuffer()))
        let (report, proxy) = (services.reportProxies, peer)
        let deadline = loop.scheduleTask(in: ProxyEcho.bufferingTime) { report(.streaming(proxy)) }
        written?.whenSuccess {
            deadline.cancel()
            report(.buffering(proxy))
        }
    }

    /// Lists the nodes that could serve the file.
    func answerMirrorList(of resource: Resource) {
        var query = query(for: FileRequest(for: resource, from: client))
        // A client that combines several holders can use those that afford only a part.
        let isDirect = head.queryValue("direct") != nil
        if isDirect { (query.bytes, query.tried) = (0..<PieceGeometry.largestPiece.bytes, []) }
        query.wantsAllParts = true
        let decision = services.routing.explain(query, at: services.now())
        respond(
            JSONText.mirrorList(
                of: resource.file, at: resource.link, decision, own: services.own, mirrors: current.mirrors
            ) {
                isDirect ? directQuery(to: $0, resource) : ""
            })
    }

    /// Explains which node would serve the client. Only members learn of the other holders.
    func explainDecision(about resource: Resource) {
        let query = query(for: FileRequest(for: resource, from: client))
        let decision = services.routing.explain(query, at: services.now())
        respond(
            JSONText.explanation(
                of: decision, resource.link.id, for: client, at: query.client, toMember: resource.signer != nil))
    }

    private func respond(_ json: JSONText) {
        respond(.ok, contentType: "application/json", body: json.bytes + [UInt8(ascii: "\n")]) {
            $0.write(field: "Cache-Control: ", "no-store")
            $0.write(field: "Access-Control-Allow-Origin: ", "*")
        }
    }

    /// Sends the piece hashes, for clients that verify the file themselves. They are as large as a small file, and are
    /// paid for like one.
    func answerManifest(of link: RequestedLink) {
        let backend = services.backend
        ask {
            await backend.manifest(of: link.file).map { $0.forDownloaders.wireBytes }
        } then: { connection, bytes in
            guard let bytes else {
                return connection.refuse(HTTPError(.notFound, "This node does not have the piece hashes of this file."))
            }
            let services = connection.services
            // The response head takes less than 1024 bytes.
            let size = ByteCount(bytes.count + 1024)
            guard services.allowance.usage.remaining >= size else {
                return connection.askToRetry(
                    after: max(.seconds(1), services.untilAffordable(size)), "This node has spent its allowance.")
            }
            connection.respond(.ok, traffic: .serving, contentType: "application/octet-stream", body: bytes) {
                let expires = services.routing.file(link.file)?.expires
                $0.writeCaching(of: link, lifetime: expires.map { $0 - services.wallTime() })
                $0.write(field: "Access-Control-Allow-Origin: ", "*")
            }
        }
    }

    /// Runs the asynchronous closure `question` outside the event loop. Nothing is read from the client until the
    /// answer has arrived.
    func ask<Answer: Sendable>(
        _ question: @escaping @Sendable () async -> Answer,
        then answer: @escaping @Sendable (Connection, Answer) -> Void
    ) {
        phase = .asking
        expect(within: settings.answerLimit)
        flush()
        let bound = NIOLoopBound(self, eventLoop: loop)
        let loop = loop
        Task {
            let result = await question()
            loop.execute {
                let connection = bound.value
                guard case .asking = connection.phase else { return }
                connection.phase = .idle
                answer(connection, result)
                connection.advance()
            }
        }
    }
}
