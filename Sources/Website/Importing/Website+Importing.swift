import Edge
import Library
public import Operations
import Primitives
import Synchronization

extension Website: ShowImporting {
    public func begin(_ request: ImportRequest) async throws -> ImportView {
        try await begin(request, isFromWebsite: false)
    }

    func begin(_ request: ImportRequest, isFromWebsite: Bool) async throws -> ImportView {
        let job = try ShowImport(request, to: self, at: await node.recent().siteURL(of:))
        guard let host = oldHosts.withLock(\.self) else { throw HTTPError.starting }
        let view = job.view
        try imports.withLock { imports in
            let earlier = imports[view.account]
            if let other = earlier?.job.view, other.isRunning, other.feed != view.feed {
                throw AdminError(
                    .conflict, "Another show is being imported for “\(view.account)”; wait until that has ended.")
            }
            earlier?.task.cancel()
            if imports.count >= Account.limit { imports = imports.filter(\.value.job.view.isRunning) }
            let task = Task {
                await earlier?.task.value
                await job.run(request.feed, through: isFromWebsite ? host.confined : host)
            }
            imports[view.account] = (job, task)
        }
        return view
    }

    public func progress(ofImportFor account: String) throws -> ImportView {
        guard let job = imports.withLock({ $0[account]?.job }) else {
            throw AdminError(
                .unknown,
                "There was no import for “\(account.excerpt)” since the node has started; start it again to continue.")
        }
        job.noteWatcher()
        return job.view
    }

    /// - Parameter account: nil for all.
    func stopImports(for account: String? = nil) async {
        let tasks = imports.withLock { $0.filter { $0.key == account ?? $0.key }.map(\.value.task) }
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
    }
}
