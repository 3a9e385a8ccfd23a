import Catalogue
import Claims
import Operations
import Primitives
import Storage
import Synchronization

// The one way by which the bytes of links, publications and paths come in.
extension Library {
    /// Writes files to the disk and hashes them, for `post`.
    func receive<Value: Sendable>(_ upload: TreeUpload, post: ([IngestedFile]) async throws -> Value) async throws
        -> Value
    {
        switch upload {
        case .one(let request, let body):
            try await node.host.accepting(batch: nil) {
                try await post([Intake(folder: $0, contents: contents).take(body, length: request.length)])
            }
        case .many(let files):
            try await node.host.accepting(batch: files.count) { folder in
                try await post(Intake(folder: folder, contents: contents).take(files.map(\.content)))
            }
        }
    }

    /// Keeps and posts files, and lets `record` write their names and claims.
    func admit<Value: Sendable>(_ arrivals: [Arrival], record: @escaping @Sendable (inout Transaction) throws -> Value)
        async throws -> Value
    {
        let host = try node.host
        try await adoptReturned()
        for arrival in arrivals {
            try refuseIfDenied(arrival.file.digests.fileID)
            if let link = arrival.link { contents.add(link) }
        }
        try host.checkRoom(forBudgetsOf: Set(arrivals.filter { $0.claim.terms.budget ?? .max < .max }.map(\.id)))
        let files = try arrivals.map {
            ($0.file, Manifest(posting: try reconciler.draft(for: $0), pieces: $0.file.digests.pieces))
        }
        let result = Mutex<(value: Value?, others: Set<FileID>)>((nil, []))
        try await host.keep(files) { [reconciler] in
            let others = try await reconciler.admit(arrivals) { change in
                let value = try record(&change)
                result.withLock { $0.value = value }
            }
            result.withLock { $0.others = others }
        }
        guard case (let value?, let others) = result.withLock({ $0 }) else {
            preconditionFailure("a host commits or throws")
        }
        try await reconciler.reconcile(others)
        return value
    }

    func refuseIfDenied(_ file: FileID) throws(AdminError) {
        guard let denial = contents.denial(of: file) else { return }
        throw AdminError(
            .conflict,
            "The file was not posted: it is denied here for legal reasons; `\(program) deny --undo \(denial)` allows it again."
        )
    }
}

extension PrivateLink {
    /// Each private file gets its own key, so two people with the same content learn nothing of each other.
    init(withNewKeyTo content: FileID) {
        var generator = SystemRandomNumberGenerator()
        self.init(content: content, key: LinkKey(using: &generator))
    }
}
