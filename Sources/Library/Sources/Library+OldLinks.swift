import Claims
public import Edge
import Operations
import Primitives
import Storage

extension Library {
    public func sender(of request: PathRequest) async -> SiteAnswer {
        guard request.segments.count > 1, let source = sources.settings[request.segments[0]] else { return .unknown }
        let isChecked = request.head.value(of: "potluck-checked") != "no"
        do {
            var wish = try wish(for: request, in: source, mustBePosted: false)
            // All the site's readers ask through one address, and the site would have answered each of them itself.
            (wish.isFromReader, wish.admit) = (false, { .zero })
            return try await sources.paths(of: request.segments[0]).sender(for: wish, isChecked: isChecked)
        } catch {
            // The site must not send without a limit what this node cannot afford, but its pages need their images.
            let isImage = MediaType.of(name: request.segments.last ?? "").hasPrefix("image/")
            guard HTTPError(describing: error).status == .unavailable, !isImage else { return .unknown }
            return isChecked || source.folder == nil ? .node : .unchecked
        }
    }
}

extension SourcePaths {
    /// For so long, a small file does not wait for another look-up.
    private static let memoryOfSmall = Duration.seconds(3600)
    private static let memoryOfCheck = Duration.seconds(60)

    /// - Parameter isChecked: false if the site has yet to apply its own rules to the link.
    func sender(for wish: Wish, isChecked: Bool) async throws -> SiteAnswer {
        let answer = try await senderBySize(for: wish)
        guard answer != .unknown, !pieces.origin.habits.isRemote else { return answer }
        if isChecked { paths[wish.key]?.checkedUntil = clock.now() + Self.memoryOfCheck }
        return isChecked || answer == .site && clock.now() < paths[wish.key]?.checkedUntil ?? .zero
            ? answer : .unchecked
    }

    private func senderBySize(for wish: Wish) async throws -> SiteAnswer {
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
