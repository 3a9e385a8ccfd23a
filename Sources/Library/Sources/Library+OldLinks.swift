import Claims
public import Edge
import Operations
import Primitives
import Storage
import Synchronization

extension Library {
    public func choose(for request: SiteRequest) async -> SiteChoice {
        let outcome = await outcome(of: request)
        if let mark = request.checkMark {
            sources.checks.withLock { if $0[mark] != nil { $0[mark] = .some((outcome, request)) } }
        }
        return outcome == .taken ? .takes : outcome == .wrongSecret ? .distrusts : .leaves
    }

    private func outcome(of request: SiteRequest) async -> SiteOutcome {
        let name = request.segments.first ?? ""
        let paths = try? await sources.paths(of: name)
        guard sources.isSiteSecret(request.secret) else {
            if request.isFromNginx { await paths?.noteOutdatedLines() }
            return .wrongSecret
        }
        guard request.segments.count > 1, let source = sources.settings[name], let paths else { return .missing }
        do {
            var wish = try wish(for: PathRequest(lookingUp: request), in: source, mustBePosted: false)
            (wish.isFromReader, wish.admit) = (false, { .zero })
            return try await paths.outcome(of: request, for: wish)
        } catch {
            return Self.refuses(request.segments, after: error) ? .taken : .missing
        }
    }

    /// The site must not send without a limit what this node cannot afford, but its pages need their images.
    private static func refuses(_ path: [String], after error: any Error) -> Bool {
        HTTPError(describing: error).status == .unavailable && !MediaType.of(name: path.last ?? "").hasPrefix("image/")
    }

    /// Where a reader is sent who asks this node for a file that its site may protect.
    func siteLink(for request: PathRequest) async -> String? {
        guard let source = sources.settings[request.segments[0]], request.head.value(of: "potluck-site") == nil,
            let key = try? wish(for: request, in: source, mustBePosted: false).key,
            let paths = try? await sources.paths(of: request.segments[0]), await !paths.isOpen(key)
        else { return nil }
        return await paths.site?.link(to: key, beside: request.head.hostName ?? "")
    }

    /// For the lines that version 0.5.0 has printed.
    public func sender(of request: PathRequest) async -> SiteAnswer {
        guard request.segments.count > 1, let source = sources.settings[request.segments[0]] else { return .unknown }
        let isChecked = request.head.value(of: "potluck-checked") != "no"
        do {
            var wish = try wish(for: request, in: source, mustBePosted: false)
            // All the site's readers ask through one address, and the site would have answered each of them itself.
            (wish.isFromReader, wish.admit) = (false, { .zero })
            let paths = try await sources.paths(of: request.segments[0])
            await paths.noteOutdatedLines()
            return try await paths.sender(for: wish, isChecked: isChecked)
        } catch {
            guard Self.refuses(request.segments, after: error) else { return .unknown }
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
        let answer = isOpen(wish.key) ? try await senderBySize(for: wish) : .unknown
        guard answer != .unknown, !pieces.origin.habits.isRemote else { return answer }
        if isChecked { paths[wish.key]?.checkedUntil = clock.now() + Self.memoryOfCheck }
        return isChecked || answer == .site && clock.now() < paths[wish.key]?.checkedUntil ?? .zero
            ? answer : .unchecked
    }

    func senderBySize(for wish: Wish) async throws -> SiteAnswer {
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
