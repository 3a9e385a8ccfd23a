public import Catalogue
public import Primitives

/// Posts files, and withdraws them.
public protocol PublishingOperations: Sendable {
    /// Posts a file while its bytes arrive. The sender can send only as fast as the body is read.
    func post(
        _ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable
    ) async throws -> Verified<Manifest>
    /// Posts small files together: either all of them, or none.
    func post(_ files: [(request: PostRequest, content: [UInt8])]) async throws -> [Verified<Manifest>]

    /// Opens a file that was posted here, for reading.
    func open(_ file: FileID) async throws -> BlockingReader

    /// Withdraws a file that was posted here. Returns once the withdrawal is on disk.
    func withdraw(_ file: FileID) async throws

    /// Withdraws files together. Their names need not be remembered.
    func withdraw(_ files: [FileID]) async throws
}

extension PublishingOperations {
    public func withdraw(_ files: [FileID]) async throws { for file in files { try await withdraw(file) } }
}

extension NodeOperations {
    /// Posts a file of the operator.
    /// - Parameter reading: the node's state just before.
    public func post(
        _ question: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable, after reading: NodeSnapshot,
        accounts: (any AccountAdministration)?
    ) async throws -> PostedView {
        try reading.check(question)
        let posting = try await publishing.post(question, body: body).value.posting
        try await accounts?.operatorPosted(posting.file, wasPosted: reading.posting(here: posting.file) != nil)
        // A private file gets its link only when it is posted.
        let after = await self.reading()
        var view = after.view(of: posting, by: question, after: reading.posting(here: posting.file))
        guard question.isPrivate else { return view }
        view.isPrivate = true
        let others = after.otherPosts(ofContentOf: posting.file)
        if question.isReplacing {
            for other in others { try await publishing.withdraw(other.file) }
            view.endedLinks = others.isEmpty ? nil : others.map { after.link(to: $0) }
        } else {
            view.openLink = others.first { !$0.file.isPrivate }.map { after.link(to: $0) }
        }
        return view
    }

    /// Posts small public files of the operator together.
    public func post(
        _ files: [(request: PostRequest, content: [UInt8])], after reading: NodeSnapshot,
        accounts: (any AccountAdministration)?
    ) async throws -> [PostedView] {
        guard var together = files.first?.request else { return [] }
        together.length = files.reduce(.zero) { $0 + $1.request.length }
        try reading.check(together)
        let postings = try await publishing.post(files).map(\.value.posting)
        let after = await self.reading()
        var (views, latest) = ([PostedView](), [FileID: Posting]())
        for (file, posting) in zip(files, postings) {
            let earlier = latest.updateValue(posting, forKey: posting.file) ?? reading.posting(here: posting.file)
            try await accounts?.operatorPosted(posting.file, wasPosted: earlier != nil)
            views.append(after.view(of: posting, by: file.request, after: earlier))
        }
        return views
    }

    public func withdraw(_ question: WithdrawalRequest) async throws -> WithdrawnView {
        let view = try await reading().withdrawal(of: FileID(typed: question.file))
        try await publishing.withdraw(view.id)
        return view
    }
}

extension NodeSnapshot {
    /// Throws if the file has expired, or does not fit on the disk.
    public func check(_ question: PostRequest) throws(AdminError) {
        let name = question.name
        if let expires = question.expires, expires <= facts.wallClock {
            throw AdminError(.unusable, "“\(name)” would have expired already; give a future time with --expires.")
        }
        guard question.length <= facts.freeDisk else {
            throw AdminError(
                .noRoom,
                "“\(name)” takes \(question.length), and only \(facts.freeDisk) may still be stored here; "
                    + "make room on the disk first.")
        }
    }

    fileprivate func view(of posting: Posting, by question: PostRequest, after earlier: Posting?) -> PostedView {
        let name = question.name
        var view = PostedView(
            id: posting.file, link: link(to: posting.file, name: name, for: posting.audience), name: name,
            length: posting.length,
            sha256: posting.sha256.hexadecimal, replicasWanted: Int(posting.replicas), expires: posting.expires,
            kept: KeptPropertiesView(posting, beside: question), earlier: earlierPost(earlier, followedBy: posting))
        view.budget = facts.budgets[posting.file]
        view.formats = formats(of: view.link)
        return view
    }
}

/// Reads bytes of a file, fewer only at its end. It blocks its thread.
public typealias BlockingReader = @Sendable (_ offset: Int64, _ count: Int) throws -> [UInt8]
