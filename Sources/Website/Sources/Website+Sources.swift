import Buckets
import Edge
public import Operations
import Primitives
import Storage
import Synchronization

extension Website: SourceAdministration {
    public func sources() async throws -> [SourceView] {
        var views: [SourceView] = []
        try await saveDownloads()
        for (name, source) in settings.sources().sorted(by: { $0.key < $1.key }) {
            views.append(try await view(of: source, as: name))
        }
        return views
    }

    public func perform(_ request: SourceRequest) async throws -> SourceView {
        let (name, library) = (request.name, try library)
        guard let source = request.source ?? settings.sources()[name] else {
            throw AdminError(
                .unknown, "There is no source “\(name.excerpt)”; `\(program) source list` shows all of them.")
        }
        if let complaint = source.complaint(as: name) {
            throw AdminError(.unusable, "This source cannot be added: \(complaint).")
        }
        guard request.source == nil || store.read({ $0.accounts[name] == nil }) else {
            throw AdminError(.conflict, "There is already an account “\(name)”; choose another name.")
        }
        try await postings.perform { try await library.host.save(request) }
        let view = try await view(of: source, as: name)
        await library.maintain()
        return view
    }

    var library: SourceLibrary {
        get throws(HTTPError) {
            guard let library = attachedLibrary.withLock(\.self) else { throw .starting }
            return library
        }
    }

    func attachSources(to host: any SourceHost) async {
        let library = SourceLibrary(
            (try? await store.database.perform { try $0.sourceFiles() }) ?? [], host: host, site: self)
        attachedLibrary.withLock { $0 = library }
        await library.endMissing()
        await library.maintain()
    }

    private func view(of source: Source, as name: String) async throws -> SourceView {
        let library = try library
        if source.folder != nil { await library.check(name, source) }
        let records = await library.entries.values.map(\.record).filter { $0.source == name }
        var view = SourceView(name: name, source: source, link: "\(try await node.recent().siteURL)/\(name)/")
        (view.files, view.size) = (records.count, records.reduce(.zero) { $0 + $1.length })
        view.downloads = try await downloadTotals(of: records.map(\.file)).values.reduce(0) { $0 + $1.count }
        view.problem = await library.problem(of: name)
        guard source.s3 != nil, let bucket = try? await library.host.buckets.bucket(of: name) else { return view }
        await Task { await bucket.check() }.wait(until: .now + .seconds(3))
        (view.problem, view.siblings) = (view.problem ?? bucket.problem, library.host.buckets.siblings(of: name))
        if let shared = try await node.recent().facts.networkURL, view.siblings != [] {
            view.link = "\(shared)/\(name)/"
        }
        return view
    }
}
