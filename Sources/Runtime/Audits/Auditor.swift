import Catalogue
import Dispatch
import Membership
import Overlay
import Primitives
import Storage
import Transport
import Workers

/// Does the disk and network work of audits: makes proofs of blocks, and downloads blocks from other holders.
struct Auditor: Sendable {
    let inbox: Inbox
    let client: PeerClient
    let folder: PieceFolder
    let fileStore: FileStore
    let buckets: BucketService
    let currentNetwork: CurrentNetwork
    let own: NodeID
    let whole: WholeAudits
    private let queue = DispatchQueue(label: "potluck.audits", qos: .utility)

    /// Posts `.blockProved` to the inbox.
    func prove(block: Int, of file: FileID) {
        // A damaged piece is not reported here, since the node finds and repairs the damage before it sends the piece.
        queue.async {
            inbox.post(.blockProved(fileStore.manifest(of: file).flatMap { try? proof(ofBlock: block, of: $0) }))
        }
    }

    /// Posts `.audited` to the inbox.
    func audit(_ request: AuditRequest, at card: ContactCard?) {
        guard let card else { return inbox.post(.audited(.inconclusive)) }
        // An audit must look like a reader's request. Most readers were redirected, so their URLs have a `via` token.
        let via = currentNetwork.via.token(
            for: request.posting.file, tried: [own.short], receiver: card.nodeID.short, at: SystemClock.wallTime)
        Task { inbox.post(.audited(await client.audit(request, at: card, via: via))) }
    }

    /// Audits a supporter for a random block of a file, or for the first.
    func audit(_ file: FileID, at url: String, isAtStart: Bool) async -> AuditOutcome {
        let evidence = try? await queue.perform { () -> (Posting, BlockProof)? in
            guard let manifest = fileStore.manifest(of: file), manifest.posting.length > .zero else { return nil }
            let block =
                isAtStart ? 0 : Int(Int64.random(in: 0..<manifest.posting.length.bytes) / PieceGeometry.blockSize.bytes)
            return try proof(ofBlock: block, of: manifest).map { (manifest.posting, $0) }
        }
        guard let (posting, proof) = evidence else { return .inconclusive }
        let via = currentNetwork.via.token(for: file, tried: [own.short], at: SystemClock.wallTime)
        return await client.audit(proof, of: posting, at: url, via: via)
    }

    func audit(wholeOf posting: Posting, at url: String, isOpenRange: Bool) async -> AuditOutcome {
        let via = currentNetwork.via.token(for: posting.file, tried: [own.short], at: SystemClock.wallTime)
        let link = url + PeerProtocol.path(of: posting.file, name: posting.name) + "?via=" + via
        var audit = WholeAudit(of: posting.file, posting.length, at: link, followsRedirects: false)
        audit.isOpenRange = isOpenRange
        return await whole.perform(audit)
    }

    /// Empty unless this node has the file.
    func proofs(of blocks: [Int], in file: FileID) async -> [BlockProof] {
        let proofs = try? await queue.perform {
            try fileStore.manifest(of: file).map { manifest in
                try blocks.compactMap { try proof(ofBlock: $0, of: manifest) }
            }
        }
        return proofs.flatMap { $0.count == blocks.count ? $0 : nil } ?? []
    }

    private func proof(ofBlock block: Int, of manifest: Manifest) throws -> BlockProof? {
        guard let file = buckets.cachedFile(manifest.file) else {
            return try folder.proof(ofBlock: block, of: manifest)
        }
        var builder = BlockProof.Builder(block: block, of: manifest)
        let bytes = manifest.geometry.bytes(of: builder.piece)
        try file.readBlocking(at: bytes.lowerBound, count: bytes.count).withUnsafeBytes { builder.update($0) }
        return builder.finish()
    }
}
