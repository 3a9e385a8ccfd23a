import Claims
import Dispatch
import Edge
import Operations
import Primitives
import Routing
import Storage
import Synchronization

/// What a file of a live source is.
enum StreamPart: Sendable {
    case playlist, segment

    static let advice = "If this is a live stream, add the source again with --live."
    /// Longer playlists are sent, but not read.
    fileprivate static let longestPlaylist = ByteCount.mebibytes(1)
}

extension Source {
    /// Nil unless the source is live.
    func streamPart(at path: String) -> StreamPart? {
        live != true ? nil : LivePlaylist.isPlaylist(path) ? .playlist : .segment
    }
}

// The playlists of live streams, which have their segments copied. See Sources/Design/Copies.md#live-streams.
extension SourcePaths {
    struct Stream {
        var playlist = LivePlaylist()
        /// The version that was read last.
        var version: FileID?
        var isFollowed = false
    }

    /// How long the readers of a playlist's earlier version may still need it.
    private static let versionMemory = Duration.seconds(10)

    /// Call this before a viewer gets a playlist.
    func note(viewer: IPAddress, of file: PathFile, at key: String) async {
        var stream = paths[key]?.stream ?? Stream()
        stream.playlist.note(viewer: viewer, at: clock.now())
        if stream.playlist.hasAudience(at: clock.now()), !exchange(&stream.isFollowed, with: true) {
            Task { await follow(key) }
        }
        paths[key]?.stream = stream
        await read(playlist: file, at: key)
    }

    /// Finds each new segment before the viewers do.
    private func follow(_ key: String) async {
        while (try? await clock.sleep(for: LivePlaylist.lifetime / 2)) != nil, !isRetired, pieces.source.live == true,
            paths[key]?.stream?.playlist.hasAudience(at: clock.now()) == true, await outlet.hasHelpers()
        {
            if let file = try? await file(for: Wish(key: key, isFromReader: false)) {
                await read(playlist: file, at: key)
            }
        }
        paths[key]?.stream?.isFollowed = false
    }

    private func read(playlist file: PathFile, at key: String) async {
        guard let version = file.body as? SourceVersion, version === paths[key]?.version,
            let stream = paths[key]?.stream, stream.version != version.routing.id
        else { return }
        paths[key]?.stream?.version = version.routing.id
        playlistChanges += 1
        if let earlier = stream.version { Task { await forget(earlier, ofPlaylistAt: key) } }
        guard version.routing.length <= StreamPart.longestPlaylist, (try? await version.content()) != nil,
            let bytes = try? await DispatchQueue.global().perform({
                try version.readArrived(at: 0, count: Int(version.routing.length.bytes))
            })
        else { return }
        let added = paths[key]?.stream?.playlist.take(String(decoding: bytes, as: UTF8.self)) ?? []
        guard paths[key]?.stream?.playlist.hasAudience(at: clock.now()) == true else { return }
        for segment in added.compactMap({ self.key(of: $0, beside: key) }) { Task { await prepare(segment) } }
    }

    private func forget(_ version: FileID, ofPlaylistAt key: String) async {
        try? await clock.sleep(for: Self.versionMemory)
        if paths[key]?.version?.routing.id != version { pieces.cache.remove(version) }
    }

    private func prepare(_ key: String) async {
        guard await outlet.hasHelpers(), let file = try? await file(for: Wish(key: key, isFromReader: false)),
            lengthToCopy(of: file, at: key) != nil
        else { return }
        beginCopies(of: file, at: key)
    }

    /// Nil unless the address leads to a public path in or below the playlist's folder.
    private func key(of address: String, beside playlist: String) -> String? {
        let path = String(address.prefix { $0 != "?" })
        let names = path.split(separator: "/").map { PercentEncoding.decode($0) ?? String($0) }
        guard !path.hasPrefix("/"), !path.contains(":"), path == address || pieces.source.query != true,
            (try? TreePath.checked(names)) != nil, Privacy(ofPath: names) == nil
        else { return nil }
        let folder = playlist.prefix { $0 != "?" }.split(separator: "/").dropLast().map(String.init)
        return (folder + (pieces.source.url == nil ? names.map(PercentEncoding.encode) : [Library.normal(path)]))
            .joined(separator: "/")
    }
}

extension Origin {
    /// Whether one of the first playlists from the top is that of a running stream.
    func hasLivePlaylist() async -> Bool {
        var (folders, left) = ([[String]()][...], (folders: 8, playlists: 4))
        while left.folders > 0, left.playlists > 0, let folder = folders.popFirst() {
            left.folders -= 1
            for entry in (try? await list(folder, limit: 1000)) ?? [] {
                if entry.length == nil { folders.append(folder + [entry.name]) }
                guard LivePlaylist.isPlaylist(entry.name), left.playlists > 0 else { continue }
                left.playlists -= 1
                if await LivePlaylist.isLive(text(ofPlaylistAt: folder + [entry.name]) ?? "") { return true }
            }
        }
        return false
    }

    private func text(ofPlaylistAt segments: [String]) async -> String? {
        let question = OriginQuestion(segments: segments, encoded: "", streamPart: .playlist)
        guard case .file(let reading, _, _)? = try? await lookUp(question),
            reading.file.length > .zero, reading.file.length <= StreamPart.longestPlaylist
        else { return nil }
        let text = Mutex<[UInt8]>([])
        try? await read(0..<reading.file.length.bytes, of: reading) { bytes in
            text.withLock { $0 += bytes }
            return true
        }
        return String(decoding: text.withLock(\.self), as: UTF8.self)
    }
}
