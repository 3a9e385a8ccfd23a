import Catalogue
import Foundation
import Hummingbird
import Logging
import Membership
import Primitives

/// The routes of the daemon's API. Each route reads its request, calls the node, and answers with a view. A view is a
/// value that is sent as JSON.
struct AdminRoutes: Sendable {
    let node: any NodeAdministration
    let accounts: (any AccountAdministration)?
    let logger: Logger
    private let sentBytes: SentByteCounter

    init(node: any NodeAdministration, accounts: (any AccountAdministration)? = nil, logger: Logger) {
        self.accounts = accounts
        self.node = node
        self.logger = logger
        sentBytes = SentByteCounter(after: node.usage())
    }

    func router() -> Router<BasicRequestContext> {
        let router = Router()
        router.middlewares.add(ErrorMiddleware(logger: logger))
        router.get(RouterPath(AdminAPI.Path.status)) { request, _ in
            if try QueryParameters(request).optionalText(AdminAPI.repeatFailedChecks) != nil {
                await node.repeatFailedChecks()
            }
            return try await answer(reading().status())
        }
        router.get(RouterPath(AdminAPI.Path.peers)) { _, _ in try await answer(reading().peers()) }
        router.get(RouterPath(AdminAPI.Path.allowance)) { _, _ in try await answer(reading().allowance()) }
        router.post(RouterPath(AdminAPI.Path.allowance)) { request, _ in
            let notes = try await node.setLimits(question(request))
            var view = await reading().allowance()
            view.notes = notes
            return try answer(view)
        }
        router.get(RouterPath(AdminAPI.Path.files)) { _, _ in try await answer(reading().files()) }
        router.get(RouterPath(AdminAPI.Path.files + "/:file")) { _, context in
            try await answer(show(context.parameters.get("file") ?? ""))
        }
        router.get(RouterPath(AdminAPI.Path.estimate)) { request, _ in
            try await answer(estimate(QueryParameters(request)))
        }
        router.get(RouterPath(AdminAPI.Path.why)) { request, _ in try await answer(why(QueryParameters(request))) }
        router.post(RouterPath(AdminAPI.Path.posts)) { request, _ in try await answer(post(request)) }
        router.post(RouterPath(AdminAPI.Path.privatePosts)) { request, _ in
            try await answer(post(request, isPrivate: true))
        }
        router.get(RouterPath(AdminAPI.Path.invites)) { _, _ in try await answer(node.invites()) }
        router.post(RouterPath(AdminAPI.Path.invites)) { request, _ in try await answer(invite(question(request))) }
        router.post(RouterPath(AdminAPI.Path.revocations)) { request, _ in try await answer(revoke(question(request))) }
        router.post(RouterPath(AdminAPI.Path.network)) { request, _ in try await answer(join(question(request))) }
        router.post(RouterPath(AdminAPI.Path.withdrawals)) { request, _ in try await answer(withdraw(question(request)))
        }
        router.get(RouterPath(AdminAPI.Path.denials)) { _, _ in try await answer(reading().denials()) }
        router.post(RouterPath(AdminAPI.Path.denials)) { request, _ in try await answer(deny(question(request))) }
        router.get(RouterPath(AdminAPI.Path.bans)) { _, _ in try await answer(reading().bans()) }
        router.post(RouterPath(AdminAPI.Path.bans)) { request, _ in try await answer(ban(question(request))) }
        router.get(RouterPath(AdminAPI.Path.charter)) { _, _ in try await answer(reading().charter()) }
        router.post(RouterPath(AdminAPI.Path.charter)) { request, _ in try await answer(amend(question(request))) }
        router.post(RouterPath(AdminAPI.Path.reports)) { request, _ in try await answer(report(question(request))) }
        router.get(RouterPath(AdminAPI.Path.leave)) { _, _ in try await answer(reading().leaving()) }
        router.post(RouterPath(AdminAPI.Path.leave)) { request, _ in try await answer(leave(question(request))) }
        router.post(RouterPath(AdminAPI.Path.restart)) { _, _ in
            let status = await reading().status()
            try node.restart()
            return try answer(status)
        }
        router.post(RouterPath(AdminAPI.Path.identity)) { _, _ in try await answer(node.renewIdentity()) }
        if let accounts { addRoutes(of: accounts, to: router) }
        addMetrics(to: router)
        // Added last, so that it handles only requests that match no route.
        router.middlewares.add(WrongMethodMiddleware(routes: router.routes.map { ($0.path, $0.method) }))
        return router
    }

    func addMetrics(to router: Router<BasicRequestContext>) {
        router.get(RouterPath(AdminAPI.Path.metrics)) { _, _ in
            let text = await reading().metrics(sentBytes)
            return Response(
                status: .ok, headers: [.contentType: PrometheusText.mediaType],
                body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
        }
    }

    private func addRoutes(of accounts: any AccountAdministration, to router: Router<BasicRequestContext>) {
        router.get(RouterPath(AdminAPI.Path.accounts)) { _, _ in try await answer(accounts.accounts()) }
        router.post(RouterPath(AdminAPI.Path.accounts)) { request, _ in
            try await answer(accounts.perform(question(request)))
        }
        router.get(RouterPath(AdminAPI.Path.names)) { _, _ in try await answer(accounts.stableNames()) }
        router.post(RouterPath(AdminAPI.Path.names)) { request, _ in
            try await answer(accounts.assign(question(request)))
        }
    }

    private func reading() async -> NodeSnapshot { await node.reading() }

    private func show(_ text: String) async throws -> FileDetailView {
        let file = try fileID(text)
        return try await reading().known(file)
    }

    private func estimate(_ query: QueryParameters) async throws -> EstimateView {
        let length = try query.integer("length", in: 0...Int.max)
        let replicas = try query.optionalInteger("replicas", in: 0...PostRequest.replicasLimit)
        let earlier = try query.optionalText("earlier").map(fileID)
        let reading = await reading()
        let audience = try query.optionalText("to").map { try reading.audience(named: $0) }
        return reading.estimate(length: ByteCount(length), replicas: replicas, for: audience, after: earlier)
    }

    private func why(_ query: QueryParameters) async throws -> DecisionView {
        let file = try fileID(query.text("file"))
        let text = try query.text("from")
        guard let address = IPAddress(text) else {
            throw AdminError(
                .unusable,
                "“\(text.printable)” is not an IP address; give one such as 192.0.2.7 or 2001:db8::7 with --from.")
        }
        let decision = try await node.why(file, from: address)
        let place = await node.place(of: address)
        var view = await reading().decision(decision, file: file, from: address, place: place)
        if view.choice == .here || view.candidates.contains(where: \.isThisNode) {
            view.refusedHereUntil = await node.refusal(of: file, to: address)
        }
        return view
    }

    private func post(_ request: Request, isPrivate: Bool = false) async throws -> PostedView {
        let query = try QueryParameters(request)
        guard let length = request.headers[values: .contentLength].first.flatMap({ Int64($0) }), length >= 0 else {
            throw AdminError(.unusable, "A post must state its length in advance (Content-Length).")
        }
        let name = try query.text("name")
        try FileNameCheck.check(name)
        let mediaType = query.optionalText("type") ?? MediaType.of(name: name)
        guard MediaType.isWellFormed(mediaType) else {
            throw AdminError(
                .unusable, "“\(mediaType.printable)” is not a media type; give one such as video/mp4 with --type.")
        }
        let reading = await reading()
        let facts = reading.facts
        let expires = try query.optionalInteger("expires", in: 0...Int(WallTime.latest.milliseconds))
            .map { WallTime(milliseconds: Int64($0)) }
        var question = PostRequest(
            name: name, mediaType: mediaType, length: ByteCount(length),
            replicas: try query.optionalInteger("replicas", in: 0...PostRequest.replicasLimit),
            audience: try query.optionalText("to").map { try reading.audience(named: $0) }, expires: expires,
            isReplacing: try query.optionalInteger("replace", in: 0...1) == 1, isPrivate: isPrivate)
        question.budget = try query.optionalInteger("budget", in: 0...Int.max).map { ByteCount($0) }
        if let expires, expires <= facts.wallClock {
            throw AdminError(.unusable, "“\(name)” would have expired already; give a future time with --expires.")
        }
        guard question.length <= facts.freeDisk else {
            throw AdminError(
                .noRoom,
                "“\(name)” takes \(question.length), and only \(facts.freeDisk) may still be stored here; "
                    + "make room on the disk first.")
        }
        let body = PostedFileBody(body: request.body, length: length)
        let posting = try await node.post(question, body: body).value.posting
        try await accounts?.operatorPosted(posting.file, wasPosted: reading.posting(here: posting.file) != nil)
        // A private file gets its link only when it is posted.
        let after = await self.reading()
        var view = PostedView(
            id: posting.file, link: after.link(to: posting.file, name: name, for: posting.audience), name: name,
            length: posting.length,
            sha256: posting.sha256.hexadecimal, replicasWanted: Int(posting.replicas), expires: posting.expires,
            kept: KeptPropertiesView(posting, beside: question), earlier: reading.earlierPost(followedBy: posting))
        view.budget = after.facts.budgets[posting.file]
        guard isPrivate else { return view }
        view.isPrivate = true
        let others = after.otherPosts(ofContentOf: posting.file)
        if question.isReplacing {
            for other in others { try await node.withdraw(other.file) }
            view.endedLinks = others.isEmpty ? nil : others.map { after.link(to: $0) }
        } else {
            view.openLink = others.first { !$0.file.isPrivate }.map { after.link(to: $0) }
        }
        return view
    }

    private func invite(_ question: InviteRequest) async throws -> InviteView {
        guard (1...InviteRequest.mostUses).contains(question.uses) else {
            throw AdminError(
                .unusable, "An invite can be used 1 to \(InviteRequest.mostUses) times; say how often with --uses.")
        }
        guard (1...InviteRequest.longestLifetimeSeconds).contains(question.lifetimeSeconds) else {
            throw AdminError(.unusable, "An invite is valid for at most 31 days; give a shorter time with --expires.")
        }
        let lifetime = Duration.seconds(question.lifetimeSeconds)
        let invite = try await node.invite(uses: question.uses, lifetime: lifetime)
        return InviteView(invite: invite, uses: question.uses, expires: await node.about().wallClock + lifetime)
    }

    private func revoke(_ question: RevocationRequest) async throws -> [InviteUsageView] {
        try await node.revoke(question.invites)
    }

    private func join(_ question: JoinNetworkRequest) async throws -> JoinResult { try await node.join(question.peer) }

    private func withdraw(_ question: WithdrawalRequest) async throws -> WithdrawnView {
        let view = try await reading().withdrawal(of: fileID(question.file))
        try await node.withdraw(view.id)
        return view
    }

    private func deny(_ question: DenialRequest) async throws -> DenialView {
        let reading = await reading()
        guard !question.isUndone else {
            let denial = try reading.denial(undoing: question.what)
            try await node.allow(denial)
            return reading.view(denial)
        }
        let reason: DenialReason = question.forLegalReasons == true ? .legal : .unwanted
        let denial = try reading.denial(of: question.what, for: reason)
        try await node.deny(denial, for: reason)
        var view = reading.view(denial)
        view.forLegalReasons = reason == .legal ? true : nil
        return view
    }

    private func ban(_ question: BanRequest) async throws -> BanView {
        let before = await reading()
        let draft = try question.isUndone ? before.pardon(question) : before.ban(question)
        try await node.publish(.ban(draft))
        let after = await reading()
        // The draft has no signature, so the network's rules would not recognise it. The view needs the signed ban.
        let signed = after.rules.bans.first { $0.subject == draft.subject && $0.issuer == draft.issuer }
        var view = after.view(signed ?? draft)
        if question.isUndone { view.stillBannedBy = after.ban(of: draft.subject)?.by }
        return view
    }

    private func amend(_ question: CharterRequest) async throws -> CharterView {
        try await node.publish(.charter(reading().charter(after: question)))
        return await reading().charter()
    }

    private func report(_ question: ReportRequest) async throws -> SentReportView {
        let file = try fileID(question.file)
        try await node.lookUp(file)
        let reading = await reading()
        let recipients = try reading.recipients(ofReportOn: file)
        let reason = question.reason.split(whereSeparator: \.isWhitespace).joined(separator: " ").printable
        return SentReportView(
            id: file, name: try reading.known(file).file.name,
            recipients: try await node.report(file, because: reason, to: recipients))
    }

    private func leave(_ question: LeaveRequest) async throws -> LeavingView {
        guard (0...LeaveRequest.longestSeconds).contains(question.withinSeconds) else {
            throw AdminError(.unusable, "Leaving takes at most a day; give a shorter time with --within.")
        }
        try await reading().checkCanLeave(handingOver: question.withinSeconds > 0)
        return LeavingView(try await node.leave(within: .seconds(question.withinSeconds)))
    }

    private func fileID(_ text: String) throws(AdminError) -> FileID {
        guard let file = FileLink.file(in: text) else {
            throw AdminError(
                .unusable, "“\(text.printable)” is not a file; give a link or a file's ID of 52 characters.")
        }
        return file
    }

    private func question<Question: Decodable>(_ request: Request) async throws -> Question {
        let body: ByteBuffer
        do {
            body = try await request.body.collect(upTo: AdminAPI.requestBodyLimit)
        } catch {
            throw AdminError(.tooLarge, "The request is longer than \(AdminAPI.requestBodyLimit) bytes.")
        }
        do {
            return try JSONDecoder().decode(Question.self, from: Data(body.readableBytesView))
        } catch {
            throw AdminError(.unusable, "The request is not the JSON that this node expects.")
        }
    }

    private func answer<Value: Codable & Sendable>(_ value: Value) throws -> Response {
        try Response(status: .ok, json: Answer(value))
    }
}
