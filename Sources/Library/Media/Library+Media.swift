import Catalogue
import Operations
public import Primitives

extension Library {
    /// The most files that one turn of maintenance reads.
    private static let examinedTogether = 200

    public func open(_ publication: Publication) async throws -> LocalFile {
        LocalFile(try await node.host.open(publication.file), length: publication.length)
    }

    /// Ask this before its bytes are published again. A copy of a damaged file would count as another file, and as intact.
    public func isIntact(_ publication: Publication) async throws -> Bool {
        try await node.host.isIntact(publication.file)
    }

    /// Reads the files that could not be read when they were published, and those that version 0.2 has published.
    func examineRemaining() async throws {
        let remaining = store.read { $0.publications.all.filter { $0.media == nil && !$0.isWithdrawn } }
        guard !remaining.isEmpty else { return }
        let snapshot = try await node.current()
        var found: [(id: String, posting: Posting, media: MediaFacts)] = []
        var failure: (any Error)?
        for publication in remaining.filter({ snapshot.isWhole(here: $0.file) }).shuffled().prefix(
            Self.examinedTogether)
        where !Task.isCancelled {
            guard let posting = publication.posting(in: snapshot) else { continue }
            do {
                found.append((publication.id, posting, try await publication.examine(open(publication))))
            } catch {
                // A bucket that hangs would hold up all maintenance.
                failure = error
                break
            }
        }
        try await change { [found] records in
            for (id, posting, media) in found {
                guard var publication = records.publications[id], publication.file == posting.file else { continue }
                publication.media = media
                if let name = publication.stableName, publication.namesAccount != true,
                    records.index.everByFile[posting.file]?.count == 1
                {
                    publication.note(
                        originalName: posting.name, isNameReused: records.index.earlierNamings[name] != nil)
                }
                records.publications.save(publication)
            }
        }
        if let failure { throw failure }
    }
}

extension Publication {
    /// Large enough for the 3000 × 3000 pixels that podcast directories accept.
    public static let imageLimit = ByteCount.megabytes(5)

    func examine(_ file: LocalFile) async throws -> MediaFacts {
        if role == .image { return MediaFacts(image: ImageFacts(try await file.prefix(Self.imageLimit))) }
        guard ["audio/", "video/", "application/ogg"].contains(where: shownType.hasPrefix) else { return MediaFacts() }
        return MediaFacts(
            seconds: try await file.duration().map { max(1, Int(($0 + .milliseconds(500)).components.seconds)) })
    }
}
