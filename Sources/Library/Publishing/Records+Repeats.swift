import Catalogue
import Claims
import Operations
import Primitives

// A file that an account sends again under the same name.
extension Records {
    /// The publication that has this content under this name already.
    /// - Parameters:
    ///   - files: all IDs of the content, with and without a key.
    ///   - rank: of several, the one with the lowest rank counts, and then the newest.
    /// - Throws: if a correction has replaced this content, which would otherwise be published anew.
    func publication(
        of files: [FileID], named name: StableName, at now: WallTime,
        rank: (Publication) -> Int? = { $0.isListed ? 0 : 1 }
    ) throws(AdminError) -> Publication? {
        let all = files.flatMap { index.everByFile[$0] ?? [] }.filter {
            $0.account == name.account && $0.role != .image && [$0.firstName, $0.name].contains(name.name)
        }
        let live = all.filter { $0.standsAlone && !$0.hasEnded(at: now) }.sorted { $0.postedAt > $1.postedAt }
        if live.isEmpty, all.contains(where: { $0.replacedIn.flatMap { publications[$0] }?.hasEnded(at: now) == false })
        {
            throw AdminError(
                .conflict,
                "A correction has replaced this file of “\(name.description.excerpt)”; to go back to it, replace the "
                    + "file on that page, or post it with --correction.")
        }
        return live.compactMap { each in rank(each).map { (each, $0) } }.min { $0.1 < $1.1 }?.0
    }

    /// The publications of this name that have not ended, the newest first.
    func publications(named name: StableName, at now: WallTime) -> [Publication] {
        (index.byAccount[name.account] ?? []).filter {
            $0.standsAlone && $0.firstName ?? $0.name == name.name && !$0.hasEnded(at: now)
        }
    }

    /// The newest publication of this name, if it is not public. Other bytes under the name are held back like it.
    func holdingBack(_ name: StableName, at now: WallTime) -> Publication? {
        publications(named: name, at: now).first.flatMap { $0.isListed ? nil : $0 }
    }

    /// What a new publication becomes. If it repeats an earlier one, it is that one with the new texts, so that feeds do
    /// not list the file twice; in another collection, or after another file of its name, it only takes over its limits.
    func resolving(_ new: Publication, withContent files: [FileID], replacingTerms: Bool = false, at now: WallTime)
        throws(AdminError) -> Publication
    {
        func sharesCollection(_ other: Publication) -> Bool {
            new.collection == nil || other.collection == nil || other.collection == new.collection
        }
        func rank(_ other: Publication) -> Int? {
            // A private link can be made beside a public episode.
            new.role == .unlisted && other.isListed ? nil : (sharesCollection(other) ? 0 : 2) + (other.isListed ? 0 : 1)
        }
        guard new.role != .image, new.episode?.guid == nil,
            let earlier = try publication(
                of: files, named: StableName(account: new.account, name: new.name), at: now, rank: rank)
        else { return new }
        var audience = new.audience.sentAgain(after: earlier.audience, replacingTerms: replacingTerms)
        // A stable name cannot be posted with a list, so leaving it out asks for nothing.
        if earlier.role == .unlisted { audience.terms.list = audience.terms.list ?? earlier.list }

        let latest = (index.byAccount[new.account] ?? []).lazy.filter {
            $0.isListed && $0.firstName ?? $0.name == earlier.firstName ?? earlier.name
        }.prefix { $0.file == earlier.file && !$0.hasEnded(at: now) }
        guard sharesCollection(earlier), !earlier.isListed || latest.contains(where: { $0.id == earlier.id }) else {
            var further = new
            if earlier.role == .unlisted { further.role = .unlisted }
            if earlier.file.isPrivate { further.file = earlier.file }
            further.take(audience)
            return further
        }
        guard audience.isPrivate == earlier.file.isPrivate, new.role == .listed || earlier.role == .unlisted,
            new.hold == nil || !earlier.isListed
        else {
            throw AdminError(
                .conflict,
                "This file is published already; change its date or its audience on its page, or upload it under another name."
            )
        }
        var same = earlier
        same.take(audience)
        if !new.title.isEmpty { same.title = new.title }
        if !new.summary.isEmpty { same.summary = new.summary }
        same.collection = new.collection ?? same.collection
        if replacingTerms { (same.postedName, same.mediaType) = (new.postedName, new.mediaType) }
        same.hasLostName = nil
        return same
    }
}

extension Publication {
    var audience: Audience {
        let release: Audience.Release =
            switch hold {
            case nil: .released
            case .scheduled: .scheduled(shownDate)
            case .draft: .draft
            }
        return Audience(release, isPrivate: file.isPrivate, terms: terms)
    }

    /// The caller gives the file a key if the earlier one has a key.
    mutating func holdBack(like earlier: Publication) {
        (role, staysDraft) = (earlier.role, earlier.staysDraft == true)
        take(audience.heldBack(like: earlier.audience))
    }

    /// Only a listed publication can wait.
    fileprivate mutating func take(_ audience: Audience) {
        terms = audience.terms
        switch role == .listed ? audience.release : .released {
        case .released: hold = nil
        case .scheduled(let time): (hold, date) = (.scheduled, time)
        case .draft: hold = .draft
        }
    }
}
