import Buckets
import Foundation
public import Operations
public import Primitives

// Adding, listing and purging sources.
extension Library {
    /// Call this once the library has its node, and from then on every few seconds.
    public func maintainSources(through host: any SourceHost) async {
        guard
            await background.attempt(
                "read the records of its sources", { try await sources.attach(LibraryOutlet(self, host)) })
        else { return }
        await sources.maintain()
        secrets.beginTurn(in: self)
    }

    public func stopSources() async {
        secrets.stop()
        await sources.detach()
    }

    /// Adds, replaces or removes a source.
    /// - Returns: the source as it is now, or was.
    public func change(_ request: SourceRequest) async throws -> Source {
        let name = request.name
        guard let source = request.source ?? sources.settings[name] else { throw Self.unknownSource(name) }
        if let complaint = source.complaint(as: name) {
            throw AdminError(.unusable, "This source cannot be added: \(complaint).")
        }
        guard request.source == nil || read({ $0.accounts[name] == nil }) else {
            throw AdminError(.conflict, "There is already an account “\(name)”; choose another name.")
        }
        try await sources.host.save(request)
        secrets.forgetSources(except: sources.settings)
        await sources.maintain()
        return source
    }

    /// - Parameter isNew: whether to try its origin, and to say what is withheld.
    /// - Returns: its view without the downloads, and the IDs under which these are counted.
    public func view(of source: Source, as name: String, isNew: Bool) async throws -> (SourceView, [FileID]) {
        let snapshot = try await node.recent()
        var view = SourceView(name: name, source: source, link: "\(snapshot.siteURL(of: name))/\(name)/")
        guard sources.settings[name] != nil else { return (view, []) }
        let paths = try await sources.paths(of: name)
        let (origin, bucket, end) = (paths.pieces.origin, paths.pieces.bucket, ContinuousClock.now + .seconds(3))
        let remarks = Task {
            guard isNew else { return [String]() }
            async let isLive = source.live == true ? false : origin.hasLivePlaylist()
            return await origin.remarks() + (isLive ? ["It has a playlist without an end. " + StreamPart.advice] : [])
        }
        await Task { if let bucket { await bucket.check() } else { await paths.checkHealth() } }.wait(until: end)
        let (records, health) = await (paths.records.values, paths.health)
        (view.files, view.size) = (records.count, records.reduce(.zero) { $0 + $1.length })
        (view.requests, view.siteSecret) = (health.counts, paths.pieces.host.siteSecret)
        view.problem = await problem(of: paths) ?? bucket?.problem
        if isNew, view.problem == nil { view.remarks = await remarks.wait(until: end + .seconds(3))?.get() }
        if isNew, !sharesBucket(ofSource: name), let remark = snapshot.remark(onName: name) {
            view.remarks = (view.remarks ?? []) + [remark]
        }
        if bucket != nil {
            view.siblings = sources.siblings(of: name)
            if let shared = snapshot.facts.networkURL, view.siblings != [] { view.link = "\(shared)/\(name)/" }
        }
        let ids = Array(try await statisticsIDs(ofPathsOf: name).values.joined())
        return (view, ids + (source.live == true ? [FileID(segmentsOf: own)] : []))
    }

    /// - Parameter path: a source's name with the beginning of paths, or the link of that.
    public func purge(_ path: String) async throws -> PurgeView {
        let given = path.contains("://") ? URL(string: path)?.path(percentEncoded: false) ?? path : path
        let segments = TreePath.segments(of: given.hasSuffix("*") ? String(given.dropLast()) : given)
        guard let name = segments.first, sources.settings[name] != nil else {
            throw Self.unknownSource(segments.first ?? "")
        }
        let prefix = TreePath.composed(segments.dropFirst()) + (given.hasSuffix("/") && segments.count > 1 ? "/" : "")
        let paths = try await sources.paths(of: name)
        var count = await paths.purge(below: prefix)
        // It may have been copied from a link.
        if count == 0, let decoded = PercentEncoding.decode(prefix) { count = await paths.purge(below: decoded) }
        await sources.maintain()
        return PurgeView(path: "\(name)/\(prefix)", files: count)
    }

    func problem(of paths: SourcePaths) async -> String? {
        read { $0.accounts[paths.name] == nil }
            ? await paths.problem : "The source “\(paths.name)” hides the account of that name; rename it in node.yaml."
    }

    static func unknownSource(_ name: String) -> AdminError {
        AdminError(.unknown, "There is no source “\(name.excerpt)”; `\(program) source list` shows all of them.")
    }
}

extension Task {
    /// Nil if it has not ended in time. It then goes on.
    @discardableResult
    func wait(until deadline: ContinuousClock.Instant) async -> Result<Success, Failure>? {
        let (results, sender) = AsyncStream.makeStream(of: Result<Success, Failure>.self)
        let timer = Task<Void, Never> {
            try? await ContinuousClock().sleep(until: deadline)
            sender.finish()
        }
        defer { timer.cancel() }
        Task<Void, Never> { sender.yield(await result) }
        return await results.first { _ in true }
    }
}
