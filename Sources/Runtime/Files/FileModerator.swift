import Catalogue
import Edge
import Library
import Membership
import Operations
import Overlay
import Primitives
import Routing
import Transport
import Workers

/// Denies files here, and reports them to other members.
struct FileModerator: ModerationOperations {
    let inbox: Inbox
    let commands: DurableCommands
    let library: Library
    let routing: Edge.RoutingTable
    let peers: PeerRequestService
    let client: PeerClient
    let fileStore: FileStore

    func deny(_ denial: DenyRule, for reason: DenialReason) async throws { try await set(denial, reason) }

    func allow(_ denial: DenyRule) async throws {
        // The same content may be denied under its private links too.
        var others: [DenyRule] = []
        if case .file(let file) = denial { others = library.denials(ofContentOf: file).map { .file($0) } }
        for rule in [denial] + others.filter({ $0 != denial }) { try await set(rule, nil) }
    }

    private func set(_ denial: DenyRule, _ reason: DenialReason?) async throws {
        guard case .file(let file) = denial else { return try await commands.perform(.deny(denial, reason)) }
        // Without the length, sources would have to hash every new file before they send it.
        if reason == .legal, !isKnown(file) { _ = await peers.resolve(file) }
        let posting = await inbox.ask { $0.catalogue.route(of: file)?.posting } ?? nil
        try await commands.perform(.deny(denial, reason))
        try await library.set(file, isDenied: reason == .legal, posting: posting)
        guard reason == .legal, let posting, let entries = await inbox.ask({ $0.catalogue.entries }) else { return }
        var alike: [FileID] = []
        entries.summarise { if $1.state.isComplete, $1.length == posting.length { alike.append($0) } }
        for other in alike where routing.file(other)?.sha256 == posting.sha256 {
            let manifest = await fileStore.readingManifests { [fileStore] in fileStore.manifest(of: other) }
            guard library.deniesToo(other, length: posting.length, sha256: posting.sha256, manifest: { manifest })
            else { continue }
            try await commands.perform(.deny(.file(other), .legal))
            try await library.set(other, isDenied: true, posting: manifest?.posting)
        }
    }

    func lookUp(_ file: FileID) async throws {
        guard !isKnown(file) else { return }
        let outcome = await peers.resolve(file)
        guard !isKnown(file) else { return }
        switch outcome {
        case .settled:
            throw AdminError(
                .unknown,
                "No member that this node can ask knows this file; check the link, or write to the operator of the node "
                    + "that it leads to.")
        case .postponed:
            throw AdminError(
                .failed, "The members that should know who has this file do not answer now; try again in a minute.")
        }
    }

    /// Whether this node knows the file's holders, or the reason why the file is no longer offered.
    private func isKnown(_ file: FileID) -> Bool { routing.file(file) != nil || routing.absence(of: file) != nil }

    func report(
        _ file: FileID, because reason: String, to members: [NodeReference]
    ) async throws -> [ReportRecipientView] {
        guard let report = FileReport(of: file, reason: reason) else {
            throw AdminError(
                .unusable,
                "A report needs a reason of at most \(FileReport.reasonLimit) bytes; say in short what is wrong.")
        }
        let membership = await inbox.ask { $0.membership }
        return await members.mapConcurrently { [client] member in
            // A member has no card only if this node has forgotten it. Such a member counts as unreached.
            guard let card = membership?[member.id]?.card.value else {
                return ReportRecipientView(node: member, outcome: .unreached)
            }
            return ReportRecipientView(node: member, outcome: .init(await client.ask(report, of: card)))
        }
    }
}

extension ReportRecipientView.Outcome {
    init(_ result: Result<NoAnswer, CallFailure>) {
        self =
            switch result {
            case .success: .told
            case .failure(.refused(status: 429)): .refused
            case .failure: .unreached
            }
    }
}
