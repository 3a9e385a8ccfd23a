public import Catalogue
import Claims
import Foundation
import Operations
import Primitives
public import Storage

/// What has ended while the node was waiting for newer records. Those replace all claims, so it has to end again.
///
/// It is about one content. A file that has taken this one's place since the backup, such as a corrected episode, stays.
struct HeldWithdrawal: Codable {
    private struct Name: Codable, Equatable {
        let owner: String?
        let kind: Int
        let key: String

        init(of claim: Claim) {
            // A publication whose file is replaced leaves that file to a record with another ID.
            (owner, kind, key) = (
                claim.owner.name, claim.kind.rawValue, claim.kind == .publication ? claim.name : claim.key
            )
        }
    }

    private let file: FileID
    /// Nil for all claims on the file.
    private let name: Name?
    /// In milliseconds since 1970. A claim that is made later is not meant.
    private let time: Int64

    init(of claim: Claim, at now: WallTime) { (file, name, time) = (claim.file, Name(of: claim), now.milliseconds) }

    init(ofAllClaimsOn file: FileID, at now: WallTime) { (self.file, name, time) = (file, nil, now.milliseconds) }

    fileprivate func apply(to change: inout Transaction) throws {
        for claim in try change.liveClaims(on: file)
        where (name == nil || name == Name(of: claim)) && claim.since.milliseconds <= time {
            try change.withdraw(claim)
        }
    }
}

extension Library {
    /// Ends the claims that another copy of this node has ended. A source goes on offering what it has.
    /// - Returns: the number of their files.
    public func repeatWithdrawals(_ withdrawals: [Withdrawal]) async throws -> Int {
        let snapshot = try await node.current()
        let meant = withdrawals.filter { snapshot.posting(here: $0.file)?.sequence ?? .max <= $0.sequence }
        return try await withdrawing { change in
            var files = Set<FileID>()
            for withdrawal in meant {
                for claim in try change.liveClaims(on: withdrawal.file)
                where claim.kind != .source && claim.since <= withdrawal.at {
                    try change.withdraw(claim)
                    files.insert(claim.file)
                }
            }
            return files.count
        }
    }
}

extension Database {
    private func heldWithdrawals() throws -> [HeldWithdrawal] {
        try setting(.heldWithdrawals).flatMap {
            try? JSONDecoder().decode([HeldWithdrawal].self, from: Data($0.utf8))
        } ?? []
    }

    func add(_ withdrawals: [HeldWithdrawal]) throws {
        guard !withdrawals.isEmpty else { return }
        let all = try JSONEncoder().encode(heldWithdrawals() + withdrawals)
        try set(String(decoding: all, as: UTF8.self), for: .heldWithdrawals)
    }

    /// Call this in the transaction that takes over newer records.
    public func repeatHeldWithdrawals() throws {
        let withdrawals = try heldWithdrawals()
        guard !withdrawals.isEmpty else { return }
        // At the beginning of time, no claim has expired, so a wrong clock cannot spare one.
        var change = Transaction(try Records(websiteRecords()), in: self, at: WallTime(milliseconds: 0))
        for withdrawal in withdrawals { try withdrawal.apply(to: &change) }
        try change.writeRecords()
        try mark(change.files, asReconciled: false)
    }
}
