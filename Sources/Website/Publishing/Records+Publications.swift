import Catalogue
import Operations
import Primitives

// The rules for publications.
extension Records {
    /// An account's publications whose files are offered, the newest first.
    func offered(by account: String, _ snapshot: NodeSnapshot) -> [Publication] {
        (index.byAccount[account] ?? []).filter { $0.posting(in: snapshot) != nil }
    }

    /// The publications that readers see on a channel's page and in its feed, the newest first.
    func listed(in channel: Channel, _ snapshot: NodeSnapshot) -> [Publication] {
        (index.byAccount[channel.account] ?? []).filter { publication in
            publication.isListed && (channel.collection == nil || publication.collection == channel.collection)
                && publication.posting(in: snapshot)?.isPublic == true
        }.sorted { ($0.shownDate, $0.postedAt) > ($1.shownDate, $1.postedAt) }
    }

    /// The disk space of an account's files and unfinished uploads.
    func stored(by account: String, _ snapshot: NodeSnapshot) -> ByteCount {
        let files = Dictionary(offered(by: account, snapshot).map { ($0.file, $0.length) }) { first, _ in first }
        return files.values.reduce(trees[account]?.stored ?? .zero, +)
            + unfinishedUploads(of: account).reduce(.zero) { $0 + $1.length }
    }

    func unfinishedUploads(of account: String) -> [Upload] {
        uploads.all.filter { $0.account == account && $0.publication == nil }
    }

    /// The link to the image with this ID; nil if there is none, or if it is no longer offered.
    func imageLink(_ id: String?, _ snapshot: NodeSnapshot) -> FileLink? {
        id.flatMap { publications[$0] }?.link(in: snapshot)
    }

    /// Adds a publication. If it is the same as the account's latest one of this name, that one is updated instead, so
    /// that feeds do not list the file twice.
    @discardableResult
    mutating func add(_ new: Publication, _ origin: Publication.Origin) throws(AdminError) -> Publication {
        try checkRoom(forDescription: new.summary + (new.episode?.extras ?? ""), by: new.account)
        let own = index.byAccount[new.account] ?? []
        let latest = own.first { $0.firstName ?? $0.name == new.name && $0.role == new.role && $0.replacedIn == nil }
        if var same = latest, origin != .new, same.file == new.file, !same.isWithdrawn, new.role != .image,
            new.episode?.guid == nil
        {
            if same.hold != nil {
                same.date = new.date ?? same.date
                same.schedule(asDraft: new.hold == .draft, at: new.postedAt)
            }
            if !new.title.isEmpty { same.title = new.title }
            if !new.summary.isEmpty { same.summary = new.summary }
            same.collection = new.collection ?? same.collection
            if let copies = new.copies { same.copies = max(copies, same.copies ?? 1) }
            same.endsAt = same.endsAt.flatMap { old in new.endsAt.map { max(old, $0) } }
            if origin == .own { same.isOperatorsFile = false }
            same.hasLostName = nil
            publications.save(same)
            return same
        }
        try checkRoomForPublication(by: new.account)
        var new = claimingFile(new, origin)
        // The order of publications decides where a stable name leads, so it must survive a clock that goes back.
        if let latest { new.postedAt = max(new.postedAt, latest.postedAt + .milliseconds(2)) }

        publications.save(new)
        for old in own.filter(\.isWithdrawn).sorted(by: { $0.standsAlone && !$1.standsAlone }).dropFirst(
            Publication.withdrawnLimit)
        { publications[old.id] = nil }
        return new
    }

    /// Settles whose file and whose link a new publication has.
    mutating func claimingFile(_ new: Publication, _ origin: Publication.Origin) -> Publication {
        // Earlier publications of the content ended with its earlier posting, and must not come back.
        if origin == .new {
            for old in index.byFile[new.file] ?? [] { publications[old.id]?.isWithdrawn = true }
        }
        var new = new
        new.isOperatorsFile = origin == .postedBefore && index.byFile[new.file]?.first?.isOperatorsFile ?? true
        if isPlainLinkTaken(from: new, origin) { new.namesAccount = true }
        return new
    }

    func checkRoom(forDescription text: String, replacing old: String = "", by account: String) throws(AdminError) {
        let more = text.utf8.count - old.utf8.count
        let size = (index.byAccount[account] ?? []).reduce(more) {
            $0 + $1.summary.utf8.count + ($1.episode?.extras?.utf8.count ?? 0)
        }
        guard more > 0, ByteCount(size) > Publication.descriptionsLimit else { return }
        throw AdminError(
            .conflict,
            "The descriptions of an account can have \(Publication.descriptionsLimit) together; shorten some.",
            field: "description")
    }

    /// Imported episodes may share an image.
    func isInUse(image id: String) -> Bool {
        publications.all.contains { $0.image == id && !$0.isWithdrawn } || channels.all.contains { $0.image == id }
    }

    func checkRoomForPublication(by account: String) throws(AdminError) {
        guard
            (index.byAccount[account] ?? []).count(where: { !$0.isWithdrawn && $0.role != .image }) >= Publication.limit
        else { return }
        throw AdminError(.conflict, "An account can have \(Publication.limit) files; withdraw some first.")
    }

    /// Whether the posting has to stay when this publication is withdrawn, because somebody else relies on it.
    func isShared(_ publication: Publication) -> Bool {
        publication.isOperatorsFile || index.byFile[publication.file]?.contains { $0.id != publication.id } == true
    }
}
