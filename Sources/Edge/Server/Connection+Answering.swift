import Allowance
import Catalogue
import NIOCore
import Primitives
import Routing
import Serving
import Transport

// Determines the requested resource and the sender of a request, and answers the request.
extension Connection {
    /// The client that sent the request, perhaps through proxies.
    var client: IPAddress { current.client ?? shared.settings.trustedProxies.client(of: head, from: peer) }

    /// Whether a reader sent the request. Only nodes sign requests, and readers do not use POST.
    var isFromReader: Bool { head.method != .post && !head.isSignedByNode }

    /// Whether a trusted proxy is at the other end of the connection. If `trustedProxies` is not set, a host on this
    /// machine or a private network counts as a proxy only if it sends its client's address.
    var isFromProxy: Bool {
        mayBeProxy && (!settings.trustedProxies.isAssumed || head.namesClient)
    }

    /// Whether the reader uses HTTPS, either with this node or with a proxy in front of it. Browsers refuse downloads
    /// that lead from HTTPS to HTTP.
    var isSecure: Bool { isEncrypted || isFromProxy && (head.namesHTTPS ?? services.isBehindHTTPS()) }

    /// Tells the operator about a proxy that `trustedProxies` does not list, or that does not send its clients'
    /// addresses. A proxy that sends no addresses is recognised by HTTP/1.0, which readers hardly ever use.
    func noteProxy() {
        if usage?.isProxied == false, isFromProxy { usage?.noteProxy(isLocal: isOnThisMachine, isSecure: isSecure) }
        guard mayBeProxy else { return }
        if !head.namesClient {
            if head.version == .http10 { shared.proxies.tell(unnamed: peer) }
        } else if settings.trustedProxies.isAssumed {
            shared.proxies.tell(unconfirmed: peer)
        }
    }

    /// Called when a limit cannot be applied, because a proxy does not send its client's address.
    func noteUnnamedClient() {
        guard !currentReader.isExempt else { return }
        if !head.namesClient {
            shared.proxies.tell(unnamed: peer)
        } else if client != peer {
            services.reportProxies(.local(client))
        }
    }

    /// A member's answer to a certificate authority, if the request is for the network's name (a host name that several
    /// nodes share).
    private func networkNameAnswer(to token: String) -> String? {
        let host = head.values(of: "host").first { _ in true }
        return host.flatMap { services.networkNameAnswers?.answer(to: token, at: head.text($0)) }
    }

    /// Answers the request whose head has just been read.
    ///
    /// A request for a file passes these phases, each of which may answer it: `answer` finds its target, `answerFile` the file,
    /// `answer(_:asksForPage:)` what is wanted of that, `answerBytes` checks its conditions, and `serveReader` performs the verdict.
    func answer() {
        if head.has("potluck-host"), !current.isTakenFromSite, isOnThisMachine {
            head.takePathFromCaddy()
            return answer(SiteRequest(head, from: client))
        }
        guard isWelcome() else {
            head.keepsAlive = false
            return askToRetry(
                after: .busyPause, "This node is serving as many clients as it can.", isStranger: isPost)
        }
        if isOwnRequest, head.pathText.contains(ProxyEcho.mark) { return answerProxyCheck() }
        if head.isSiteQuestion, isOnThisMachine || mayBeProxy { return answerSiteQuestion() }
        if head.hasForgottenRange { return refuseForgottenRange() }
        do throws(HTTPError) {
            let target = try head.target(decodingInto: &decodedPath)
            if target == .nothing, let request = requestByStableName { return answer(stableName: request) }
            if target == .nothing, let (site, path) = websiteTarget { return answer(by: site, at: path) }
            if target == .nothing, head.method == .put, services.website != nil {
                throw HTTPError(
                    .methodNotAllowed, "This node has no such account; begin the path with the name of yours.")
            }
            if [.put, .patch, .delete, .unserved].contains(head.method) { try requireReading() }
            switch target {
            case .front:
                try requireReading()
                answerFrontPage()
            case .file(let id, let name): try answer(RequestedLink(id, name: name))
            case .privateFile(let link, let name): try answer(RequestedLink(link, name: name))
            case .announcement(let id, let name):
                try requireReading()
                answerAnnouncement(of: id, name: name)
            case .peer(let name):
                guard head.method == .post else {
                    throw HTTPError(.methodNotAllowed, "Only POST is supported here.")
                }
                receive(name)
            case .challenge(let token):
                try requireReading()
                guard let answer = services.certificates.answer(to: token) ?? networkNameAnswer(to: token) else {
                    throw HTTPError(.notFound, "No certificate authority is checking this node now.")
                }
                respond(.ok, contentType: "application/octet-stream", body: Array(answer.utf8)) { _ in }
            case .nothing: throw HTTPError(.notFound, "There is nothing at this address.")
            }
        } catch {
            // An unread body must not be taken for the next request.
            head.keepsAlive = head.keepsAlive && head.contentLength == 0
            refuse(error, isStranger: isPost)
        }
    }

    /// Programs show only the status line of an error.
    private func refuseForgottenRange() {
        let reason: StaticString = "The download has to move to another server; use wget --continue"
        // An unread body must not be taken for the next request.
        head.keepsAlive = head.keepsAlive && head.contentLength == 0
        respond(.conflict, phrase: reason, text: "\(reason).") { $0.write(field: "Access-Control-Allow-Origin: ", "*") }
    }

    /// Outside the website, only nodes send POST requests. `receive` answers those that come from members.
    private var isPost: Bool { head.method == .post }

    /// Whether this node has room to serve the request. If only the connection slots reserved for members are left, the
    /// request must have a node's signature.
    private func isWelcome() -> Bool {
        head.isSignedByNode ? slot != nil : slot?.servesStranger() == true
    }

    private func requireReading() throws(HTTPError) {
        guard head.method == .get || head.method == .head else {
            throw HTTPError(.methodNotAllowed, "Only GET and HEAD are supported here.")
        }
    }

    /// Answers a browser that asks whether a page of another site may fetch parts of a file (CORS preflight).
    func answerPreflight() {
        respond(bare: .noContent) {
            $0.write(field: "Access-Control-Allow-Origin: ", "*")
            $0.write(field: "Access-Control-Allow-Methods: ", "GET, HEAD")
            $0.write(
                field: "Access-Control-Allow-Headers: ",
                "Range, If-Range, If-Match, If-None-Match, If-Modified-Since, If-Unmodified-Since, *")
            $0.write(field: "Access-Control-Max-Age: ", "86400")
        }
    }

    // MARK: Files

    private func answer(_ link: RequestedLink) throws(HTTPError) {
        if head.method == .options { return answerPreflight() }
        try requireReading()
        answerFile(link, outcome: nil)
    }

    /// - Parameter outcome: the result of the look-up, if one was made for this request.
    func answerFile(_ link: RequestedLink, outcome: LookUpOutcome?) {
        let signer: NodeID?
        do throws(HTTPError) {
            signer = try self.signer()
        } catch {
            return refuse(error)
        }
        if let signer, !services.statementVerifier.isAdmitted(signer) { return answer(partner: signer, at: link) }
        if let signer, let name = head.queryValue("object") { return answer(object: head.text(name), to: signer) }
        let asksForPage =
            link.name.isEmpty
            && (head.only("range") == nil && wantsPage || head.traits.contains(.makesPreviews) && mayGetPage)
        if asksForPage, let path = services.website?.page(replacing: link.file, account: head.publishingAccount) {
            return respond(WebResponse(.found, fields: [("Location", path), ("Cache-Control", "no-store")]))
        }
        guard let file = file(link, for: signer) else {
            // A file that is blocked here must not fail the readers whom its publisher has just sent.
            if signer == nil, head.queryValue("via") != nil || services.routing.absence(of: link.file) != .blocked,
                let supported = services.support?.supported(link.file, isSecure: isSecure)
            {
                return answer(supported, at: link)
            }
            return answerUnknownFile(link, isMember: signer != nil, outcome)
        }
        if outcome == nil, signer == nil, file.publisher != services.own, file.own == .complete,
            services.wasJustSuspended()
        {
            return wait(for: link)
        }
        noteProxy()
        // A member that has posted the same bytes sends its own readers.
        let isOfMember = file.isClaimedByMember && wasRedirected(for: file)
        if signer == nil, !isOfMember, gate.isBlocked(head, by: file.publisher) { return refuse(Refusal(.blocked)) }
        if signer == nil, !link.isAtPath, let path = head.neighbour(of: link),
            let url = url(of: path, by: file.publisher)
        {
            return redirect(to: url, path: path)
        }
        let resource = Resource(file, at: link, for: signer, head, shared)
        if !asksForPage, current.mirrors == nil, mayHaveMirrors(resource),
            let wish = MirrorWish(for: resource, at: decodedPath, head, isSecure: isSecure, gate)
        {
            return findMirrors(for: wish, resource, outcome)
        }
        answer(resource, asksForPage: asksForPage, isResolved: outcome != nil)
    }

    func mayHaveMirrors(_ resource: Resource) -> Bool {
        services.mirrors?.mayHave(resource.file) { resource.link.isAtPath ? decodedPath : nil } == true
    }

    /// The request is then answered anew.
    private func findMirrors(for wish: MirrorWish, _ resource: Resource, _ outcome: LookUpOutcome?) {
        ask(isOftenAtHand: true) { [backend = services.mirrors] in
            await backend?.links(for: wish)
        } then: { connection, links in
            let mirrors = RequestMirrors(links, for: wish, resource, connection.head)
            connection.current.mirrors = mirrors
            guard let earlier = mirrors.earlier else { return connection.answerFile(resource.link, outcome: outcome) }
            connection.redirect(
                FileRequest(connection.head, for: resource, from: connection.client, isResolved: true), to: earlier,
                for: wish)
        }
    }

    /// A supporter sends only a file's bytes. For all else, the reader goes back to the publisher.
    private func answer(_ supported: SupportedFile, at link: RequestedLink) {
        var link = link
        link.origin = .supported(home: supported.home)
        let home: Verdict.Target = head.mayLoseRange ? .trial : .publisher
        guard let file = supported.file, !link.name.isEmpty,
            case let resource = Resource(file, at: link, head, shared),
            resource.kind == .bytes, resource.refusal == nil, !link.namesCompanion(ofFileCalled: [file.name]),
            head.neighbour(of: link) == nil
        else { return redirect(to: home, home: supported.home) }
        noteProxy()
        guard !gate.isBlocked(head, by: file.publisher) else { return refuse(Refusal(.blocked)) }
        guard !currentReader.isCrawler else { return redirect(to: home, home: supported.home) }
        answerBytes(of: resource)
    }

    private func answer(_ resource: Resource, asksForPage: Bool, isResolved: Bool) {
        if let reason = resource.refusal { return refuse(HTTPError(reason)) }
        if head.asksForHolders, mayGetPage, let website = services.website {
            return pass(
                to: website, segments: ["-", "holders"], file: resource.file, holders: documents(of: resource).choices)
        }
        if case .path(let path) = resource.link.origin {
            guard let format = path.format else { return answerBytes(of: resource, isResolved: isResolved) }
            return answer(format, of: resource)
        }
        switch resource.kind {
        case .mirrorList: return respond(documents(of: resource).mirrorList)
        case .manifest: return answerManifest(of: resource.link)
        case .format(let format):
            let isOtherName = services.otherNames(resource.file.id).contains(
                String(decoding: resource.link.name, as: UTF8.self))
            if !isOtherName, !wasRedirected(for: resource.file) { return answer(format, of: resource) }
        case .webSeed:
            let file = resource.file
            guard services.torrents?.isOn == true, !file.id.isPrivate, file.own == .complete,
                file.isPermitted(services.own)
            else {
                return refuse(HTTPError(.notFound, "This node is no web seed for this file."))
            }
        case .bytes: break
        }
        if resource.signer == nil, resource.kind != .webSeed, asksForCompanion(of: resource.file, at: resource.link) {
            return refuse(
                HTTPError(.notFound, "This link leads to one file only; other files have links of their own."))
        }
        if head.queryValue("why") != nil { return explain(resource) }
        if asksForPage, let website = services.website {
            return pass(to: website, segments: (try? head.segments()) ?? [], file: resource.file)
        }
        answerBytes(of: resource, isResolved: isResolved)
    }

    /// - Parameter isResolved: see `FileRequest`.
    func answerBytes(of resource: Resource, isResolved: Bool = true) {
        let modified = current.mirrors?.date(forConditionsOf: head, on: resource) ?? resource.modified
        switch head.precondition(for: resource.tag, modified: modified) {
        case .failed:
            return respond(.preconditionFailed, text: "The condition of the request is not met.") {
                $0.writeEntityTag(resource.tag)
                $0.writeSharing()
            }
        case .notModified:
            // A cache would otherwise give its compressed copy the strong tag of the plain one.
            let isWeak = resource.version != nil && head.value(of: "if-none-match")?.hasPrefix("W/") == true
            return respond(bare: .notModified) { resource.writeValidity(into: &$0, isWeak: isWeak) }
        case .met: break
        }
        let request = FileRequest(head, for: resource, from: client, isResolved: isResolved)
        if request.range == .unsatisfiable {
            return respond(.rangeNotSatisfiable, text: "The file does not have the requested bytes.") {
                $0.writeStaticString("Content-Range: bytes */")
                $0.write(decimal: resource.file.length.bytes)
                $0.writeStaticString("\r\n")
                $0.writeEntityTag(resource.tag)
                $0.writeSharing()
            }
        }
        if request.isForWebSeed, head.queryValue("fallback") != nil, !head.traits.contains(.needsWebSeed) {
            return refuse(HTTPError(.notFound, "This node is a seed for your client, and no web seed."))
        }
        if resource.signer != nil { serveMember(request) } else { serveReader(request) }
    }

    /// Only the publisher knows all names of a file, so a name that another node has accepted is accepted here too.
    private func asksForCompanion(of file: RoutingFile, at link: RequestedLink) -> Bool {
        guard !file.isCalled(link.name),
            link.namesCompanion(ofFileCalled: [file.name] + services.otherNames(file.id))
        else { return false }
        return !wasRedirected(for: file)
    }

    private func wasRedirected(for file: RoutingFile) -> Bool { !head.tried(for: file.id, shared).isEmpty }

    /// The file that the link leads to. Readers need the key of a private file. Permitted holders need no key: they
    /// request the file by the ID that nodes use for it.
    private func file(_ link: RequestedLink, for signer: NodeID?) -> RoutingFile? {
        guard let signer else { return services.routing.file(link.file) }
        return services.routing.file(link.id).flatMap { !link.id.isPrivate || $0.isPermitted(signer) ? $0 : nil }
    }

    private func answerUnknownFile(_ link: RequestedLink, isMember: Bool, _ outcome: LookUpOutcome?) {
        let id = isMember ? link.id : link.file
        if let reason = services.routing.absence(of: id) { return refuse(HTTPError(reason)) }
        guard !isMember else { return refuse(HTTPError(.notFound, "This node does not know this file.")) }
        guard !mayWaitForMove else { return wait(for: link) }
        switch outcome {
        case .settled: shared.negativeCache.insert(id, at: services.now())
        case .postponed(let pause):
            return askToRetry(
                after: .seconds(pause.secondsRoundedUp), "This node does not know yet whether this file exists.")
        case nil: guard shared.negativeCache.contains(id, at: services.now()) else { return lookUp(link) }
        }
        refuse(Refusal(.unknown))
    }

    /// Asks the nodes that may know the file's holders (its trackers), then answers.
    private func lookUp(_ link: RequestedLink) {
        let prefix = settings.trustedProxies.sitePrefix(of: client, from: peer)
        switch shared.lookUps.take(for: prefix) {
        case .taken: break
        case .partyFull:
            shared.count(.lookUps)
            return askToRetry(
                .tooManyRequests, after: .busyPause,
                "Your network is asking for too many unknown files at once.")
        case .full:
            shared.count(.lookUps)
            return askToRetry(after: .busyPause, "This node is looking for too many files at once.")
        }
        let lookUps = shared.lookUps
        loop.scheduleTask(in: .nanoseconds(settings.lookUpPause.wholeNanoseconds)) { lookUps.giveBack(for: prefix) }
        wait(for: link)
    }

    // MARK: Members

    /// The member or partner that signed the request; nil if it is not signed by a node.
    private func signer() throws(HTTPError) -> NodeID? {
        guard head.isSignedByNode else { return nil }
        do throws(RequestRefusal) {
            return try verify(from: .partners).signer
        } catch {
            throw HTTPError(error)
        }
    }

    /// Sends file bytes to a member that makes a copy, or refuses. A member is never redirected, since it has to know
    /// which node sent the bytes.
    private func serveMember(_ request: FileRequest) {
        guard !services.allowance.isSuspended else { return refuse(Refusal(.suspended)) }
        guard request.file.own.covers(request.bytes) else {
            return refuse(HTTPError(.notFound, "This node does not have these bytes yet."))
        }
        do throws(Obstacle) { try send(request) } catch { refuse(Refusal(error)) }
    }

    /// A supporter may copy what it was offered, and a publisher may measure its supporter's line.
    private func answer(partner: NodeID, at link: RequestedLink) {
        let (support, isSample) = (services.support, head.queryValue("sample") != nil)
        let file =
            isSample
            ? support?.supported(link.id, isSecure: false)?.file.flatMap {
                $0.publisher == partner && $0.own == .complete ? $0 : nil
            }
            : services.routing.file(link.id).flatMap { support?.mayCopy($0.id, to: partner) == true ? $0 : nil }
        guard let file, !file.id.isPrivate, file.permittedServers == .network else {
            return refuse(HTTPError(.forbidden, "This node has not offered this file to your node."), isStranger: true)
        }
        answerBytes(of: Resource(file, at: link, for: partner, head, shared))
    }
}
