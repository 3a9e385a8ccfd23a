import Catalogue
import Claims
public import Operations
public import Primitives
import Storage

// What the commands `post`, `show` and `unpost` do.
extension Library: PublishingOperations {
    /// The most other claims that the answer to a post names.
    private static let namedLimit = 20

    public func post(_ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable) async throws
        -> PostedLink
    {
        try await postLinks(.one(request, body))[0]
    }

    public func post(_ files: [(request: PostRequest, content: [UInt8])]) async throws -> [PostedLink] {
        try await postLinks(.many(files))
    }

    public func claims(on file: FileID) async throws -> [ClaimView] {
        let (claims, snapshot) = try await (liveClaims(on: file), node.current())
        let kept = try await database.perform { database in
            try claims.map {
                $0.kind == .path && !$0.key.isEmpty ? try database.treeFiles(of: $0.owner.name ?? "", at: $0.key) : []
            }
        }
        return zip(claims, kept).map { claim, files in
            var view = read { ClaimView(claim, $0, snapshot) }
            guard let own = files.first(where: { $0.file == file }), !own.isCurrent else { return view }
            view.expires = min(view.expires ?? .latest, own.keptUntil)
            if own != files.first { view.isReplaced = true }
            return view
        }
    }

    public func hastenCopies(of file: FileID) async throws {
        if reconciler.fleeting.hasten(file) {
            await resumeLastingFiles()
            try await reconciler.reconcile([file])
        }
        try node.host.hastenCopies(of: [file])
    }

    public func withdraw(_ file: FileID, as request: WithdrawalRequest) async throws -> [ClaimView] {
        let snapshot = try await node.current()
        return try await withdrawing { change in
            let (before, now) = (change.records, change.now)
            let meant = try change.liveClaims(on: file).filter { request.ends(ClaimView($0, before, snapshot)) }
            guard !meant.isEmpty || request.endsEverything else {
                throw AdminError(
                    .gone, "This name has ended already; `\(program) show \(file)` lists the file's other names.")
            }
            let replaced = try meant.flatMap(change.claims(replacedBy:))
            for claim in meant + replaced { try change.withdraw(claim) }
            change.heldWithdrawals? += replaced.map { HeldWithdrawal(of: $0, at: now) }
            change.heldWithdrawals? +=
                request.endsEverything
                ? [HeldWithdrawal(ofAllClaimsOn: file, at: now)] : meant.map { HeldWithdrawal(of: $0, at: now) }
            change.markedFiles = [file]
            // An episode takes its documents, its image and its replaced files with it.
            let others = change.records.publications.changes.compactMap { $0.old?.claim }.filter {
                $0.file != file && $0.isLive(at: now)
            }
            let paths = try change.endPathsWithTheirPublications()
            return (meant.sorted { $0.since < $1.since } + others + paths).map { ClaimView($0, before, snapshot) }
                + replaced.map { claim in
                    var view = ClaimView(claim, before, snapshot)
                    (view.isReplaced, view.file) = (true, claim.file)
                    return view
                }
        }
    }

    public var holdsWithdrawals: Bool { gate.isClosed }

    /// See `Database.operatorsLinks`.
    public func operatorsLinks(containing text: String, limit: Int) async throws -> [(
        file: FileID, link: FileLink, length: ByteCount, since: WallTime
    )] {
        let claims = try await database.perform { [now = now()] in
            try $0.operatorsLinks(containing: text, limit: limit, at: now)
        }
        guard !claims.isEmpty else { return [] }
        let snapshot = try await node.current()
        return claims.compactMap { claim in
            guard let link = claim.link(in: snapshot), let posting = snapshot.posting(here: claim.file) else {
                return nil
            }
            return (claim.file, link, posting.length, claim.since)
        }
    }

    /// The earliest first.
    func liveClaims(on file: FileID) async throws -> [Claim] {
        let now = now()
        return try await database.perform { try $0.claims(on: file) }.filter { $0.isLive(at: now) }.sorted {
            $0.since < $1.since
        }
    }

    private func postLinks(_ upload: TreeUpload) async throws -> [PostedLink] {
        let made = try await receive(upload) { files in
            var posts: [LinkPost] = []
            for (file, request) in zip(files, upload.requests) { posts.append(try await plan(request, of: file)) }
            return try await admit(posts.map(\.arrival)) { [posts] change in
                try posts.map { post in
                    guard post.makesLink else { return (link: post.arrival.claim, others: [Claim](), post: post) }
                    for old in post.replaced { try change.withdraw(old) }
                    let (link, others) = try change.add(link: post.arrival.claim, isReplacing: post.isReplacing)
                    return (link: link, others: Array(others.prefix(Self.namedLimit)), post: post)
                }
            }
        }
        let (snapshot, records) = (try await node.current(), records)
        return try made.map { link, others, post in
            guard let posting = snapshot.posting(here: link.file) else {
                throw AdminError(.conflict, "“\(link.name)” was withdrawn or has expired while it was being posted.")
            }
            var posted = PostedLink(posting)
            (posted.expires, posted.account) = (link.terms.expires, link.ownerInLinks)
            if let claims = store.readIndex({ $0.detailed[link.file] }), claims.soleOwner(at: now()) == nil {
                posted.budgetID = link.file.id(for: claims.budgetOwner(of: link, at: now()))
            }
            posted.heldBack = post.heldBack.map { ClaimView($0, records, snapshot) }
            (posted.isRepair, posted.isHeldByName) = (post.isRepair, post.isHeldByName)
            posted.otherClaims = others.map { ClaimView($0, records, snapshot) }
            let files = Set(post.replaced.map(\.file)).sorted()
            posted.replacedFiles = files.filter { !$0.isPrivate } + files.filter(\.isPrivate)
            return posted
        }
    }

    private struct LinkPost {
        let arrival: Arrival
        let isReplacing: Bool
        /// The links that a new private one takes the place of.
        var replaced: [Claim] = []
        /// The earlier claim whose narrower audience the file keeps.
        var heldBack: Claim?
        /// Whether the bytes of that claim were lost.
        var isRepair = false
        /// Whether that claim only has the same name.
        var isHeldByName = false

        var makesLink: Bool { arrival.claim != heldBack }
    }

    /// The post that only renews the bytes of an earlier claim, if the operator's link would widen that one's audience.
    private func renewal(by link: Claim, of file: IngestedFile) async throws -> LinkPost? {
        let snapshot = try await node.recent()
        let files = contents.files(withContentOf: link.file)
        guard files.contains(where: { snapshot.posting(here: $0) != nil }) else { return nil }
        let claims = try await database.perform { try $0.claims(onEach: files) }.joined().sorted { $0.since < $1.since }
        let lost = Set(files.filter { !snapshot.isWhole(here: $0) })
        return claims.claim(widenedBy: link, lost: lost, at: now()).map {
            LinkPost(
                arrival: Arrival(file: file, link: privateLinks[$0.file], claim: $0), isReplacing: false, heldBack: $0,
                isRepair: lost.contains($0.file))
        }
    }

    /// The link waits for its stable name. If that is going to be refused, so is the link, and if the file has that name
    /// already, or the name is held back, the link is no wider.
    private func post(_ link: Claim, of file: IngestedFile, for name: StableName, _ request: PostRequest) async throws
        -> LinkPost
    {
        let files = contents.files(withContentOf: link.file)
        try refuseSourceName(name.account)
        try records.checkRoom(forAccount: name.account)
        var earlier: Claim?
        if request.isCorrection, !name.isPath {
            _ = try records.corrected(by: name, at: now())
        } else {
            try await checkPath(of: name)
            earlier =
                name.isPath
                ? try await liveClaims(on: link.file).first { $0.owner == link.owner && $0.key == name.name }
                : try records.publication(of: files, named: name, at: now()).map {
                    // What it gets from its episode must not become its own.
                    var claim = $0.claim
                    claim.terms = $0.terms
                    return claim
                }
            if earlier == nil, !name.isPath { try records.checkRoomForPublication(by: name.account) }
        }
        if earlier == nil, let held = records.holdingBack(name, at: now()) {
            var key = held.file.isPrivate ? PrivateLink(withNewKeyTo: link.file) : nil
            if files.contains(held.file) { key = privateLinks[held.file] }
            var claim = link
            (claim.file, claim.isUnreleased) = (key?.file ?? link.file, true)
            claim.terms = link.audience.heldBack(like: held.audience).terms
            return LinkPost(
                arrival: Arrival(file: file, link: key, claim: claim), isReplacing: request.isReplacing,
                heldBack: held.claim, isHeldByName: true)
        }
        if earlier == nil, !request.isReplacing {
            let claims = try await database.perform { try $0.claims(onEach: files) }.flatMap(\.self)
            guard claims.hiddenLink(named: link.name, at: now()) == nil else { throw AdminError.hiddenLink }
        }
        var claim = earlier.map { link.sentAgain(after: $0, replacingTerms: request.isReplacing) } ?? link
        let hidden = earlier.flatMap { $0.kind == .publication && $0.audience.isHidden ? $0 : nil }
        claim.isUnreleased = hidden != nil
        var arrival = Arrival(file: file, link: privateLinks[claim.file], claim: claim)
        arrival.isFleeting =
            name.isPath && reconciler.fleeting.expects(file.digests.length, for: name, claim.terms, at: now())
        return LinkPost(arrival: arrival, isReplacing: request.isReplacing, heldBack: hidden)
    }

    private func plan(_ request: PostRequest, of file: IngestedFile) async throws -> LinkPost {
        let content = file.digests.fileID
        var claim = Claim(
            on: content, by: request.account.map { .account($0) } ?? .nodeOperator, .link, key: request.name,
            name: request.name, mediaType: request.mediaType,
            terms: Terms(
                copies: request.replicas, list: request.audience?.list, expires: try checked(expiry: request.expires),
                budget: request.budget
            ),
            since: now())
        guard request.isPrivate else {
            if let name = request.stableName { return try await post(claim, of: file, for: name, request) }
            if !request.isReplacing, request.account == nil, let renewal = try await renewal(by: claim, of: file) {
                return renewal
            }
            return LinkPost(arrival: Arrival(file: file, link: nil, claim: claim), isReplacing: request.isReplacing)
        }
        var earlier: [Claim] = []
        for id in contents.privateLinks(to: content).map(\.file) + [content] {
            earlier += try await liveClaims(on: id).filter { $0.kind == .link && $0.owner == claim.owner }
        }
        let known = request.isReplacing ? nil : earlier.first.flatMap { privateLinks[$0.file] }
        let link = known ?? PrivateLink(withNewKeyTo: content)
        claim.file = link.file
        var postedAt: WallTime?
        if known == nil, let old = earlier.first {
            claim.terms = claim.terms.continuing(old.terms)
            if request.isReplacing { postedAt = try await node.current().dateOfConfinement(of: old.file) }
        }
        return LinkPost(
            arrival: Arrival(file: file, link: link, claim: claim, postedAt: postedAt), isReplacing: false,
            replaced: request.isReplacing ? earlier : [])
    }
}

extension Transaction {
    /// An owner's links to one file differ only in their names, and share their terms.
    /// - Returns: the link as it is stored, and the live claims that are not among these links.
    fileprivate mutating func add(link: Claim, isReplacing: Bool) throws -> (Claim, others: [Claim]) {
        let all = try database.claims(on: link.file)
        func isSibling(_ claim: Claim) -> Bool {
            claim.kind == .link && claim.owner == link.owner && claim.key == claim.name
        }
        let siblings = all.filter { isSibling($0) && $0.isLive(at: now) }
        var link = link
        // The operator makes an account's link too, and shares the plain one with it.
        link.namesOwner = all.filter { $0.owner != .nodeOperator }.linksMustName(link.owner)
        if let first = siblings.min(by: { $0.since < $1.since }) {
            let terms = link.sentAgain(after: first, replacingTerms: isReplacing).terms
            link.since = isReplacing ? first.since + .milliseconds(-1) : max(link.since, first.since + .milliseconds(1))
            if !isReplacing, let same = siblings.first(where: { $0.key == link.key }) { link = same }
            link.terms = terms
        } else if link.owner == .nodeOperator {
            // An operator who posts a withdrawn file again gets its links back, unless they have expired.
            for var ended in all.filter(isSibling) where ended.terms.expires ?? .latest > now {
                (ended.isWithdrawn, ended.terms, ended.since) = (false, link.terms, link.since + .milliseconds(1))
                try save(ended)
            }
        }
        for var sibling in siblings where sibling.terms != link.terms {
            sibling.terms = link.terms
            try save(sibling)
        }
        try save(link)
        return (link, all.filter { !isSibling($0) && $0.isLive(at: now) })
    }
}

extension ClaimView {
    init(_ claim: Claim, _ records: Records, _ snapshot: NodeSnapshot) {
        let (kind, name): (Kind, String) =
            switch claim.kind {
            case .link: (.link, claim.name)
            case .publication: (.publication, records.publications[claim.key]?.firstName ?? claim.name)
            case .path: claim.key.isEmpty ? (.link, claim.name) : (.path, claim.key)
            case .source: (.source, PercentEncoding.decode(claim.key) ?? claim.key)
            }
        let whole = (claim.owner.name.map { $0 + "/" } ?? "") + name
        let link =
            [.path, .source].contains(kind)
            ? "\(snapshot.siteURL(of: claim.owner.name ?? ""))/\(TreePath.encoded(whole))"
            : claim.link(in: snapshot)?.description
        self.init(kind, account: claim.owner.name, name: whole, link: link ?? "")
        isReplaced = records.publications[claim.key]?.replacedIn == nil ? nil : true
        postedAs = claim.postedName == claim.name ? nil : claim.postedName
        (expires, copies, holders) = (claim.terms.expires, claim.terms.copies, claim.terms.list)
        (budget, isDraft) = (claim.terms.budget == .max ? nil : claim.terms.budget, claim.isUnreleased ? true : nil)
    }
}

extension Claim {
    init(operatorsLinkTo posting: Posting) {
        self.init(
            on: posting.file, by: .nodeOperator, .link, key: posting.name, name: posting.name,
            mediaType: posting.mediaType,
            terms: Terms(copies: Int(posting.replicas), list: posting.audience.list, expires: posting.expires),
            since: posting.postedAt)
    }

    /// Nil if the file is not posted.
    func link(in snapshot: NodeSnapshot) -> FileLink? {
        var link = snapshot.posting(here: file).flatMap { FileLink(snapshot.link(to: $0)) }
        link?.name = name
        link?.account = ownerInLinks
        return link
    }
}
