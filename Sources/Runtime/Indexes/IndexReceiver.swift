import Edge
import Indexes
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// Takes the indexes that members offer, and gives them their own vaults back.
final class IndexReceiver: IndexBackend {
    /// A disk with less than this takes no index of another node.
    private static let leastFreeDisk = ByteCount.megabytes(200)
    /// How often a member may fetch its vault in an hour.
    private static let fetchesPerHour: Int64 = 3

    private let context: IndexContext
    private let catchUp: CatchUpService
    private let moves: MoveDesk
    private let fetched = Mutex<(since: ContinuousClock.Instant, bytes: [NodeID: ByteCount])>((.now, [:]))

    init(_ catchUp: CatchUpService, moves: MoveDesk) {
        (context, self.catchUp, self.moves) = (catchUp.context, catchUp, moves)
    }

    func knowsOfVault(of node: NodeID) -> Bool {
        context.versions[IndexPointer.Key(.vault, of: node)] != nil || !earlierFellows(of: node).isEmpty
    }

    func answer(_ kind: PeerRequestKind, _ body: [UInt8], from member: NodeID) async throws(HTTPError) -> [UInt8] {
        do {
            return kind == .index
                ? try await take(IndexOffer(wireBytes: body), from: member).wireBytes
                : try await answer(VaultRequest(wireBytes: body), of: member).wireBytes
        } catch let error as WireError {
            throw HTTPError(.badRequest, "The request cannot be read (\(error)); update the older of the two nodes.")
        } catch let error as VerificationError {
            throw HTTPError(.forbidden, "The request has an invalid statement (\(error)); send only valid ones.")
        } catch {
            throw error as? HTTPError ?? HTTPError(.unavailable, "This node cannot use its indexes now.")
        }
    }

    private func take(_ offer: IndexOffer, from sender: NodeID) async throws -> IndexReceipt {
        let (pointer, names) = (try context.statementVerifier.verify(offer.pointer).value, context.library.names)
        let (key, own) = (pointer.key, context.own)
        if let versions = offer.greeting {
            context.sender.noteStart(of: sender, with: versions)
            catchUp.handle(.heard(.member(sender)))
        }
        if key == IndexPointer.Key(.vault, of: own) { catchUp.handle(.doubted(.member(sender))) }
        let isWanted =
            key.kind == .vault ? key.publisher == sender : context.host.map { pointer.note == Array($0.utf8) } == true
        guard isWanted, key.publisher != own, let membership = await context.inbox.ask({ $0.membership }),
            context.isMember(key.publisher, in: membership)
        else { return .unwanted }
        return try await context.store.perform { [context, room = room(for: key.kind)] store in
            let receipt = try store.take(
                pointer, blocks: offer.blocks, room: room, beside: own, at: SystemClock.wallTime)
            try context.noteChange(of: key)
            guard key.kind == .names, case .complete = receipt else { return receipt }
            names.reload(key.publisher)
            return .complete(taken: names.taken(from: key.publisher))
        }
    }

    /// A fifth of the setting `disk`. Vaults leave a quarter of that for names, which readers depend on.
    private func room(for kind: IndexPointer.Kind) -> IndexStore.Room {
        guard let free = try? context.folder.freeDisk(), free > Self.leastFreeDisk else { return (.zero, .zero) }
        let all = min(max((context.settings.current.disk ?? free) / 5, .megabytes(16)), .gigabytes(2))
        return (kind == .vault ? all.percent(75) : all, min(all / 2, IndexContext.sizeLimit))
    }

    private func referrals(for member: NodeID) async -> [VaultAnswer.Referral] {
        guard let membership = await context.inbox.ask({ $0.membership }) else { return [] }
        // A node that has died before a merge has chosen its holders among the members of that time.
        let (all, fellows) = ([membership.own] + membership.members, earlierFellows(of: member))
        let earlier = context.ranked(forVaultOf: member, among: all.filter { fellows.contains($0.id) }).prefix(
            VaultAnswer.referralLimit / 2)
        let present = context.statementVerifier.isAdmitted(member) ? context.ranked(forVaultOf: member, among: all) : []
        return (earlier + present.filter { !earlier.map(\.id).contains($0.id) }).prefix(VaultAnswer.referralLimit).map {
            VaultAnswer.Referral($0.id, at: $0.card.value.url)
        }
    }

    /// The members of the networks that have moved without the node.
    private func earlierFellows(of node: NodeID) -> Set<NodeID> {
        let networks = moves.earlier.filter {
            !$0.isOver && ($0.founder == node || $0.leftBehind.contains { $0.node.id == node })
        }
        return Set(networks.flatMap(\.members).map(\.node.id))
    }

    private func answer(_ request: VaultRequest, of member: NodeID) async throws -> VaultAnswer {
        let key = IndexPointer.Key(.vault, of: member)
        var answer = VaultAnswer(of: context.own)
        let versions = try await context.store.perform { try $0.versions(of: key) }
        let names = context.versions[IndexPointer.Key(.names, of: member)]?.current
        switch request {
        case .pointer(let withReferrals):
            answer.pointer = versions?.current
            if withReferrals { answer.referrals = await referrals(for: member) }
        case .versions(let withReferrals, let withEarlier):
            answer.versions = withEarlier ? versions : versions?.withoutEarlier
            if withReferrals { answer.referrals = await referrals(for: member) }
        case .blocks(let ids):
            guard versions != nil else { break }
            answer.blocks = try await context.store.perform { try $0.blocks(ids, of: key) }
        case .names(let ids):
            answer.pointer = names
            guard let names else { break }
            answer.blocks = try await context.store.perform { try $0.blocks(ids, of: names.key) }
        }
        let total = fetched.withLock { [size = ByteCount(2000 + answer.wireCount)] fetched in
            if .now - fetched.since > .seconds(3600) { fetched = (.now, [:]) }
            fetched.bytes[member, default: .zero] += size
            return fetched.bytes[member] ?? size
        }
        let size = (versions?.all.map(\.size).max() ?? .zero) + (names?.size ?? .zero)
        guard total <= size * Self.fetchesPerHour + .megabytes(2) else {
            throw HTTPError(.tooManyRequests, "Your node has asked for its vault too often in this hour.")
        }
        return answer
    }
}
