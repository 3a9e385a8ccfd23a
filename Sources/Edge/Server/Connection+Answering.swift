import Allowance
import Catalogue
import NIOCore
import Primitives
import Routing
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
        if !head.namesClient { shared.proxies.tell(unnamed: peer) }
    }

    /// A member's answer to a certificate authority, if the request is for the network's name (a host name that several
    /// nodes share).
    private func networkNameAnswer(to token: String) -> String? {
        let host = head.values(of: "host").first { _ in true }
        return host.flatMap { services.networkNameAnswers?.answer(to: token, at: head.text($0)) }
    }

    /// Answers the request whose head has just been read.
    /// - Parameter hasWaited: whether the request has already waited for a check of holders.
    func answer(hasWaited: Bool = false) {
        guard isWelcome() else {
            head.keepsAlive = false
            return askToRetry(
                after: .busyPause, "This node is serving as many clients as it can.", isStranger: isPost)
        }
        guard !answerProxyCheck(), !answerSiteQuestion(), !refuseForgottenRange() else { return }
        do throws(HTTPError) {
            let target = try head.target(decodingInto: &decodedPath)
            if target == .nothing, followStableName(hasWaited: hasWaited) { return }
            if target == .nothing, let (website, segments) = websiteTarget {
                return answer(path: segments, of: website)
            }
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
            case .nothing:
                head.keepsAlive = head.keepsAlive && head.contentLength == 0
                throw HTTPError(.notFound, "There is nothing at this address.")
            }
        } catch {
            // An unread body must not be taken for the next request.
            head.keepsAlive = head.keepsAlive && head.contentLength == 0
            refuse(error, isStranger: isPost)
        }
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
            head.keepsAlive = head.keepsAlive && head.contentLength == 0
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
                "Range, If-Range, If-Match, If-None-Match, If-Modified-Since, If-Unmodified-Since")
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
            link.name.isEmpty && (head.only("range") == nil && wantsPage || head.isForPreview && mayGetPage)
        if asksForPage, let path = services.website?.page(replacing: link.file, account: head.publishingAccount) {
            return respond(
                WebResponse(.found, fields: [("Location", path), ("Cache-Control", "no-store")]), traffic: .answers
            ) { _ in }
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
        if signer == nil, !isOfMember, refuseIfBlocked(by: file.publisher) { return }
        guard signer != nil || link.isAtPath || !followNeighbour(of: file, at: link) else { return }
        let resource = Resource(file, at: link, for: signer, head, shared)
        guard asksForPage || !findMirrors(of: resource, outcome: outcome) else { return }
        answer(resource, asksForPage: asksForPage, isResolved: outcome != nil)
    }

    private func answer(_ resource: Resource, asksForPage: Bool, isResolved: Bool) {
        if let reason = resource.refusal { return refuse(HTTPError(reason)) }
        if case .path(let path) = resource.link.origin {
            guard let format = path.format else { return answerBytes(of: resource, isResolved: isResolved) }
            return answer(format, of: resource)
        }
        switch resource.kind {
        case .mirrorList: return answerMirrorList(of: resource)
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
        if head.queryValue("why") != nil { return explainDecision(about: resource) }
        if asksForPage, let website = services.website {
            return pass(to: website, segments: (try? head.segments()) ?? [], file: resource.file)
        }
        answerBytes(of: resource, isResolved: isResolved)
    }

    /// - Parameter isResolved: see `FileRequest`.
    func answerBytes(of resource: Resource, isResolved: Bool = true) {
        switch head.precondition(for: resource.tag(for: head), modified: dateForConditions(on: resource)) {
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
        // Programs take 416 to mean that they have all of the file.
        guard !refuseOtherVersion(of: request) else { return }
        if request.range == .unsatisfiable {
            return respond(.rangeNotSatisfiable, text: "The file does not have the requested bytes.") {
                $0.writeStaticString("Content-Range: bytes */")
                $0.write(decimal: resource.file.length.bytes)
                $0.writeStaticString("\r\n")
                $0.writeEntityTag(resource.tag)
                $0.writeSharing()
            }
        }
        if request.isForWebSeed, isRefusedFallback {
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

    private func wasRedirected(for file: RoutingFile) -> Bool {
        head.queryValue("via").map {
            !services.via().tried(in: head.text($0), for: file.id, at: services.wallTime()).isEmpty
        } ?? false
    }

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
        refuse(HTTPError(.notFound, "No node of this network knows this file."))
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
        guard !services.allowance.isSuspended else { return refuseSuspended() }
        guard request.file.own.covers(request.bytes) else {
            return refuse(HTTPError(.notFound, "This node does not have these bytes yet."))
        }
        do throws(SendFailure) {
            try send(request)
        } catch {
            refuseMember(because: error)
        }
    }

    func refuseMember(because failure: SendFailure) {
        switch failure {
        case .unreadable: refuseUnreadable()
        case .noMemory: refuseWithoutMemory()
        case .overQuota(_, let pause, let sentence): askToRetry(.tooManyRequests, after: pause, sentence)
        case .unaffordable:
            if services.allowance.cannotLease { return refuseWithoutLease() }
            askToRetry(after: .busyPause, "This node has no allowance left for copies.")
        }
    }

    func refuseUnreadable() {
        askToRetry(after: .unreachablePause, "This node cannot read the file now.")
    }
}
