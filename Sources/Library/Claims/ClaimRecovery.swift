import Catalogue
import Claims
import Foundation
import Operations
public import Primitives
public import Storage

/// Makes the claims that a database lacks, because an earlier version has written it or because rows were damaged. Each
/// gets the terms of its file's posting. A posting whose owner is unclear becomes the operator's.
public struct ClaimRecovery {
    private let database: Database
    private let budgets: [FileID: ByteCount]
    private let linkNames: [FileID: [String]]

    /// What versions before 0.4 have stored with a publication.
    private struct OldPublication: Decodable {
        let isOperatorsFile: Bool
    }

    /// - Parameter linkNames: for the files that the operator has posted under several names.
    public init(of database: Database, budgets: [FileID: ByteCount], linkNames: [FileID: [String]]) {
        (self.database, self.budgets, self.linkNames) = (database, budgets, linkNames)
    }

    public func run() throws {
        guard try database.setting(.incompleteClaims) != nil else { return }
        try database.atomically {
            var links: [FileID: Claim] = [:]
            try database.visitHoldings { holding in
                if holding.isOwn { links[holding.file] = Claim(operatorsLinkTo: holding.manifest.value.posting) }
                return true
            }
            let unclaimed = try links.values.filter { try database.summaryOfClaims(on: $0.file) == .unclaimed }
            let ending = Set(try database.unreconciledFiles())
            let forPaths = try database.takePostingsForPaths()
            let (published, operators) = try recoverPublications(links)
            try recoverPaths(links)
            for link in unclaimed where !ending.contains(link.file) {
                let isForPaths = forPaths[link.file] == link.since
                if !isForPaths, operators.contains(link.file) || !published.contains(link.file) {
                    try recoverLinks(link)
                }
                // The former was about to be withdrawn, and the latter may have to be counted by owner.
                if try database.summaryOfClaims(on: link.file) == .unclaimed || budgets[link.file] != nil {
                    try database.mark([link.file], asReconciled: false)
                }
            }
            try database.set(nil, for: .incompleteClaims)
        }
    }

    /// - Returns: the files that are published, and those of them that the operator may have posted too.
    private func recoverPublications(_ links: [FileID: Claim]) throws -> (Set<FileID>, operators: Set<FileID>) {
        let rows = try database.websiteRecords().filter { $0.kind == Publication.kind }
        var (table, published) = (RecordTable<Publication>(rows), Set<FileID>())
        // `post --as` under a second name has marked the first as the operator's, but not the second.
        var (marked, unmarked) = ([FileID: Set<String>](), [FileID: Set<String>]())
        for row in rows {
            guard var publication = table[row.key] else { continue }
            let old = try? JSONDecoder().decode(OldPublication.self, from: Data((row.content ?? "").utf8))
            if let old, !publication.isWithdrawn {
                if let link = links[publication.file] {
                    publication.terms = publication.terms.continuing(link.terms)
                    publication.budget = budgets[link.file]
                    publication.postedName = publication.namesAccount == true ? publication.name : link.name
                    if old.isOperatorsFile {
                        marked[link.file, default: []].insert(publication.account)
                    } else {
                        unmarked[link.file, default: []].insert(publication.account)
                    }
                } else {
                    publication.isWithdrawn = true
                }
                table.save(publication)
            }
            if !publication.isWithdrawn { published.insert(publication.file) }
            try database.write(publication.claim)
            // Earlier versions have let members copy drafts.
            if publication.isUnreleased { try database.mark([publication.file], asReconciled: false) }
        }
        try database.write(website: table.takeChanges())
        return (published, Set(marked.filter { !$1.isSubset(of: unmarked[$0] ?? []) }.keys))
    }

    private func recoverPaths(_ links: [FileID: Claim]) throws {
        func addIfMissing(_ claim: Claim) throws {
            guard try database.claim(on: claim.file, by: claim.owner, claim.kind, key: claim.key) == nil else { return }
            try database.write(claim)
        }
        for entry in try database.treeEntries() {
            var claim =
                links[entry.file]
                ?? Claim(
                    on: entry.file, by: .nodeOperator, .link, key: "", name: "", mediaType: MediaType.unknown,
                    terms: Terms(),
                    since: WallTime(milliseconds: 0))
            claim.isWithdrawn = links[entry.file] == nil
            try addIfMissing(claim.at(path: entry.path, of: entry.account))
        }
        for (key, _) in try database.sourceFiles() {
            guard let link = try database.sourceFile(named: key).flatMap({ links[$0] }) else { continue }
            var claim = Claim(on: link.file, atSource: key, mediaType: link.mediaType, since: link.since)
            (claim.terms.copies, claim.terms.list) = (link.terms.copies, link.terms.list)
            claim.since = link.since + .milliseconds(claim.name == link.name ? 0 : 1)
            try addIfMissing(claim)
        }
    }

    private func recoverLinks(_ first: Claim) throws {
        let ofOthers = try database.claims(on: first.file).map(\.name)
        for name in Set(linkNames[first.file] ?? []).subtracting(ofOthers).union([first.name]) {
            var link = first
            (link.key, link.name, link.postedName, link.terms.budget) = (name, name, name, budgets[first.file])
            if name != first.name {
                (link.since, link.mediaType) = (first.since + .milliseconds(1), MediaType.of(name: name))
            }
            try database.write(link)
        }
    }
}
