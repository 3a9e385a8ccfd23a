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
        var upload = upload
        upload.postingBegan = upload.postingBegan ?? now()
        try await store.change { [upload] records in
            try records.checkRoomForPublication(by: upload.account)
            records.uploads[upload.id]?.postingBegan = upload.postingBegan
        }
        let publication = try await post(upload, body: UploadedBytes(upload: upload, receiver: uploads))
        try? await uploads.removeBytes(of: upload.id)
        return publication
    }

    /// Posts a file that is on this machine already.
    func publish(
        _ file: LocalFile, for account: String, with options: PublishingOptions,
        adjust: @escaping @Sendable (inout Publication) -> Void = { _ in }
    ) async throws -> Publication {
        let upload = Upload(
            account: account, options: options, length: file.length, offset: file.length.bytes, expires: now())
        return try await postings.perform { try await self.post(upload, body: file.bytes, adjust: adjust) }
    }

    private func request(for upload: Upload, _ snapshot: NodeSnapshot) throws -> PostRequest {
        let (options, records) = (upload.options, store.current)
        // Each private file gets its own key, so two people with the same content learn nothing of each other.
        var request = PostRequest(
            name: options.name, mediaType: MediaType.of(name: options.name), length: ByteCount(upload.offset),
            replicas: options.replicas, audience: try options.list.map { try snapshot.audience(named: $0) },
            expires: options.days.map { max(now(), options.date ?? now()) + .seconds($0 * 86_400) },
            isReplacing: options.isPrivate, isPrivate: options.isPrivate)
        request.keepsCopies = true
        guard let old = options.replaces.flatMap({ records.publications[$0] }), let posting = old.posting(in: snapshot)
        else { return request }
        (request.expires, request.budget) = (old.endsAt ?? posting.expires, snapshot.facts.budgets[old.file]?.limit)
        if request.audience == nil, posting.audience != .network {
            request.audience =
                options.changesAudience == true && records.accounts[old.account]?.role == .owner
                ? .network : posting.audience
        }
        return request
    }

    private func post(
        _ upload: Upload, body: any AsyncSequence<[UInt8], any Error> & Sendable,
        adjust: (inout Publication) -> Void = { _ in }
    ) async throws -> Publication {
        let (options, before, began) = (upload.options, try await node.current(), upload.postingBegan ?? now())
        let request = try request(for: upload, before)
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
        if new.role == .listed, request.audience ?? .network != .network { new.role = .unlisted }
        (new.date, new.media) = (options.date, try? await examine(new, posting))
        new.schedule(asDraft: options.isDraft == true, at: now())
        if let original = options.originalName { note(originalName: original, in: &new) }
        adjust(&new)
        do {
            return try await store.change { [new] records in
                _ = try records.account(named: new.account)
                let publication =
                    try options.replaces.map { try records.replaceFile(of: $0, with: new, origin) }
                    ?? records.add(new, origin)
                records.finish(upload, as: publication)
                return publication
            }
        } catch {
            if origin == .new { try? await node.operations.publishing.withdraw(posting.file) }
            throw error
        }
    }

    func note(originalName: String, in new: inout Publication) {
        let name = StableName(account: new.account, name: new.name)
        new.note(originalName: originalName, isNameReused: store.read { $0.index.byName[name]?.isWithdrawn == false })
    }

    /// Lists the scheduled publications whose time has come.
    func releaseScheduled() async throws {
        let now = now()
        guard store.read({ $0.index.nextRelease <= now }) else { return }
        try await store.change { records in
            for due in records.publications.all where due.hold == .scheduled && !due.isWithdrawn {
                records.publications[due.id]?.schedule(asDraft: false, at: now)
            }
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

    /// Withdraws a publication with its image and its earlier files.
    /// - Returns: whether links to the file go on working, because somebody else has posted it too.
    @discardableResult
    func withdraw(publication id: String) async throws -> Bool {
        guard let publication = store.current.publications[id] else { return false }
        for earlier in store.current.earlierVersions(of: publication) { _ = try await withdrawFile(of: earlier.id) }
        let isShared = try await withdrawFile(of: id)
        try await withdraw(ifUnused: publication.image)
        return isShared
    }

    func withdraw(ifUnused image: String?) async throws {
        if let image, !store.current.isInUse(image: image) { try await withdraw(publication: image) }
    }

    private func withdrawFile(of id: String) async throws -> Bool {
        try await postings.perform {
            let records = self.store.current
            guard let publication = records.publications[id], !publication.isWithdrawn else { return false }
            let posting = try await self.node.current().posting(here: publication.file)
            let isPosted = posting != nil
            var isShared = records.isShared(publication)
            if let posting, !isShared { isShared = try await self.pathPostings.keep(posting) }
            if isPosted, !isShared { try await self.node.operations.publishing.withdraw(publication.file) }
            self.node.forgetSnapshot()
            try await self.store.change {
                $0.publications[id]?.isWithdrawn = true
                $0.publications[id]?.summary = ""
                $0.publications[id]?.episode?.extras = nil
            }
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
