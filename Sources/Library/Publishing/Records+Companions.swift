import Primitives

extension Publication {
    private static let documentTypes = [
        "text/", "image/", "pdf", "json", "subrip", "ttml", "document", "msword", "rtf",
    ]

    public var isEpisode: Bool { ["audio/", "video/", "application/ogg"].contains(where: shownType.hasPrefix) }
    /// Whether it is of a kind that accompanies episodes, such as a transcript.
    public var isDocument: Bool { Self.documentTypes.contains(where: shownType.contains) }
    /// Unlike slides or a cover, it is of no use without its episode.
    fileprivate var isTranscript: Bool { ["vtt", "srt", "subrip", "ttml"].contains(where: shownType.contains) }
}

/// Finds the episode that a document accompanies: it has the same name with another ending, in the same collection. A document
/// without a collection may belong to an episode in any, since the form for uploads folds that choice away.
public struct Companions {
    private let episodes: [[String?]: [Publication]]

    public init(among all: [Publication]) {
        episodes = Self.byStem(all.filter { $0.standsAlone && !$0.isWithdrawn && $0.isEpisode })
    }

    /// Many episodes may have one name, so the nearest in time counts.
    public func episode(of document: Publication) -> Publication? {
        func distance(_ episode: Publication) -> Int64 {
            min(
                abs(episode.shownDate.milliseconds - document.shownDate.milliseconds),
                abs(episode.postedAt.milliseconds - document.postedAt.milliseconds))
        }
        guard let namesakes = Self.stems(of: document).lazy.compactMap({ episodes[$0] }).first, document.standsAlone,
            !document.isWithdrawn,
            document.isDocument
        else { return nil }
        return namesakes.min { distance($0) < distance($1) }
    }

    /// The documents that end with an episode. Each has its own episode first, and then the namesakes of that which lack
    /// such a document: the same talk as a video, or a better recording.
    static func dependents(among all: [Publication]) -> [(document: Publication, episodes: [Publication])] {
        let companions = Companions(among: all)
        let pairs = all.compactMap { document in companions.episode(of: document).map { (document, $0) } }
        let served = Set(pairs.map { [$1.id, $0.name] })
        return pairs.filter { $0.depends(on: $1) }.map { document, episode in
            let namesakes = stems(of: document).lazy.compactMap { companions.episodes[$0] }.first ?? []
            let heirs = namesakes.filter {
                ($0.name != episode.name || $0.postedAt > episode.postedAt) && !served.contains([$0.id, document.name])
            }
            return (document, [episode] + heirs.sorted { ($0.postedAt, $0.id) > ($1.postedAt, $1.id) })
        }
    }

    fileprivate static func byStem(_ all: some Sequence<Publication>) -> [[String?]: [Publication]] {
        all.reduce(into: [:]) { for stem in stems(of: $1) { $0[stem, default: []].append($1) } }
    }

    /// The most exact first. A transcript may have its language before the ending.
    fileprivate static func stems(of publication: Publication) -> [[String?]] {
        var names = [(publication.originalName ?? publication.name).withoutExtension]
        if publication.isTranscript, let name = names[0].wholeMatch(of: #/(.+)\.[a-z]{2,3}(?:[-_]\w{2,4})?/#)?.1 {
            names.append(String(name))
        }
        let inAnyCollection = publication.isEpisode || publication.collection == nil ? names : []
        return names.map { [publication.account, publication.collection, $0] }
            + inAnyCollection.map { [publication.account, $0] }
    }
}

extension Records {
    /// Those that follow it.
    public func companions(of episode: Publication) -> [Publication] {
        Self.companions(of: episode, among: index.byAccount[episode.account] ?? []).filter {
            !$0.isHiddenByItself(beside: episode)
        }
    }

    /// Call this before a public episode takes its companions to a narrower audience. Those that are there already do not come back with it.
    public mutating func noteHiddenByThemselves(among companions: [Publication]) {
        for companion in companions {
            publications[companion.id]?.staysDraft = companion.role == .unlisted ? true : nil
        }
    }

    /// A companion is listed when and where its episode is. One that its publisher holds back by itself stays so.
    mutating func letCompanionsFollow() {
        var byStem: [[String?]: [Publication]]?
        let all = publications
        func namesakes(of publication: Publication) -> [Publication] {
            byStem = byStem ?? Companions.byStem(all.all)
            return Companions.stems(of: publication).flatMap { byStem?[$0] ?? [] }
        }
        /// Those that have no other episode.
        func transcripts(of episode: Publication) -> [Publication] {
            let others = namesakes(of: episode).filter { $0.id != episode.id && $0.isListed && !$0.isWithdrawn }
            let listed = Companions(among: others)
            return others.filter { $0.isTranscript && listed.episode(of: $0) == nil }
        }
        for case (let old, let new?) in publications.changes where new.standsAlone {
            guard !new.isWithdrawn else { continue }
            guard let old else {
                if new.isEpisode, !new.isListed {
                    for transcript in transcripts(of: new) { publications[transcript.id]?.follow(new) }
                }
                if !new.isListed { noteOwnDrafts(meeting: new, among: namesakes(of: new)) }
                if new.isDocument, let episode = Companions(among: namesakes(of: new)).episode(of: new) {
                    publications[new.id]?.collection = episode.collection
                    if new.isListed, !episode.isListed { publications[new.id]?.follow(episode) }
                }
                continue
            }
            guard
                (old.holdOfCompanions, old.shownDate, old.collection) != (
                    new.holdOfCompanions, new.shownDate, new.collection
                )
            else { continue }
            for companion in Self.companions(of: old, among: namesakes(of: old)) {
                publications[companion.id]?.collection = new.collection
                let stays = companion.isHiddenByItself(beside: old)
                publications[companion.id]?.staysDraft = stays ? true : nil
                if !stays { publications[companion.id]?.follow(new) }
            }
        }
    }

    /// The documents that follow a private episode are drafts too, so those that were uploaded as drafts have to be marked.
    private mutating func noteOwnDrafts(meeting new: Publication, among namesakes: [Publication]) {
        let companions = Companions(among: namesakes)
        for draft in new.isEpisode ? namesakes : [new] where draft.hold == .draft && draft.isDocument {
            guard draft.staysDraft == nil, let episode = companions.episode(of: draft), episode.role == .unlisted,
                [episode.id, draft.id].contains(new.id)
            else { continue }
            publications[draft.id]?.staysDraft = true
        }
    }

    /// - Parameter episode: as it is, or as it was before the present change.
    private static func companions(of episode: Publication, among all: [Publication]) -> [Publication] {
        let companions = Companions(among: all.filter { $0.id != episode.id } + [episode])
        return all.filter { companions.episode(of: $0)?.id == episode.id }
    }
}

extension Publication {
    fileprivate var holdOfCompanions: Hold? { role == .listed ? hold : .draft }

    fileprivate func isHiddenByItself(beside episode: Publication) -> Bool {
        if role == .unlisted { return staysDraft == true }
        return hold == .draft && (episode.holdOfCompanions != .draft || staysDraft == true)
    }

    /// False if it has an audience of its own, or has come after the episode's end.
    fileprivate func depends(on episode: Publication) -> Bool {
        !isHiddenByItself(beside: episode) && (episode.isListed || !isListed) && postedAt < episode.endsAt ?? .latest
    }

    mutating func follow(_ episode: Publication) {
        (hold, date) = (role == .listed ? episode.holdOfCompanions : nil, episode.shownDate)
        collection = episode.collection
    }
}
