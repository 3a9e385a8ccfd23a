import Primitives

// What accompanies an episode ends with it.
extension Records {
    /// Call this before the episode is withdrawn.
    mutating func endCompanions(of episode: Publication) {
        guard episode.standsAlone, episode.isEpisode else { return }
        func start(_ each: Publication) -> Substring { (each.originalName ?? each.name).prefix { $0 != "." } }
        let namesakes = publications.all.filter { $0.account == episode.account && start($0) == start(episode) }
        for (document, episodes) in Companions.dependents(among: namesakes) where episodes[0].id == episode.id {
            guard let heir = episodes.dropFirst().first else {
                withdraw(document.id)
                continue
            }
            if document.hold != nil {
                publications[document.id]?.hold = .draft
            } else if document.isListed, !heir.isListed {
                publications[document.id]?.follow(heir)
            }
        }
    }

    /// Gives documents, images and attachments the expiry of the last episode that needs them.
    mutating func letCompanionsExpire(of accounts: Set<String>, at now: WallTime) {
        guard !accounts.isEmpty else { return }
        let live = publications.all.filter { accounts.contains($0.account) && !$0.isWithdrawn }
        guard live.contains(where: { $0.expires != nil }) else { return }

        var ends: [String: WallTime] = [:]
        func need(_ id: String, until end: WallTime?) { ends[id] = max(ends[id] ?? end ?? .latest, end ?? .latest) }
        for (document, episodes) in Companions.dependents(among: live) {
            for episode in episodes { need(document.id, until: episode.endsAt) }
        }
        for user in live where user.standsAlone {
            let end = min(user.endsAt ?? .latest, ends[user.id] ?? .latest)
            for file in user.ownFiles { need(file, until: end) }
        }
        for file in channels.all.flatMap(\.ownFiles) { need(file, until: nil) }
        // The file of one that has expired may be deleted already.
        for publication in live where !publication.hasEnded(at: now) {
            let end = ends[publication.replacedIn ?? publication.id]
            publications[publication.id]?.endsWithEpisode = end == .latest ? nil : end
        }
    }
}
