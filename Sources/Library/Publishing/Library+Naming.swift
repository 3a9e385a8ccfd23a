import Catalogue
import Claims
public import Operations
public import Primitives
import Storage

// Files pass from links to accounts, and back.
extension Library {
    /// Lets a stable name lead to a posted file. The name takes the place of the link by which the file came in.
    public func assign(_ name: StableName, _ request: StableNameRequest) async throws {
        let (file, snapshot) = try await keptFile(request.file, for: name.account)
        let (title, summary) = try (
            PublishedText.title(request.title ?? ""), PublishedText.description(request.description ?? "")
        )
        let (replacesTerms, files) = (request.replacesTerms == true, contents.files(withContentOf: request.file))
        let added = try await transact(changingPaths: name.isPath) { change -> Publication? in
            let link = try change.takeLink(to: request.file, for: name.account)
            let isCorrection = request.isCorrection == true
            let earlier = isCorrection ? nil : try change.records.publication(of: files, named: name, at: change.now)
            let old = isCorrection && !name.isPath ? try change.records.corrected(by: name, at: change.now) : nil
            let held = earlier == nil ? change.records.holdingBack(name, at: change.now) : nil
            guard !link.audience.isHidden || (earlier ?? held)?.audience.isHidden == true else {
                throw AdminError.hiddenLink
            }
            guard held?.file.isPrivate ?? link.file.isPrivate == link.file.isPrivate else {
                throw AdminError(
                    .conflict, "“\(name.description.excerpt)” has another audience; post the file again with --as.")
            }
            if name.isPath {
                try self.place(link, at: name, replacingTerms: replacesTerms, snapshot, in: &change)
                return nil
            }
            var new = Publication(
                of: link, length: file.length, by: name.account,
                named: old?.name(forFileCalled: link.postedName) ?? name.name,
                role: .listed, at: change.now)
            (new.title, new.summary) = (title, summary)
            change.records.note(originalName: link.postedName, in: &new)
            if let held { new.holdBack(like: held) }
            guard let old else {
                try change.paths(of: name.account).check(adding: name.name)
                return try change.records.add(new, withContent: files, replacingTerms: replacesTerms, at: change.now)
            }
            if !replacesTerms { new.terms = new.terms.continuing(old.terms) }
            return try change.records.replaceFile(of: old.id, with: new)
        }
        // If the file cannot be read now, `maintain` tries again, and reports it.
        guard let added, added.media == nil, let media = try? await added.examine(open(added)) else { return }
        try await change {
            if $0.publications[added.id]?.file == added.file { $0.publications[added.id]?.media = media }
        }
    }

    /// Gives a file that was posted on the command line its pages and statistics.
    public func adopt(_ id: FileID, into account: String) async throws -> Publication {
        let (posting, _) = try await keptFile(id, for: account)
        return try await transact { change in
            let link = try change.takeLink(to: id, for: account)
            try change.paths(of: account).check(adding: link.postedName)
            var new = Publication(
                of: link, length: posting.length, by: account, named: link.postedName,
                role: link.file.isPrivate || link.terms.list != nil ? .unlisted : .listed, at: posting.postedAt)
            new.schedule(asDraft: link.isUnreleased, at: change.now)
            return try change.records.add(new, withContent: [id], at: change.now)
        }
    }

    /// Removes an account with its pages, feeds and paths. The links to its files go on working, with their terms.
    public func remove(_ account: Account) async throws {
        try await transact(changingPaths: true) { change in
            let current = try Dictionary(change.database.treeFiles(of: account.name, in: "").map { ($0.path, $0.file) })
            { $1 }
            for claim in try change.database.claims(of: .account(account.name)) {
                try change.remove(claim)
                var link = claim
                (link.kind, link.key) = (.link, "\(claim.kind.rawValue)/\(claim.key)")
                if claim.kind == .path, current[claim.key] != claim.file { link.isWithdrawn = true }
                try change.save(link)
            }
            try change.database.removeTree(of: account.name)
            change.records.remove(account)
        }
    }

    /// Makes sure that the node itself keeps a posted file's bytes, since those of a source can change.
    private func keptFile(_ id: FileID, for account: String) async throws -> (Posting, NodeSnapshot) {
        guard let posting = try await node.current().posting(here: id) else { throw AdminError.notPosted }
        try refuseIfDenied(id)
        if try node.host.isKeptBySource(id) {
            var request = PostRequest(name: posting.name, mediaType: posting.mediaType, length: posting.length)
            request.account = account
            let file = LocalFile(try await node.host.open(id), length: posting.length)
            guard try await post(request, body: file.bytes).posting.file == id else { throw AdminError.notPosted }
        }
        return (posting, try await node.current())
    }
}

extension Transaction {
    /// Removes the account's links to a file, or else those of no present account, and returns the claim that
    /// they leave to it.
    fileprivate mutating func takeLink(to file: FileID, for account: String) throws -> Claim {
        let live = try liveClaims(on: file).sorted { $0.since < $1.since }
        let own = live.filter { $0.kind == .link && $0.owner.account == account }.sorted { $0.since > $1.since }
        func isLoose(_ claim: Claim) -> Bool { claim.kind == .link && records.accounts[claim.owner.name ?? ""] == nil }
        let links = own.isEmpty ? live.filter(isLoose) : own
        guard var claim = links.first ?? live.first(where: { !$0.audience.isHidden }) ?? live.first else {
            throw AdminError.notPosted
        }
        for link in links { try remove(link) }
        guard claim.owner.account != account else { return claim }
        if links.isEmpty { claim.terms = Terms(list: claim.terms.list) }
        claim.owner = .account(account)
        // The operator has been given the plain link, so claims that have ended cannot keep it.
        claim.namesOwner = live.filter { !isLoose($0) }.linksMustName(claim.owner)
        return claim
    }
}

extension AdminError {
    public static let notPosted = AdminError(.unknown, "This file is not posted here; post it first.")
    static let hiddenLink = AdminError(
        .conflict,
        "This file is posted only for some people or nodes, and a stable name would show it to all; "
            + "post it again with --replace.")
}
