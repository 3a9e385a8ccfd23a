import Library
public import Operations
import Storage

// The library's sources, with their download counts.
extension Website: SourceAdministration {
    public func sources() async throws -> [SourceView] {
        var views: [SourceView] = []
        try await saveDownloads()
        for (name, source) in library.sources.settings.sorted(by: { $0.key < $1.key }) {
            views.append(try await view(of: source, as: name, isNew: false))
        }
        return views
    }

    public func perform(_ request: SourceRequest) async throws -> SourceView {
        let source = try await library.change(request)
        return try await view(of: source, as: request.name, isNew: request.source != nil)
    }

    public func purge(_ request: PurgeRequest) async throws -> PurgeView { try await library.purge(request.path) }

    public func check(_ request: SiteCheckRequest) async throws -> SiteCheckView { try await library.check(request) }

    private func view(of source: Source, as name: String, isNew: Bool) async throws -> SourceView {
        var (view, files) = try await library.view(of: source, as: name, isNew: isNew)
        view.downloads = try await downloadTotals(of: files).values.reduce(0) { $0 + $1.count }
        return view
    }
}
