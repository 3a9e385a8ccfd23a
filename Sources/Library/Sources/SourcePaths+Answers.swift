import Claims
import Edge
import Operations
import Primitives
import Routing
import Storage
import Synchronization

// What a reader gets for a path whose file is known.
extension SourcePaths {
    func current(for wish: Wish, isCurrent: Bool) async -> PathFile? {
        let key = wish.key
        var file: PathFile
        if let version = paths[key]?.version {
            guard version.outcome?.isFailure != true else { return nil }
            health.note(
                isHit: !wish.wantsBytes || version.outcome != nil
                    || version.firstFetch(for: 0..<version.reading.file.length.bytes) == 0
                        && version.reading.inPlace == nil,
                for: wish
            )
            file = PathFile(.unposted(version.routing), modified: version.modified)
            (file.body, file.tag, file.whenPosted) = (version, version.routing.id, version.whenPosted)
            file.describe(version.reading.file, with: ownFields(of: version.reading.file, at: key))
            file.note = watcher(of: key, version.demand, version.reading.file.length, version)
            if wish.wantsBytes,
                version.reading.inPlace != nil || version.reading.spool != nil || version.reading.isPrefetched
                    || version.routing.length == .zero
            {
                version.hash(isWanted: true)
            }
            if version.outcome != nil { Task { await conclude(version, at: key) } }
        } else {
            guard let posted = paths[key]?.posted else { return nil }
            guard !posted.record.isAboutToExpire(at: clock.wallTime()), await outlet.stands(posted.record.file, at: key)
            else {
                if paths[key]?.posted?.demand === posted.demand { endPosted(key) }
                return nil
            }
            health.note(isHit: true, for: wish)
            let now = clock.wallTime()
            paths[key]?.posted?.record.readAt = now
            if posted.record.readAt.day != now.day { changes.records[key] = paths[key]?.posted?.record }
            file = PathFile(.posted(posted.record.file), modified: posted.record.modified)
            file.tag = posted.record.tag ?? posted.record.file
            file.describe(posted.record.origin, with: ownFields(of: posted.record.origin, at: key))
            file.note = watcher(of: key, posted.demand, posted.record.length, nil)
        }
        (file.source, file.mark) = (name, TreePath.mark(of: TreePath.composed([name] + Self.segments(of: key))))
        let view = paths[key]?.atSite.view
        file.mediaType = view?.mediaType ?? paths[key]?.posted?.record.siteType ?? file.mediaType
        if wish.isFromSite, let view {
            (file.siteFields, file.modified) = (view.linkFields, view.modified ?? file.modified)
            file.fields["Content-Disposition"] = view.fileFields["Content-Disposition"]
        }
        if !isOpen(key) { (file.isBound, file.mayLeavePath) = (true, false) }
        let mayBeKept = isCurrent && pieces.source.streamPart(at: key) != .playlist
        file.present(paths[key]?.presentation, lifetime: pieces.source.lifetime, isCurrent: mayBeKept, at: clock.second)
        return file
    }

    /// The origin's fields that other holders would not send, since they know only the file's name and type.
    func ownFields(of file: OriginFile?, at key: String) -> [String: String] {
        let view = paths[key]?.atSite.view
        var fields = view?.fileFields ?? paths[key]?.presentation.fields ?? [:]
        fields["Content-Encoding"] = file?.coding
        if let disposition = fields["Content-Disposition"], let name = Self.segments(of: key).last,
            ContentHeaders(name: name, mediaType: view?.mediaType ?? file?.mediaType ?? MediaType.of(name: name))
                .implies(disposition: disposition)
        {
            fields["Content-Disposition"] = nil
        }
        return fields
    }

    private func watcher(of key: String, _ demand: Demand, _ length: ByteCount, _ version: SourceVersion?)
        -> @Sendable (PathFile.Event) -> Void
    {
        { event in
            demand.note(event)
            if demand.paysForHashing(of: length) { version?.hash(isWanted: true) }
            if version == nil, demand.paysForCopies(of: length) { Task { await self.askForCopiesIfPaid(key) } }
        }
    }
}

extension PathFile {
    fileprivate mutating func describe(_ origin: OriginFile?, with ownFields: [String: String]) {
        (mediaType, fields, isBound) = (origin?.mediaType, ownFields, !ownFields.isEmpty)
        mayLeavePath = isBound && CacheFields.canTravel(ownFields)
    }

    /// - Parameter lifetime: the owner's, in seconds.
    fileprivate mutating func present(
        _ presentation: Presentation?, lifetime: Int64?, isCurrent: Bool, at second: Int64
    ) {
        guard isCurrent else { return }
        self.lifetime = .seconds(lifetime ?? presentation?.lifetime ?? 0)
        if lifetime == nil, let presentation, presentation.lifetime != nil {
            fields["Age"] = "\(max(0, second - presentation.made))"
        }
    }
}
