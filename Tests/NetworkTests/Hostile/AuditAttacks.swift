import Catalogue
import Foundation
import Membership
import Overlay
import Primitives
import Synchronization
import Testing

@testable import Transport

/// A member that sends wrong bytes only to readers, and one that accuses others falsely.
enum AuditAttacks {
    static let falseAccusations = Attack(name: "accuses an honest holder, with true and with false proofs") { stage in
        let (file, _) = try await stage.post("accused.bin", .mebibytes(1), seed: 85, replicas: 0)
        let found = try await stage.mallory.client.call(.catalogue(.lookUp(file.id)), to: stage.founder.card).get()
        guard case .catalogue(.found(_, let announcements, _)) = found.value else {
            throw NeverHappened(description: "the founder does not know its file")
        }
        let announcement = try #require(announcements.first { $0.holder == stage.founder.card.nodeID })
        let proof = try proof(of: 5, in: file)
        for proof in [BlockProof(block: 5, leaf: .zero, path: proof.path), proof] {
            try await ask(stage.victim, toAudit: announcement, file, proof, by: stage.mallory)
        }
        var forged = announcement
        forged.signature = .none
        let request = try #require(AuditRequest(posting: file.manifest.posting, announcement: forged, proof: proof))
        let status = try await stage.victim.status(for: stage.mallory.signed(.audit(request), for: stage.victim))
        #expect((400..<500).contains(status))
        try await Task.sleep(for: .seconds(2))
        #expect(try await liars(at: stage.victim).contains("\(stage.founder.card.nodeID)") == false)
        return "the holder stays in use; a forged announcement gets \(status)"
    }

    /// Trudy is the liar here, because some nodes have already caught Mallory. All nodes exclude her afterwards.
    static let lyingToReaders = Attack(name: "holder that sends wrong bytes only to browsers") { stage in
        let (liar, asker) = (stage.trudy, stage.mallory)
        await liar.introduce(to: stage.targets)
        let (file, link) = try await stage.post("audited.bin", .mebibytes(1), seed: 86, replicas: 0)
        let audits = Mutex(0)
        liar.server.answer { request in
            guard request.target.hasPrefix("/f/\(file.id)/audited.bin?via="), request.fields["signature"] == nil,
                request.fields["user-agent"]?.hasPrefix("Mozilla/") == true
            else {
                return liar.politeReply(to: request)
            }
            audits.withLock { $0 += 1 }
            return HolderAttacks.Lie.flipped.reply(
                HolderAttacks.range(request.fields["range"], file.bytes.count), of: file.bytes)
        }
        defer { liar.bePolite() }
        try await liar.announce(file, .complete, to: stage.targets)
        let draft = HolderAnnouncement(
            file: file.id, holder: liar.identity.nodeID, version: liar.nextVersion(), state: .complete)
        try await ask(stage.victim, toAudit: liar.identity.sign(draft).value, file, proof(of: 9, in: file), by: asker)
        let took = try await eventually("all nodes have caught the holder", within: .seconds(30)) {
            for target in stage.targets where try await !liars(at: target).contains("\(liar.identity.nodeID)") {
                return false
            }
            return true
        }
        #expect(audits.withLock(\.self) == stage.targets.count)
        #expect(try await stage.isServed(link, file.source))
        try await liar.announce(file, .gone, to: stage.targets)
        await liar.introduce(to: stage.targets, remaining: .zero)
        return "one node was asked to audit it; after \(took.components.seconds) s, all had repeated that"
    }

    private static func proof(of block: Int, in file: PostedFile) throws -> BlockProof {
        var builder = BlockProof.Builder(block: block, of: file.manifest)
        let piece = file.manifest.geometry.bytes(of: builder.piece)
        file.bytes[Int(piece.lowerBound)..<Int(piece.upperBound)].withUnsafeBytes { builder.update($0) }
        let proof = builder.finish()
        return try #require(proof)
    }

    private static func ask(
        _ target: Target, toAudit announcement: HolderAnnouncement, _ file: PostedFile, _ proof: BlockProof,
        by asker: Mallory
    ) async throws {
        let request = try #require(
            AuditRequest(posting: file.manifest.posting, announcement: announcement, proof: proof, isAccusation: true))
        #expect(try await target.status(for: asker.signed(.audit(request), for: target)) == 200)
    }

    private struct Peer: Decodable {
        struct Misdeeds: Decodable { let wrongPieces: Int }

        let id: String
        let misdeeds: Misdeeds?
    }

    /// The IDs of the members from which this node has received wrong bytes.
    private static func liars(at target: Target) async throws -> [String] {
        let output = try await target.node.succeed(["peers", "--json"])
        return try JSONDecoder().decode([Peer].self, from: Data(output.utf8))
            .filter { $0.misdeeds?.wrongPieces ?? 0 > 0 }.map(\.id)
    }
}
