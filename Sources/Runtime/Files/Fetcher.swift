import Catalogue
import Membership
import Overlay
import Primitives
import Storage
import Transport
import Workers

/// Fetches consecutive pieces of files from holders (nodes that have copies), and writes them to disk.
struct Fetcher: Sendable {
    let inbox: Inbox
    let client: PeerClient
    let folder: PieceFolder
    let fileStore: FileStore
    let alerts: ActiveAlerts
    let supported: SupportedCopies

    /// Posts `.stored` to the inbox for each range of pieces that became durable, and `.fetchEnded` at the end.
    func fetch(_ id: PieceFetchID, _ file: FileID, pieces: Range<Int>, from card: ContactCard?) {
        Task {
            guard let card, let manifest = await fileStore.readingManifests({ fileStore.manifest(of: file) }) else {
                return inbox.post(.fetchEnded(id, .failed))
            }
            let outcome = await run(id, manifest, pieces: pieces, from: card)
            inbox.post(.fetchEnded(id, outcome))
        }
    }

    private func run(
        _ id: PieceFetchID, _ manifest: Manifest, pieces: Range<Int>, from card: ContactCard
    ) async -> PieceFetchOutcome {
        let writer: PieceWriter
        do {
            writer = try PieceWriter(
                folder, manifest, pieces: pieces, synchronizes: fileStore.savesProgress(of: manifest)
            ) { [inbox, fileStore] in
                fileStore.stored($0, of: manifest.file)
                inbox.post(.file(.stored(id, $0)))
            }
        } catch {
            alerts.raise(error)
            return .unwritable
        }
        if supported.posting(of: manifest.file) != nil {
            await supported.read(manifest.geometry.bytes(of: pieces), of: manifest.file) { writer.write($0) }
            if case .whole = await writer.finish() { return .finished }
            await supported.drop { $0.file == manifest.file }
            return .failed
        }
        let transfer = await client.fetch(
            manifest.file, bytes: manifest.geometry.bytes(of: pieces), of: manifest.geometry.length, from: card,
            into: { writer.write($0) })
        switch await writer.finish() {
        case .whole: return .finished
        case .corrupt(let piece): return .corrupt(piece: piece)
        case .failed(let error):
            alerts.raise(error)
            return .unwritable
        case .short:
            if case .failure(.unavailable) = transfer { return .unavailable }
            return .failed
        }
    }
}
