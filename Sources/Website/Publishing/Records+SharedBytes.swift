import Crypto
import Primitives
import Routing

// Publications of the same bytes have one posting, but each account has its own link, page, expiry, allowance and
// statistics. The plain link stays with whoever had it first, even after a withdrawal.
extension Records {
    /// The publication that a link means, which may have ended. Nil if the link is the operator's or another node's.
    /// - Parameter name: empty for the file's page.
    func publication(of file: RoutingFile, name: [UInt8], account: String?, at now: WallTime) -> Publication? {
        guard let open = index.byFile[file.id], let all = index.everByFile[file.id] else { return nil }
        func hasName(_ publication: Publication) -> Bool { publication.name.utf8.elementsEqual(name) }
        var meant = all.filter { $0.namesAccount == true && $0.account == account }
        if meant.isEmpty {
            guard !open.contains(where: \.isOperatorsFile) else { return nil }
            meant = all.filter { $0.namesAccount != true }
            // Some programs drop the query of a link.
            if !meant.contains(where: hasName), !file.name.utf8.elementsEqual(name), all.contains(where: hasName) {
                meant = all.filter(hasName)
            }
        }
        let current = meant.filter { !$0.hasEnded(at: now) }.sorted { $0.isListed && !$1.isListed }
        return current.first(where: hasName) ?? current.first ?? meant.last
    }

    /// Whether the plain link to a new publication's file belongs to somebody else.
    func isPlainLinkTaken(from new: Publication, _ origin: Publication.Origin) -> Bool {
        // The operator has just been given the plain link, so it must not count as withdrawn.
        let earlier = ((origin == .own ? index.byFile : index.everByFile)[new.file] ?? []).filter {
            $0.namesAccount != true
        }
        return (new.isOperatorsFile || !earlier.isEmpty) && !earlier.contains { $0.account == new.account }
    }
}

extension FileID {
    /// The ID under which nodes count the downloads by a link that names this account.
    func statisticsID(for account: String?) -> FileID {
        account.flatMap { Bytes32(Array(SHA256.hash(data: bytes.array + Array($0.utf8)))) }.map { FileID($0) } ?? self
    }
}
