import Catalogue
import Console
import Edge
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
        let (options, before) = (upload.options, try await node.current())
        var request = PostRequest(
            name: options.name, mediaType: MediaType.of(name: options.name), length: ByteCount(upload.offset),
            replicas: options.replicas, audience: try options.list.map { try before.audience(named: $0) },
            expires: options.days.map { now() + .seconds($0 * 86_400) }, isPrivate: options.isPrivate)
        request.keepsCopies = true
        let body = UploadedBytes(upload: upload, receiver: uploads)
        let posting = try await node.administration.post(request, body: body).value.posting
        let wasPosted = before.posting(here: posting.file) != nil
        // The node sends about one copy to the members.
        if !wasPosted, posting.replicas > 0 { _ = allowances.take(posting.length, for: upload.account, limit: nil) }
        var new = Publication(of: posting, by: upload.account, named: options.name, role: options.role, at: now())
        (new.title, new.summary, new.collection) = (options.title, options.summary, options.collection)
        node.forgetSnapshot()
        let publication = try await store.change { [new] records in
            _ = try records.account(named: new.account)
            let publication = try records.add(new, wasPosted: wasPosted)
            records.uploads[upload.id]?.publication = publication.id
            return publication
        }
        try? await uploads.removeBytes(of: upload.id)
        return publication
    }

    /// Withdraws a publication with its image.
    /// - Returns: whether links to the file go on working, because somebody else has posted it too.
    @discardableResult
    func withdraw(publication id: String) async throws -> Bool {
        if let image = store.current.publications[id]?.image { try await withdraw(publication: image) }
        return try await postings.perform {
            let records = self.store.current
            guard let publication = records.publications[id], !publication.isWithdrawn else { return false }
            let isPosted = try await self.node.current().posting(here: publication.file) != nil
            let isShared = records.isShared(publication)
            if isPosted, !isShared { try await self.node.administration.withdraw(publication.file) }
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
