import Operations
import Primitives
import Storage
import Transport

/// Finds the invites that the operator wants to revoke.
struct InviteLookup {
    /// This node's ID.
    let own: NodeID
    /// The invites that can still be used.
    let usable: [InviteRecord]

    /// - Parameter words: each word is the first letters of an invite's ID, a text that contains an invite, or `all`.
    /// - Throws: if a word does not stand for exactly one invite.
    func invites(meantBy words: [String]) throws(AdminError) -> [InviteRecord] {
        guard !words.contains(RevocationRequest.all) else { return usable }
        var meant: [InviteRecord] = []
        for word in words {
            let invite = try invite(meantBy: word)
            if !meant.contains(invite) { meant.append(invite) }
        }
        return meant
    }

    private func invite(meantBy word: String) throws(AdminError) -> InviteRecord {
        let idInText = try id(inText: word)
        let letters = idInText ?? word
        let meant = ItemLookup.items(named: letters, in: usable, name: { _ in nil }, id: \.id)
        guard let invite = meant.first else {
            let problem =
                idInText == nil
                ? "“\(word.excerpt)” is not an invite that can still be used" : "This invite can no longer be used"
            let advice =
                ItemLookup.advice(onShort: letters, ids: usable.map(\.id))
                ?? "`\(program) invite --list` shows those that can."
            throw AdminError(.unknown, "\(problem), so nothing was revoked; \(advice)")
        }
        guard meant.count == 1 else {
            let candidates = meant.map { String($0.id.prefix(ItemLookup.shownLetters)) }
            throw AdminError(
                .conflict,
                "“\(word.excerpt)” may be \(ItemLookup.choice(of: candidates)), so nothing was revoked; give more "
                    + "letters of the ID you mean.")
        }
        return invite
    }

    /// The ID of the invite in a text, such as a mail; nil if the text contains no invite.
    private func id(inText text: String) throws(AdminError) -> String? {
        let invite: Invite
        do {
            invite = try Invite(text)
        } catch .notAnInvite {
            return nil
        } catch {
            throw AdminError(.unusable, "Nothing was revoked: \(error).")
        }
        guard invite.inviter == own else {
            throw AdminError(
                .conflict,
                "The node at \(invite.url.printable) made this invite, so nothing was revoked; revoke it there.")
        }
        return Base32.encode(invite.id.array)
    }
}

extension InviteRecord {
    /// The invite's ID, as people see it.
    var id: String { Base32.encode(secretHash.array) }
}

extension InviteUsageView {
    /// - Parameter name: the name of a member; nil if it is not known.
    init(_ invite: InviteRecord, name: (NodeID) -> String?) {
        self.init(
            id: invite.id, uses: invite.usesLeft + invite.joined.count, usesLeft: invite.usesLeft,
            expires: invite.expires,
            joined: invite.joined.map { NodeReference(id: $0, name: name($0)) }.sorted { $0.shown < $1.shown })
    }
}
