import Indexes
import Library
import Membership
import Primitives
import Storage
import Transport

/// Fetches this node's names as members have them, for a copy that is not in service. Otherwise a feed would differ with the
/// address at which a reader reaches the network's name.
struct NamesInService {
    let context: IndexContext

    /// Makes the newest version of these members the one here.
    /// - Returns: whether there was one.
    func fetch(from members: some Sequence<ContactCard>) async -> Bool {
        var found: [(pointer: IndexPointer, card: ContactCard)] = []
        for card in members where await context.client.isProven(card.nodeID, at: card.url) {
            guard let pointer = try? await ask(card, for: []).pointer,
                pointer.key == IndexPointer.Key(.names, of: context.own), pointer.isSigned
            else { continue }
            found.append((pointer, card))
        }
        guard let (pointer, card) = found.max(by: { $0.pointer.time < $1.pointer.time }) else { return false }
        return (try? await adopt(pointer, from: card)) != nil
    }

    private func adopt(_ pointer: IndexPointer, from card: ContactCard) async throws {
        var blocks: [[UInt8]] = []
        while case let ids = try await context.store.perform({ [blocks] in try $0.adopt(pointer, blocks: blocks) }),
            !ids.isEmpty
        {
            blocks = try await ask(card, for: ids).blocks.filter { ids.contains(IndexBlock.id(of: $0)) }
            guard !blocks.isEmpty else { throw CancellationError() }
        }
        try await context.store.perform { [context] _ in
            try context.noteChange(of: pointer.key)
            context.library.names.reload(context.own)
        }
    }

    private func ask(_ card: ContactCard, for ids: [IndexBlock.ID]) async throws -> VaultAnswer {
        try await context.client.ask(VaultRequest.names(ids), of: card, within: .seconds(ids.isEmpty ? 3 : 30)).get()
    }
}
