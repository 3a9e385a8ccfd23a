import Catalogue
import Foundation
import Library
import Operations
import Primitives
import Synchronization

// Fetches the episodes that are missing, and repairs those that are wrong.
extension ShowImport {
    /// Returns what the owner has to know.
    func addEpisodes(of show: OldShow) async throws -> [String] {
        let (records, snapshot) = (site.library.records, try await site.node.current())
        let own = (records.index.byAccount[account] ?? []).filter(\.standsAlone)
        let (present, inFeed) = (
            Dictionary(grouping: own, by: \.guid), Dictionary(grouping: show.episodes, by: \.details.guid)
        )
        let ownLeft = records.accounts[account]?.limits.allowance.map { $0 - site.library.allowances.sent(by: account) }
        var forCopies =
            min(snapshot.estimate(length: .zero, replicas: nil).remainingForReplication, ownLeft ?? .max) / 4
        var (withoutCopies, shown) = (0, 0)
        for (rank, episode) in show.episodes.enumerated() {
            try Task.checkCancellation()
            let (guid, mark) = (episode.details.guid, episode.details.importedAs)
            var publication = present[guid ?? ""]?.first {
                $0.episode?.importedAs == mark || inFeed[guid]?.count == 1 && mayBe($0, episode)
            }
            // Links that expire differ each time.
            if !episode.hasGUID {
                publication = publication ?? own.first { $0.episode?.importedAs == mark && inFeed[$0.guid] == nil }
            }
            if let old = publication {
                // The advice at the end would send its listeners to a feed without it.
                let place = Channel.key(account: account, collection: old.collection)
                guard old.collection == collection || old.isWithdrawn || records.channels[place]?.isOwnShow != true
                else {
                    throw AdminError(.conflict, "This show is at “\(place)” already; import it there again.")
                }
                forCopies -= old.length
                publication = try await repair(old, as: episode, of: show)
            } else if let file = try await audio(of: episode, copies: replicas ?? 0, show) {
                forCopies -= file.length
                if replicas == nil, forCopies < .zero { withoutCopies += 1 }
                publication = try await publish(
                    file, as: episode, rank: rank, replicas: replicas ?? (forCopies < .zero ? 0 : nil),
                    isHeld: holds(show))
                state.withLock { ($0.imported, $0.received) = ($0.imported + 1, $0.received + file.length) }
            }
            guard let publication, !publication.isWithdrawn else { continue }
            if publication.episode?.receipt?.isHeld == true { state.withLock { $0.held = ($0.held ?? 0) + 1 } }
            if publication.isListed { shown += 1 }
            try await complete(publication, as: episode, of: show)
        }
        if withoutCopies > 0 {
            remark(
                "To save allowance, other nodes make no copies of the oldest \(HumanReadable.count(withoutCopies, "episode", "episodes"))."
            )
        }
        guard holds(show), shown > 0 else { return [] }
        return [
            "This show is private at its old host, but \(HumanReadable.count(shown, "episode is", "episodes are")) public here already."
        ]
    }

    /// Whether a publication with an episode's GUID, but with another title or date, is that episode. Shows use the same GUIDs
    /// as others, and some use one again.
    private func mayBe(_ old: Publication, _ episode: ForeignEpisode) -> Bool {
        guard old.collection == collection else { return collection == nil && old.title == episode.title }
        let receipt = old.episode?.receipt
        return old.title == episode.title
            || receipt?.date ?? old.shownDate.milliseconds / 1000 == episode.date.map { $0.milliseconds / 1000 }
            || [receipt?.statedLength, old.length].contains(episode.statedLength)
    }

    /// Nil if it has failed.
    private func audio(of episode: ForeignEpisode, copies: Int?, _ show: OldShow) async throws -> LocalFile? {
        do {
            guard let url = episode.audio else {
                throw OldHost.Failure(description: "its address is not one of the web")
            }
            let answer = try await fetch(url, limit: PieceGeometry.lengthLimit, copies: copies, from: show)
            if let flaw = try await flaw(of: answer.file, as: episode, isDelimited: answer.isDelimited) {
                throw OldHost.Failure(description: flaw)
            }
            return answer.file
        } catch let failure as OldHost.Failure {
            remark("The file of “\(episode.title.excerpt)” cannot be fetched: \(failure).")
            state.withLock { $0.failed += 1 }
            return nil
        }
    }

    private func flaw(of file: LocalFile, as episode: ForeignEpisode, isDelimited: Bool) async throws -> String? {
        let type = episode.expectedType
        if let other = ContentCheck.substitute(try await file.prefix(ContentCheck.startLength), for: type) {
            return other
        }
        guard !takesAsItIs else { return nil }
        let isPlayable = type.hasPrefix("audio/") || type.hasPrefix("video/")
        let evidence = ContentCheck.Evidence(
            length: file.length, condition: isPlayable ? try await file.condition() : MediaCondition(),
            isDelimited: isDelimited, statedLength: episode.statedLength, statedSeconds: episode.details.statedSeconds)
        return ContentCheck.signsOfCut(evidence).map { "it seems cut off, since \($0); if it is right, add --as-is" }
    }

    private func publish(_ file: LocalFile, as episode: ForeignEpisode, rank: Int, replicas: Int?, isHeld: Bool)
        async throws -> Publication
    {
        let taken = site.library.read { Set(($0.index.byAccount[account] ?? []).map(\.name)) }
        let options = PublishingOptions(
            name: episode.fileName(avoiding: taken), title: episode.title, summary: episode.notes,
            collection: collection, replicas: replicas, date: episode.date)
        return try await publish(file, with: options) { [takesAsItIs] in
            var receipt = ImportReceipt(of: $0, as: episode)
            (receipt.isHeld, receipt.isUnchecked) = (isHeld ? true : nil, takesAsItIs ? true : nil)
            ($0.episode, $0.feedChoice, $0.hold) = (episode.details, .always, isHeld ? .draft : nil)
            $0.episode?.receipt = receipt
            $0.episode?.lacksImage = episode.image == nil ? nil : true
            // Episodes with the same date keep their order.
            $0.postedAt = max(WallTime(day: 0), min($0.postedAt, $0.shownDate) + .milliseconds(-rank))
        }
    }

    // MARK: Episodes that are here

    /// Changes only what an import has stored, and the publisher has left as it was.
    private func repair(_ old: Publication, as episode: ForeignEpisode, of show: OldShow) async throws -> Publication? {
        guard !old.hasEnded(at: site.now()), old.episode?.guid != nil else {
            state.withLock { $0.present += 1 }
            return nil
        }
        let (receipt, isOlder) = (old.episode?.receipt, old.episode?.receipt == nil)
        let isOwnFile = receipt.map { $0.file == old.file } ?? !old.isCorrected
        var new = old
        if isOwnFile, try await needsFile(old, as: episode) {
            guard let file = try await audio(of: episode, copies: old.copies, show) else { return nil }
            let options = PublishingOptions(
                name: old.name, replicas: old.copies, isPrivate: old.file.isPrivate, replaces: old.id)
            new = try await publish(file, with: options) { $0.hold = old.hold }
            state.withLock {
                ($0.imported, $0.repaired, $0.received) = (
                    $0.imported + 1, ($0.repaired ?? 0) + 1, $0.received + file.length
                )
            }
        } else {
            state.withLock { $0.present += 1 }
        }
        // The form for an episode's date has no seconds, so a date with seconds is an import's.
        let seconds = old.shownDate.milliseconds / 1000
        let isOwnDate = receipt.map { $0.date == seconds } ?? (seconds % 60 != 0)
        let (id, releases, now) = (old.id, publishes && receipt?.isHeld == true, site.now())
        let isUnchecked = takesAsItIs && (isOlder || receipt?.isUnchecked == true || new.file != old.file)
        let change: @Sendable (inout Publication) -> Void = { publication in
            if isOwnDate, episode.dateText != nil, publication.date == old.date { publication.date = episode.date }
            var next = ImportReceipt(of: publication, as: episode)
            (next.file, next.isHeld) = (isOwnFile ? next.file : receipt?.file, receipt?.isHeld)
            next.isUnchecked = isUnchecked ? true : nil
            if !isOwnDate { next.date = receipt?.date }
            publication.episode?.receipt = next
            // The publisher can only remove all extras.
            if publication.episode?.extras != nil, receipt?.extras != next.extras {
                publication.episode?.extras = episode.details.extras
            }
            if receipt?.hadImage == false, next.hadImage == true { publication.episode?.lacksImage = true }
            if releases { publication.schedule(asDraft: false, at: now) }
        }
        var wanted = new
        change(&wanted)
        guard wanted != old else { return old }
        return try await site.library.change { records in
            guard var publication = records.publications[id] else { return nil }
            change(&publication)
            records.save(withEarlierVersions: publication)
            // A file that was found whole stays, like any that is replaced.
            for wrong in records.earlierVersions(of: publication)
            where wrong.file == old.file && (isOlder || receipt?.isUnchecked == true) {
                records.withdraw(wrong.id)
            }
            return publication
        }
    }

    private func needsFile(_ old: Publication, as episode: ForeignEpisode) async throws -> Bool {
        let snapshot = try await site.node.recent()
        if old.posting(in: snapshot) != nil, !snapshot.isWhole(here: old.file) { return true }
        if let receipt = old.episode?.receipt {
            // The old host has got another file since.
            guard [nil, receipt.statedLength, old.length].contains(episode.statedLength) else { return true }
            guard receipt.isUnchecked == true else { return false }
        }
        guard let file = try? await site.library.open(old) else { return false }
        return try await flaw(of: file, as: episode, isDelimited: false) != nil
    }

    /// Adds the image, and the files that notes and extras refer to.
    private func complete(_ publication: Publication, as episode: ForeignEpisode, of show: OldShow) async throws {
        let (id, details) = (publication.id, publication.episode)
        let owner = Attachments.Owner(
            title: episode.title, copies: publication.copies, isDraft: publication.hold != nil,
            isPrivate: publication.role != .listed)
        if episode.isShortened, publication.title == episode.title {
            noteMissing("The title, notes or tags of “\(episode.title.excerpt)” are too long, and have been shortened.")
        }
        if details?.lacksImage == true, publication.image == nil, let url = episode.image,
            let image = try await attachment(at: url, .image, of: owner, show)
        {
            try await site.library.change {
                $0.publications[id]?.image = image.id
                $0.publications[id]?.episode?.lacksImage = nil
            }
        }
        attachments.withLock { found in
            found.note(details?.webPage, as: .page, in: show)
            for url in episode.alternatives { found.note(url.absoluteString, as: .alternative, in: show) }
        }
        let missing = view.missing
        let changes = try await attach(inNotes: publication.summary, extras: details?.extras, of: owner, show)
        guard !changes.isEmpty || publication.attachments != nil else { return }
        // An earlier file stays until the one that replaces it has arrived.
        let snapshot = view.missing == missing ? try await site.node.recent() : nil
        try await site.library.change { records in
            guard let old = records.publications[id], var episode = old.episode else { return }
            var new = old
            changes.apply(to: &new.summary, &episode.extras, &new.attachments)
            new.episode = episode
            let unused = snapshot.map { records.unusedAttachments(of: new, $0) } ?? []
            new.attachments?.removeAll(where: unused.contains)
            guard new != old else { return }
            records.publications.save(new)
            for file in unused.sorted() { records.withdraw(ifUnused: file) }
        }
    }
}

extension Records {
    /// The attachments to which neither the notes, nor the extras, nor a file of chapters refer.
    fileprivate func unusedAttachments(of publication: Publication, _ snapshot: NodeSnapshot) -> Set<String> {
        let text = publication.summary + (publication.episode?.extras ?? "")
        let files = (publication.attachments ?? []).compactMap { publications[$0] }
        let used = files.filter { $0.path(in: snapshot).map(text.contains) ?? true }
        return Set(files.map(\.id)).subtracting(used.flatMap { [$0.id] + ($0.attachments ?? []) })
    }
}

extension ImportReceipt {
    fileprivate init(of publication: Publication, as episode: ForeignEpisode) {
        self.init()
        (extras, hadImage) = (String(Secret.hash(episode.details.extras ?? "").prefix(12)), episode.image != nil)
        (file, statedLength, date) = (publication.file, episode.statedLength, publication.shownDate.milliseconds / 1000)
    }
}

extension ForeignEpisode {
    /// Blogs list pictures and documents as enclosures too.
    fileprivate var expectedType: String {
        let isKnown = ["audio/", "video/", "image/", "text/", "application/"].contains(where: type.hasPrefix)
        guard isKnown, type != "application/octet-stream" else { return MediaType.of(name: fileName(avoiding: [])) }
        return type
    }
}
