import Catalogue
import Operations
import Primitives

extension Website {
    /// The most files that one turn of maintenance reads.
    private static let examinedTogether = 200

    func open(_ publication: Publication) async throws -> LocalFile {
        LocalFile(try await node.operations.publishing.open(publication.file), length: publication.length)
    }

    func examine(_ publication: Publication, _ posting: Posting) async throws -> MediaFacts {
        if publication.role == .image {
            return MediaFacts(image: ImageFacts(try await open(publication).prefix(Visit.imageLimit)))
        }
        guard PlayerKind(publication.mediaType(of: posting)) != nil else { return MediaFacts() }
        return MediaFacts(
            seconds: try await open(publication).duration().map {
                max(1, Int(($0 + .milliseconds(500)).components.seconds))
            })
    }

    /// Reads the files that could not be read when they were published, and those that version 0.2 has published.
    func examineRemaining() async throws {
        let remaining = store.read { $0.publications.all.filter { $0.media == nil && !$0.isWithdrawn } }
        guard !remaining.isEmpty else { return }
        let snapshot = try await node.current()
        var found: [(id: String, posting: Posting, media: MediaFacts)] = []
        for publication in remaining.filter({ snapshot.isWhole(here: $0.file) }).shuffled().prefix(
            Self.examinedTogether)
        where !Task.isCancelled {
            guard let posting = publication.posting(in: snapshot) else { continue }
            // A bucket that hangs would hold up all maintenance.
            guard let media = try? await examine(publication, posting) else { break }
            found.append((publication.id, posting, media))
        }
        try await store.change { [found] records in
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
    }
}
