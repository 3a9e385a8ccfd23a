internal import Allowance
internal import Catalogue
internal import Primitives
internal import Routing

/// The right outcome when clients request a file after all faults have ended.
enum ExpectedFile {
    /// Any outcome is right. This applies if the file was never accepted, is lost, depended on a node that is gone, or
    /// expires about now.
    case anything
    case served
    case gone

    /// Returns the beginning of a sentence that says what is wrong with the outcome. The caller adds the name of the
    /// file. Returns nil if the outcome is right.
    func complaint(about outcome: VirtualClient.Outcome?) -> String? {
        switch (self, outcome) {
        case (_, nil): "a client waits for ever for"
        case (.served, .served), (.gone, .gone), (.gone, .notFound), (.anything, _): nil
        // Acceptable: the chosen holder had spent the rest of its allowance.
        case (.served, .unavailable(.exhausted)): nil
        // Also acceptable: a dishonest node that the publisher vouches for sends false bytes. The simulated clients are
        // plain browsers, which do not verify files.
        case (.served, .spoilt): nil
        case (.gone, .unavailable), (.gone, .postponed): nil
        case (.served, let outcome?): "a client gets \(outcome) instead of"
        case (.gone, let outcome?): "a client gets \(outcome) for the deleted file"
        }
    }
}

/// Predicts whether clients should get a file after all faults have ended, or whether it should be gone. `core` lists
/// the nodes that run from then on.
extension VirtualNetwork {
    func expectation(of file: FileID, core: [Int]) -> ExpectedFile {
        guard !isExpiring(file) else { return .anything }
        let postings = validPostings(of: file, core: core)
        if postings.isEmpty {
            let isKnown = core.contains { !(nodes[$0].disk.withdrawals[file] ?? [:]).isEmpty }
            return isKnown || checkers.audiences.postings[file]?.isEmpty == false ? .gone : .anything
        }
        let isServed = core.contains { index in
            let node = nodes[index]
            guard node.disk.hasWhole(file), !denies(index, postings), canAnswerRequests(currentRun(of: index)) else {
                return false
            }
            let left = node.allowance(forFilesOf: postings[0].publisher)
            return left >= postings[0].length + .megabytes(1) && postings.contains { $0.permits(node.id) }
                && node.honesty == .honest
        }
        return isServed ? .served : .anything
    }

    /// The running holders of a file that have enough allowance to send it.
    func ableHolders(of file: FileID) -> Set<Int> {
        let able = holders(of: file).filter { index in
            manifest(of: file, at: index).map {
                nodes[index].allowance(forFilesOf: $0.posting.publisher) >= $0.posting.length + .megabytes(1)
            } ?? false
        }
        return Set(able)
    }

    /// The postings of a file that still count. They were not replaced or lost in a crash, no running node knows of a
    /// withdrawal, and they have not expired.
    func validPostings(of file: FileID, core: [Int]) -> [Posting] {
        let voided = core.flatMap { nodes[$0].disk.withdrawals[file]?.values.map(\.statement.value) ?? [] }
        let known = checkers.audiences.postings[file] ?? []
        return known.filter { posting in
            !voided.contains { $0.voids(posting) } && posting.expires.map { $0 > wallTime } ?? true
        }
    }

    /// Whether a posting expires about now. Because the nodes' clocks differ, such a posting has expired at some nodes
    /// and not at others.
    func isExpiring(_ file: FileID) -> Bool {
        // The largest difference between two clocks. A client's request may also take up to this long, so the range
        // below reaches twice as far ahead.
        let clockSpread = Duration.seconds(120)
        let known = checkers.audiences.postings[file] ?? []
        return known.contains { posting in
            posting.expires.map { (.zero - clockSpread...clockSpread * 2).contains($0 - wallTime) } ?? false
        }
    }

    /// The nodes in `core` whose clients should get the file. The operators of these nodes do not deny the file, and
    /// the nodes have allowance left to ask other members for the file's holders. If the file is restricted to a list
    /// of members, only the file's holders count, because other nodes do not know of it. A node that has withdrawn the
    /// file itself does not ask whether another one offers it.
    func entryNodes(to file: FileID, core: [Int]) -> [Int] {
        let postings = validPostings(of: file, core: core)
        let isRestricted = !postings.isEmpty && postings.allSatisfy { $0.audience != .network }
        return core.filter { index in
            let isInformed = nodes[index].disk.hasWhole(file) && postings.contains { $0.permits(nodes[index].id) }
            let hasWithdrawn = nodes[index].disk.withdrawals[file]?[nodes[index].id] != nil
            return !denies(index, postings) && nodes[index].process?.publicServer.meter.canSendRequests == true
                && (!isRestricted && (!hasWithdrawn || postings.isEmpty) || isInformed)
        }
    }

    /// Whether a node's operator denies this file or one of its publishers.
    func denies(_ index: Int, _ postings: [Posting]) -> Bool {
        let denials = nodes[index].disk.denials
        return postings.contains { denials[.file($0.file)] != nil || denials[.publisher($0.publisher)] != nil }
    }
}
