import Foundation
import Operations
import Primitives
import Runtime
import Transport

/// `NODE_INVITE` or `NODE_SUPPORT`, with its value.
struct JoinVariable {
    let name: String
    let peer: String
    private let offer: SupportOffer?

    /// Leaves out empty ones, which is how a compose file passes those that nobody has filled in.
    static func all(in environment: [String: String]) -> [JoinVariable] {
        ["NODE_INVITE", "NODE_SUPPORT"].compactMap { name in
            let text = environment[name, default: ""].trimmingCharacters(in: .whitespacesAndNewlines).withoutOuterQuotes
            guard !text.isEmpty else { return nil }
            let invite = try? Invite(text)
            let peer = invite?.description ?? text
            let isSupport = name == "NODE_SUPPORT" || invite?.purpose == .supporter
            return JoinVariable(
                name: name, peer: peer, offer: isSupport ? SupportOffer(to: peer, message: nil, isNamed: false) : nil)
        }
    }

    /// For a node that starts.
    var goal: JoinGoal { offer.map { .support($0) } ?? .join(peer) }

    /// For a node that runs.
    func use(through daemon: DaemonClient) async throws {
        guard let offer else { return try await JoinCommand.join(peer, through: daemon) }
        Terminal.print((try await daemon.tell(AdminAPI.Path.ownSupport, offer) as SupportedView).sentence())
    }
}
