internal import Catalogue
internal import Overlay
internal import Primitives

/// What publishers have found out about the holders outside their networks, by the index of the holder.
struct OutsideAuditResults {
    fileprivate var audited: Set<Int> = []
    fileprivate var failed: Set<Int> = []

    mutating func note(_ event: OutsideHolder.Event, of holder: Int) {
        if case .auditedBlock(let outcome) = event { note(outcome, of: holder) }
        if case .auditedWhole(let outcome) = event { note(outcome, of: holder) }
    }

    private mutating func note(_ outcome: AuditOutcome, of holder: Int) {
        audited.insert(holder)
        if outcome == .wrongBytes { failed.insert(holder) }
    }
}

/// Checks what leaves the network.
extension VirtualNetwork {
    mutating func checkOffer(_ posting: Posting, outside index: Int, at run: Run) {
        checkOffer(posting, at: run)
        if posting.keyHash != nil || posting.audience != .network {
            judge(
                .restrictedFiles, at: index,
                "is outside the network, and learns of \(posting.file.brief), which is not public")
        }
    }

    mutating func checkRedirect(of file: FileID, toSupporter index: Int) {
        if checkers.outside.failed.contains(index) {
            judge(.auditedSupporters, at: index, "gets a reader of \(file.brief) after it has failed an audit")
        } else if !checkers.outside.audited.contains(index) {
            judge(.auditedSupporters, at: index, "gets a reader of \(file.brief) before its first audit")
        }
    }

    /// Says which reachable supporter still has a file that its running publisher does not offer to everybody.
    func remainsAtSupporter(of file: FileID) -> String? {
        let keeper = nodes.indices.first { index in
            guard case .supporter(let publisher) = nodes[index].machine.role, nodes[index].isUp, nodes[publisher].isUp,
                nodes[index].honesty != .namesForeignURL,
                nodes[index].supported.contains(where: { $0.file == file })
            else { return false }
            return !validPostings(of: file, core: [publisher]).contains { $0.audience == .network }
        }
        return keeper.map { "\(file.brief) should be deleted, but the supporter \($0) still has it" }
    }
}
