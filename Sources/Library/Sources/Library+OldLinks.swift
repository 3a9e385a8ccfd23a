import Claims
public import Edge
import Operations
import Primitives
import Storage

extension Library {
    public func sender(of request: PathRequest) async -> SiteAnswer {
        guard request.segments.count > 1, let source = sources.settings[request.segments[0]] else { return .unknown }
        do {
            var wish = try wish(for: request, in: source, mustBePosted: false)
            // All the site's readers ask through one address, and the site would have answered each of them itself.
            (wish.isFromReader, wish.admit) = (false, { .zero })
            return try await sources.paths(of: request.segments[0]).sender(for: wish)
        } catch {
            // The site must not send without a limit what this node cannot afford, but its pages need their images.
            let isImage = MediaType.of(name: request.segments.last ?? "").hasPrefix("image/")
            return HTTPError(describing: error).status == .unavailable && !isImage ? .node : .unknown
        }
    }
}

extension SourcePaths {
    /// For so long, a small file does not wait for another look-up.
    private static let memoryOfSmall = Duration.seconds(3600)

    func sender(for wish: Wish) async throws -> SiteAnswer {
        if pieces.origin.habits.isRemote, let phase = paths[wish.key]?.phase, !phase.isAbsent,
            !isLarge(wish.key, unknown: true),
            let askedAt = phase.askedAt, clock.now() - askedAt < Self.memoryOfSmall
        {
            if !phase.isAsking { Task { _ = try? await file(for: wish) } }
            return .site
        }
        guard let file = try await file(for: wish) else { return .unknown }
        let isStatic = paths[wish.key]?.isGenerated == false && file.mediaType?.hasPrefix("text/html") != true
        return isStatic && isLarge(wish.key, unknown: false) ? .node : .site
    }

    private func isLarge(_ key: String, unknown: Bool) -> Bool {
        (paths[key]?.version?.reading.file.length ?? paths[key]?.posted?.record.length).map {
            $0 >= OldLink.leastLength
        } ?? unknown
    }
}
