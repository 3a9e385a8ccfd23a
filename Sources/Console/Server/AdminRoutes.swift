import Foundation
import Hummingbird
import Logging
import Operations
import Primitives

/// The routes of the daemon's API. Each route reads its request, calls the node, and answers with a view. A view is a
/// value that is sent as JSON.
struct AdminRoutes: Sendable {
    let node: NodeOperations
    let accounts: (any AccountAdministration)?
    let statistics: (any ExchangeStatistics)?
    let logger: Logger
    private let sentBytes: SentByteCounter
    private static let unexpectedJSON = AdminError(.unusable, "The request is not the JSON that this node expects.")

    init(
        node: NodeOperations, accounts: (any AccountAdministration)? = nil, statistics: (any ExchangeStatistics)? = nil,
        logger: Logger
    ) {
        self.accounts = accounts
        self.statistics = statistics
        self.node = node
        self.logger = logger
        sentBytes = SentByteCounter(after: node.status.usage())
    }

    func router() -> Router<BasicRequestContext> {
        let router = Router()
        func get(_ path: String, _ view: @escaping @Sendable () async throws -> some Codable & Sendable) {
            router.get(RouterPath(path)) { _, _ in try await answer(view()) }
        }
        func accept<Body: Decodable & Sendable>(
            _ path: String, _ change: @escaping @Sendable (Body) async throws -> some Codable & Sendable
        ) {
            router.post(RouterPath(path)) { request, _ in try await answer(change(question(request))) }
        }
        router.middlewares.add(ErrorMiddleware(logger: logger))
        router.middlewares.add(ChangeMiddleware(node: node))
        router.get(RouterPath(AdminAPI.Path.status)) { request, _ in
            if try QueryParameters(request).optionalText(AdminAPI.repeatFailedChecks) != nil {
                await node.status.repeatFailedChecks()
            }
            let status = await node.reading().status()
            return try answer(StatusWithProblems(status, status.problems()))
        }
        get(AdminAPI.Path.peers) { await node.reading().peers() }
        get(AdminAPI.Path.allowance) { await node.reading().allowance() }
        router.post(RouterPath(AdminAPI.Path.allowance)) { request, _ in
            try await answer(node.change(limits(in: request)))
        }
        for path in [AdminAPI.Path.files, AdminAPI.Path.printedFiles] {
            router.get(RouterPath(path)) { _, _ in
                try await FileListJSON.response(
                    node.reading().fileList(), isPrinted: path == AdminAPI.Path.printedFiles)
            }
        }
        accept(AdminAPI.Path.fileSearch) { await node.reading().files(matching: $0) }
        router.post(RouterPath(AdminAPI.Path.postBatches)) { request, _ in try await answer(postBatch(request)) }
        router.get(RouterPath(AdminAPI.Path.files + "/:file")) { _, context in
            try await answer(node.details(of: FileID(typed: context.parameters.get("file") ?? "")))
        }
        router.get(RouterPath(AdminAPI.Path.estimate)) { request, _ in
            try await answer(estimate(QueryParameters(request)))
        }
        router.get(RouterPath(AdminAPI.Path.why)) { request, _ in try await answer(why(QueryParameters(request))) }
        router.post(RouterPath(AdminAPI.Path.posts)) { request, _ in try await answer(post(request)) }
        router.post(RouterPath(AdminAPI.Path.privatePosts)) { request, _ in
            try await answer(post(request, isPrivate: true))
        }
        get(AdminAPI.Path.invites) { try await node.members.invites() }
        accept(AdminAPI.Path.invites) { try await node.invite($0) }
        accept(AdminAPI.Path.revocations) { try await node.members.revoke(($0 as RevocationRequest).invites) }
        accept(AdminAPI.Path.network) {
            try await node.members.join(($0 as JoinNetworkRequest).peer, isFromWebsite: false)
        }
        get(AdminAPI.Path.requests) { try node.applications.received() }
        accept(AdminAPI.Path.requests) { try await node.applications.change($0) }
        accept(AdminAPI.Path.ownRequest) { try await node.applications.apply($0) }
        get(AdminAPI.Path.supporters) { try node.support.view() }
        accept(AdminAPI.Path.supporters) { try await node.support.change($0) }
        accept(AdminAPI.Path.ownSupport) { try await node.support.offer($0) }
        get(AdminAPI.Path.mirrors) { try node.mirrors.views() }
        accept(AdminAPI.Path.mirrors) { try await node.mirrors.add($0) }
        accept(AdminAPI.Path.mirrorRemovals) { try await node.mirrors.remove($0) }
        accept(AdminAPI.Path.mirrorPauses) { try await node.mirrors.perform($0) }
        accept(AdminAPI.Path.moves) { try await node.move($0) }
        get(AdminAPI.Path.lists) { await node.reading().lists() }
        accept(AdminAPI.Path.lists) { (request: ListRequest) in try await node.change(request) }
        accept(AdminAPI.Path.copies) { try await node.hastenCopies($0) }
        accept(AdminAPI.Path.withdrawals) { try await node.withdraw($0) }
        get(AdminAPI.Path.denials) { await node.reading().denials() }
        accept(AdminAPI.Path.denials) { try await node.deny($0) }
        get(AdminAPI.Path.heavyReaders) { try node.readers.heaviest() }
        get(AdminAPI.Path.blocks) { try node.readers.blocks() }
        accept(AdminAPI.Path.blocks) { try await node.readers.change($0) }
        get(AdminAPI.Path.bans) { await node.reading().bans() }
        accept(AdminAPI.Path.bans) { try await node.ban($0) }
        get(AdminAPI.Path.charter) { await node.reading().charter() }
        accept(AdminAPI.Path.charter) { try await node.amend($0) }
        accept(AdminAPI.Path.reports) { try await node.report($0) }
        get(AdminAPI.Path.leave) { await node.reading().leaving() }
        accept(AdminAPI.Path.leave) { try await node.leave($0) }
        router.post(RouterPath(AdminAPI.Path.restart)) { _, _ in
            let status = await node.reading().status()
            try node.lifecycle.restart()
            return try answer(status)
        }
        router.post(RouterPath(AdminAPI.Path.testNotifications)) { _, _ in
            try await node.sendTestNotification()
            return try await answer(node.reading().status())
        }
        for path in [AdminAPI.Path.takeovers, AdminAPI.Path.otherRecords] {
            router.post(RouterPath(path)) { _, _ in
                try await answer(node.recovery.takeOver(keepingRecords: path == AdminAPI.Path.takeovers))
            }
        }
        accept(AdminAPI.Path.recoveryChecks) { try await node.recovery.check($0) }
        router.post(RouterPath(AdminAPI.Path.linkChecks)) { _, _ in try await answer(node.reach.checkLinks()) }
        accept(AdminAPI.Path.standardPorts) { (request: StandardPortsRequest) in
            try await node.reach.change(request)
            return request
        }
        accept(AdminAPI.Path.used) { (request: UsedRequest) in
            try await node.recovery.correct(request)
            return request
        }
        router.post(RouterPath(AdminAPI.Path.recoveryKey)) { _, _ in try await answer(node.recovery.recoveryKey()) }
        router.post(RouterPath(AdminAPI.Path.identity)) { _, _ in try await answer(node.lifecycle.renewIdentity()) }
        if let statistics {
            router.get(RouterPath(AdminAPI.Path.exchange)) { request, _ in
                guard let by = try QueryParameters(request).optionalText("by").flatMap(ExchangeView.Grouping.init)
                else {
                    throw AdminError(.unusable, "The parameter “by” has to be member, file or day.")
                }
                return try await answer(statistics.exchange(by: by))
            }
        }
        if let accounts {
            get(AdminAPI.Path.accounts) { try await accounts.accounts() }
            accept(AdminAPI.Path.accounts) { try await accounts.perform($0 as AccountRequest) }
            accept(AdminAPI.Path.tokens) { try await accounts.perform($0 as TokenRequest) }
            get(AdminAPI.Path.sources) { try await accounts.sources() }
            accept(AdminAPI.Path.sources) { try await accounts.perform($0 as SourceRequest) }
            accept(AdminAPI.Path.purges) { try await accounts.purge($0 as PurgeRequest) }
            accept(AdminAPI.Path.siteChecks) { try await accounts.check($0 as SiteCheckRequest) }
            get(AdminAPI.Path.secrets) { try await accounts.secrets() }
            accept(AdminAPI.Path.secrets) { try await accounts.perform($0 as SecretsRequest) }
            add(accounts, to: router)
            get(AdminAPI.Path.names) { try await accounts.stableNames() }
            router.post(RouterPath(AdminAPI.Path.names)) { request, _ in
                try await answer(accounts.assign(question(request, limit: PublishedText.byteLimit)))
            }
            router.post(RouterPath(AdminAPI.Path.imports)) { request, _ in
                try await answer(accounts.begin(importRequest(in: request)))
            }
            router.get(RouterPath(AdminAPI.Path.imports)) { request, _ in
                try answer(accounts.progress(ofImportFor: QueryParameters(request).text("account")))
            }
        }
        addMetrics(to: router)
        // Added last, so that it handles only requests that match no route.
        router.middlewares.add(WrongMethodMiddleware(routes: router.routes.map { ($0.path, $0.method) }))
        return router
    }

    private func add(_ trees: any TreeAdministration, to router: Router<BasicRequestContext>) {
        router.post(RouterPath(AdminAPI.Path.trees)) { request, _ in
            try await answer(trees.perform(treeChange(in: request)))
        }
        router.post(RouterPath(AdminAPI.Path.treeFiles)) { request, _ in
            let folder = try TreeFolder(checking: QueryParameters(request).text("folder"))
            return try await answer(trees.stage(treeUpload(in: request), for: folder.account))
        }
        router.get(RouterPath(AdminAPI.Path.treeFiles)) { request, _ in
            try await answer(trees.file(at: StableName(checking: QueryParameters(request).text("name"))))
        }
    }

    func addMetrics(to router: Router<BasicRequestContext>) {
        router.get(RouterPath(AdminAPI.Path.metrics)) { _, _ in
            let text = await node.reading().metrics(sentBytes)
            return Response(
                status: .ok, headers: [.contentType: PrometheusText.mediaType],
                body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
        }
    }

    private func estimate(_ query: QueryParameters) async throws -> EstimateView {
        let length = try query.integer("length", in: 0...Int.max)
        let replicas = try query.optionalInteger("replicas", in: 0...PostRequest.replicasLimit)
        let files = try query.optionalInteger("files", in: 1...Int.max) ?? 1
        let earlier = try query.optionalText("earlier").map(FileID.init(typed:))
        let reading = await node.reading()
        let audience = try query.optionalText("to").map { try reading.audience(named: $0) }
        return reading.estimate(
            length: ByteCount(length), files: files, replicas: replicas, for: audience, after: earlier)
    }

    private func why(_ query: QueryParameters) async throws -> DecisionView {
        let file = try FileID(typed: query.text("file"))
        let text = try query.text("from")
        guard let address = IPAddress(text) else {
            throw AdminError(
                .unusable,
                "“\(text.printable)” is not an IP address; give one such as 192.0.2.7 or 2001:db8::7 with --from.")
        }
        return try await node.why(file, at: query.optionalText("name").map(StableName.init(checking:)), from: address)
    }

    /// Keys that this version cannot change are ignored, whatever their values are.
    private func limits(in request: Request) async throws -> [String: String] {
        struct Value: Decodable {
            let text: String?

            init(from decoder: any Decoder) { text = try? String(from: decoder) }
        }
        let (given, keys) = (try await question(request) as [String: Value?], node.limits.fields.map(\.key))
        return try given.compactMapValues(\.self).filter { keys.contains($0.key) }.mapValues { value in
            guard let text = value.text else { throw Self.unexpectedJSON }
            return text
        }
    }

    private func question<Question: Decodable>(_ request: Request, limit: Int = AdminAPI.requestBodyLimit) async throws
        -> Question
    {
        let body: ByteBuffer
        do {
            body = try await request.body.collect(upTo: limit)
        } catch {
            throw AdminError(.tooLarge, "The request is longer than \(limit) bytes.")
        }
        do {
            return try JSONDecoder().decode(Question.self, from: Data(body.readableBytesView))
        } catch {
            throw Self.unexpectedJSON
        }
    }

    private func answer<Value: Codable & Sendable>(_ value: Value) throws -> Response {
        try Response(status: .ok, json: Answer(value))
    }
}
