import Catalogue
import Edge
import Library
import Membership
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Transport
import Workers

/// Answers those offers of support on which the operator need not decide.
struct SupporterAdmission: Sendable {
    let roster: SupporterRoster
    private let own: NodeID
    private let clock: SystemClock
    private let inbox: Inbox
    private let library: Library
    private let routing: Edge.RoutingTable
    private let writeQueue: DurableWriteQueue

    init(_ node: NodeContext, roster: SupporterRoster, library: Library, routing: Edge.RoutingTable) {
        (own, inbox, clock, writeQueue) = (node.identity.nodeID, node.inbox, node.clock, node.writeQueue)
        (self.roster, self.library, self.routing) = (roster, library, routing)
    }

    /// - Returns: no state if the operator has to decide.
    func decide(on application: Application, _ support: Application.Support) async throws(HTTPError)
        -> (ApplicationView.State?, SupportTerms?)
    {
        let node = NodeReference(id: application.request.newcomer, name: application.name)
        if let known = roster[node.id] {
            guard !known.isExcluded else { return (.declined, nil) }
            let now = Supporter(
                node, at: application.url, SupportTerms(account: known.terms.account, isNamed: support.isNamed))
            try await saving {
                if application.isWithdrawn { return try await roster.remove(node.id) }
                guard roster.admitGreeting(of: node.id, at: clock.now) else { return }
                if now == known { roster.call(node.id) } else { try await roster.add(now) }
            }
            return (application.isWithdrawn ? .declined : .accepted, now.terms)
        }
        guard !support.isReturning else { return try await readmit(node, application, support) }
        guard await inbox.ask({ $0.membership[node.id].map { $0.condition != .left } ?? false }) == false else {
            throw HTTPError(.conflict, "Your node is a member of this network, and so holds copies already.")
        }
        guard let invite = application.request.proof?.invite else {
            return (nil, SupportTerms(account: try account(meantBy: support.scope), isNamed: support.isNamed))
        }
        let id = Invite.id(of: invite, supporting: support.scope)
        let terms = SupportTerms(account: support.scope.isEmpty ? nil : support.scope, isNamed: support.isNamed)
        // Newer records may have revoked the invite.
        do { try await library.gate.pass() } catch {
            throw HTTPError(.unavailable, "This node cannot admit anybody now; try again later.")
        }
        try await saving {
            try await OwnersChange.perform {
                let redemption = try await writeQueue.perform { database in
                    let redemption = try database.redeem(id, by: node.id, at: SystemClock.wallTime)
                    // Otherwise a supporter that the operator has removed could come back with the same invite.
                    try database.forgetRedemption(of: id, by: node.id)
                    return redemption
                }
                guard redemption == .redeemed else { throw HTTPError(.forbidden, "\(JoinRefusal.inviteVoid)") }
                try await roster.add(Supporter(node, at: application.url, terms))
            }
        }
        return (.accepted, terms)
    }

    /// A node that was restored from a backup has no record of a later supporter, which may have the last copies of files.
    private func readmit(_ node: NodeReference, _ application: Application, _ support: Application.Support)
        async throws(HTTPError) -> (ApplicationView.State, SupportTerms?)
    {
        guard let pass = application.pass, pass.publisher == own, pass.supporter == node.id, !application.isWithdrawn,
            !roster.hasRemoved(node.id), pass.isAuthentic
        else { return (.declined, nil) }
        let terms = SupportTerms(account: pass.account, isNamed: support.isNamed)
        try await saving { try await roster.add(Supporter(node, at: application.url, terms)) }
        return (.accepted, terms)
    }

    /// Nil for the whole node. A link can lead here although another member has published it.
    private func account(meantBy scope: String) throws(HTTPError) -> String? {
        guard roster.wantsHelp else { return nil }
        if let file = FileID(scope).flatMap(routing.file), !file.id.isPrivate, file.permittedServers == .network {
            guard file.publisher != own else { return library.account(publishing: file.id) }
            let url = routing.url(of: file.publisher, isSecure: true) ?? "its publisher"
            throw HTTPError(.conflict, "Another node has published this file; offer your help at \(url).")
        }
        guard !library.names.ofMembers.contains(scope) else {
            throw HTTPError(.conflict, "Another node of this network has this account; use that node's own address.")
        }
        // Strangers learn nothing of accounts that have no public page.
        return library.read { $0.channels.all.contains { $0.account == scope } } ? scope : nil
    }

    private func saving(_ body: () async throws -> Void) async throws(HTTPError) {
        do { try await body() } catch {
            throw error as? HTTPError ?? HTTPError(.unavailable, "This node cannot take another supporter now.")
        }
    }
}
