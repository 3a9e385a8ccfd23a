import Catalogue
import Edge
import Operations
import Primitives
import Synchronization

// Posts uploaded files, and withdraws them.
extension Website {
    /// Posts the bytes that an upload has received. If that was done already, returns the same publication again.
    func publish(upload id: String) async throws -> Publication {
        try await postings.perform {
            let records = self.store.current
            guard let upload = records.uploads[id] else { throw HTTPError.notFound }
            if let publication = upload.publication.flatMap({ records.publications[$0] }) { return publication }
            return try await self.post(upload)
        }
    }

    private func post(_ upload: Upload) async throws -> Publication {
        let (options, before, began) = (upload.options, try await node.current(), upload.postingBegan ?? now())
        try await store.change { records in
            try records.checkRoomForPublication(by: upload.account)
            records.uploads[upload.id]?.postingBegan = began
        }
        // Each private file gets its own key, so two people with the same content learn nothing of each other.
        var request = PostRequest(
            name: options.name, mediaType: MediaType.of(name: options.name), length: ByteCount(upload.offset),
            replicas: options.replicas, audience: try options.list.map { try before.audience(named: $0) },
            expires: options.days.map { now() + .seconds($0 * 86_400) }, isReplacing: options.isPrivate,
            isPrivate: options.isPrivate)
        request.keepsCopies = true
        let body = UploadedBytes(upload: upload, receiver: uploads)
        // The node sends about one copy to the members. Readers may have taken the allowance since the upload began.
        var unused = options.replicas == 0 ? .zero : request.length
        let limit = unused == .zero ? nil : store.current.accounts[upload.account]?.limits.allowance
        guard allowances.take(unused, for: upload.account, limit: limit) else {
            throw AdminError(
                .tooLarge, "Too little of your allowance is left to make copies of this file; ask for more.")
        }
        defer { allowances.giveBack(unused, to: upload.account) }
        let posting = try await node.operations.publishing.post(request, body: body).value.posting
        node.forgetSnapshot()
        let earlier = before.posting(here: posting.file)
        if posting.replicas > 0, earlier?.replicas ?? 0 == 0 {
            allowances.prepay(unused, for: upload.account)
            unused = .zero
        }
        let origin: Publication.Origin = earlier == nil ? .new : posting.postedAt < began ? .postedBefore : .own
        var new = Publication(of: posting, by: upload.account, named: options.name, role: options.role, at: now())
        (new.title, new.summary, new.collection) = (options.title, options.summary, options.collection)
        new.endsAt = request.expires
        new.copies = options.replicas ?? before.facts.replicas
        do {
            let publication = try await store.change { [new] records in
                _ = try records.account(named: new.account)
                let publication = try records.add(new, origin)
                records.finish(upload, as: publication)
                return publication
            }
            try? await uploads.removeBytes(of: upload.id)
            return publication
        } catch {
            if origin == .new { try? await node.operations.publishing.withdraw(posting.file) }
            throw error
        }
    }

    func payForReceiving(_ count: Int, by account: Account) throws(HTTPError) {
        guard
            allowances.take(
                Upload.receivingCost(of: ByteCount(count)), for: account.name, limit: account.limits.allowance)
        else {
            throw HTTPError(.contentTooLarge, "Your allowance is used up, and receiving a file needs some too.")
        }
    }

    /// Discards an upload, unless its file is published already.
    func discard(upload id: String) async throws {
        try await postings.perform {
            guard self.store.current.uploads[id]?.publication == nil else {
                throw AdminError(.conflict, "This file is published already; withdraw it on its page.")
            }
            try await self.uploads.discard(id)
        }
    }

    /// Ends the publications of files that have expired or that the operator has withdrawn, and withdraws their images.
    func endLapsedPublications() async throws {
        let (records, snapshot, now) = (store.current, try await node.current(), now())
        for publication in records.publications.all where !publication.isWithdrawn {
            let hasEnded =
                publication.endsAt ?? publication.expires ?? .latest < now
                || snapshot.facts.withdrawnNames[publication.file] != nil
            if hasEnded, publication.posting(in: snapshot) == nil { try await withdraw(publication: publication.id) }
        }
    }

    /// Withdraws a publication with its image.
    /// - Returns: whether links to the file go on working, because somebody else has posted it too.
    @discardableResult
    func withdraw(publication id: String) async throws -> Bool {
        if let image = store.current.publications[id]?.image { try await withdraw(publication: image) }
        return try await postings.perform {
            let records = self.store.current
            guard let publication = records.publications[id], !publication.isWithdrawn else { return false }
            let posting = try await self.node.current().posting(here: publication.file)
            let isPosted = posting != nil
            var isShared = records.isShared(publication)
            if let posting, !isShared { isShared = try await self.pathPostings.keep(posting) }
            if isPosted, !isShared { try await self.node.operations.publishing.withdraw(publication.file) }
            self.node.forgetSnapshot()
            try await self.store.change { $0.publications[id]?.isWithdrawn = true }
            return isPosted && isShared
        }
    }
}

/// Runs asynchronous operations one after the other, each to its end even if its caller is cancelled.
final class SerialTasks: Sendable {
    private let last = Mutex<Task<Void, Never>?>(nil)

    func perform<Value: Sendable>(_ operation: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await last.withLock { last in
            let task = Task { [earlier = last] in
                await earlier?.value
                return try await operation()
            }
            last = Task { _ = await task.result }
            return task
        }.value
    }
}
