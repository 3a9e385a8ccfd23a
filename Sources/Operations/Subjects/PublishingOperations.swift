public import Catalogue
import Overlay
public import Primitives

/// Makes and ends the claims that commands ask for.
public protocol PublishingOperations: Sendable {
    /// Posts a file while its bytes arrive. The sender can send only as fast as the body is read.
    func post(_ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable) async throws -> PostedLink

    /// Posts small files together: either all of them, or none.
    func post(_ files: [(request: PostRequest, content: [UInt8])]) async throws -> [PostedLink]

    /// The live claims on a file, the earliest first.
    func claims(on file: FileID) async throws -> [ClaimView]

    /// Has copies of a file made now, even if nobody reads it.
    func hastenCopies(of file: FileID) async throws

    /// Ends claims, and withdraws the file if none is left. Returns them once that is on disk.
    func withdraw(_ file: FileID, as request: WithdrawalRequest) async throws -> [ClaimView]

    /// Whether a withdrawal reaches other nodes only after this one has caught up with its newer records.
    var holdsWithdrawals: Bool { get }
}

/// What a post has made.
public struct PostedLink: Sendable {
    /// The file's posting, which also satisfies the other claims.
    public var posting: Posting
    public var expires: WallTime?
    /// The link's parameter `by`.
    public var account: String?
    /// The key of its budget in `NodeFacts.budgets`.
    public var budgetID: FileID
    public var otherClaims: [ClaimView] = []
    /// The files with the same content to which the operator's links have ended.
    public var replacedFiles: [FileID] = []
    /// The earlier claim whose narrower audience the file keeps.
    public var heldBack: ClaimView?
    /// Whether the post has only brought back the lost bytes of that claim.
    public var isRepair = false
    /// Whether that claim only has the same name.
    public var isHeldByName = false

    public init(_ posting: Posting) { (self.posting, expires, budgetID) = (posting, posting.expires, posting.file) }
}

extension NodeOperations {
    /// Posts a file of the operator.
    /// - Parameter reading: the node's state just before.
    public func post(
        _ question: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable, after reading: NodeSnapshot
    ) async throws -> PostedView {
        try reading.check(question)
        let posted = try await publishing.post(question, body: body)
        // A private file gets its link only when it is posted.
        let after = await self.reading()
        var view = after.view(of: posted, by: question, after: reading.posting(here: posted.posting.file))
        guard question.isPrivate else { return view }
        view.isPrivate = true
        let ended = posted.replacedFiles.compactMap(reading.posting(here:)).map(reading.link(to:))
        view.endedLinks = ended.isEmpty ? nil : ended
        if let content = after.facts.privateLinks[view.id]?.content, after.posting(here: content) != nil {
            view.openLink = try await publishing.claims(on: content).first?.link
        }
        return view
    }

    /// Posts small public files of the operator together.
    public func post(_ files: [(request: PostRequest, content: [UInt8])], after reading: NodeSnapshot) async throws
        -> [PostedView]
    {
        guard var together = files.first?.request else { return [] }
        together.length = files.reduce(.zero) { $0 + $1.request.length }
        try reading.check(together, lengths: files.map(\.request.length))
        let links = try await publishing.post(files)
        let after = await self.reading()
        var latest: [FileID: Posting] = [:]
        return zip(files, links).map { file, link in
            let id = link.posting.file
            let earlier = latest.updateValue(link.posting, forKey: id) ?? reading.posting(here: id)
            return after.view(of: link, by: file.request, after: earlier)
        }
    }

    public func details(of file: FileID) async throws -> FileDetailView {
        var view = try await reading().known(file)
        let claims = view.file.isOwn ? try await publishing.claims(on: file) : []
        view.claims = claims.isEmpty ? nil : claims
        if claims.contains(where: { $0.holders != nil }) { view.isUntold = nil }
        let outside = await outsideCopies(of: view.file.id)
        view.outsideCopies = outside.isEmpty ? nil : outside
        return view
    }

    public func hastenCopies(_ request: CopyRequest) async throws -> FileDetailView {
        let view = try await details(of: FileID(typed: request.file))
        try await publishing.hastenCopies(of: view.file.id)
        return view.isUntold == nil ? view : try await details(of: view.file.id)
    }

    public func withdraw(_ question: WithdrawalRequest) async throws -> WithdrawnView {
        var view = try await reading().withdrawal(of: FileID(typed: question.file))
        let ended = try await publishing.withdraw(view.id, as: question)
        let remaining = question.endsEverything ? [] : try await publishing.claims(on: view.id)
        if !remaining.isEmpty { view = WithdrawnView(id: view.id, name: view.name, holders: 0, remaining: remaining) }
        view.mirrorRemark = plainMirrors?.views().map(\.mirror).remark(onWithdrawing: ended.map(\.name))
        for file in Set(ended.compactMap(\.file)).sorted() {
            let claims = try await publishing.claims(on: file)
            if !claims.isEmpty { view.staying = (view.staying ?? []) + claims }
        }
        view.ended = ended.isEmpty ? nil : ended
        view.isHeld = publishing.holdsWithdrawals ? true : nil
        return view
    }
}

extension NodeSnapshot {
    /// The disk that files need at least. One with the length of a stored file may have its bytes, and then needs none.
    /// - Complexity: grows with the number of known files.
    public func leastRoom(for lengths: [ByteCount]) -> ByteCount {
        var unknown = Set(lengths)
        overlay.catalogue.entries.summarise { file, summary in
            if unknown.contains(summary.length), overlay.catalogue.route(of: file)?.own == .complete {
                unknown.remove(summary.length)
            }
        }
        return lengths.filter(unknown.contains).reduce(.zero, +)
    }

    /// Throws if the file has expired, or does not fit on the disk.
    /// - Parameter lengths: those of the files, if the request stands for several.
    public func check(_ question: PostRequest, lengths: [ByteCount]? = nil) throws(AdminError) {
        let name = question.name
        if let expires = question.expires, expires <= facts.wallClock {
            throw AdminError(.unusable, "“\(name)” would have expired already; give a future time with --expires.")
        }
        guard question.length <= facts.freeDisk || leastRoom(for: lengths ?? [question.length]) <= facts.freeDisk else {
            throw AdminError(
                .noRoom,
                "“\(name)” takes \(question.length), and only \(facts.freeDisk) may still be stored here; "
                    + "make room on the disk first.")
        }
    }

    fileprivate func view(of posted: PostedLink, by question: PostRequest, after earlier: Posting?) -> PostedView {
        let (name, posting) = (question.name, posted.posting)
        var view = PostedView(
            id: posting.file, link: link(to: posting.file, name: name, for: posting.audience), name: name,
            length: posting.length,
            sha256: posting.sha256.hexadecimal, replicasWanted: Int(posting.replicas), expires: posted.expires,
            kept: KeptPropertiesView(posting, beside: question), earlier: earlierPost(earlier, followedBy: posting))
        if let account = posted.account { view.link += "?by=\(account)" }
        view.otherClaims = posted.otherClaims.isEmpty ? nil : posted.otherClaims
        if let claim = posted.heldBack {
            (view.heldBack, view.isPrivate) = (claim, posting.file.isPrivate ? true : nil)
            if posted.isHeldByName { view.isHeldByName = true } else { view.link = claim.link }
            view.repaired = posted.isRepair ? claim : nil
        }
        view.budget = facts.budgets[posted.budgetID]
        view.formats = formats(of: view.link)
        return view
    }
}

/// Reads bytes of a file, fewer only at its end. It blocks its thread.
public typealias BlockingReader = @Sendable (_ offset: Int64, _ count: Int) throws -> [UInt8]
