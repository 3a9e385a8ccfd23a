import Claims
public import Primitives
import Synchronization

extension Library {
    public var appeal: Appeal? { appealSource.value() }

    public func readAppeal(from source: @escaping @Sendable () -> Appeal?) { appealSource.value = source }

    /// Whether a supporter may hold a file whose posting is public.
    /// - Parameter account: the one that it supports; nil for the whole node.
    public func maySupport(_ file: FileID, for account: String?) -> Bool {
        guard !isDenied(file) else { return false }
        let (claims, owner) = store.readIndex { ($0.detailed[file], $0.accounts[file]) }
        guard let live = claims?.filter({ [now = now()] in $0.isLive(at: now) }) else {
            return account == nil || account == owner
        }
        return live.allSatisfy { $0.terms.budget ?? .max == .max }
            && live.contains {
                !$0.isUnreleased && $0.terms.list == nil && (account == nil || $0.owner.account == account)
            }
    }

    /// Whether `Vouching` applies to any of the names that a file has here. Its posting has only one of them.
    public func vouchesForOthers(_ file: FileID, length: ByteCount) -> Bool {
        store.readIndex { $0.vouchingLimits[file] }.map { length <= $0 } ?? false
    }

    /// The account whose file a plain link leads to; nil if it is the node's, or not public.
    public func account(publishing file: FileID) -> String? {
        permit(for: file, of: own, linkedAs: [], by: nil, isClaimedByMember: false).payer.flatMap {
            maySupport(file, for: $0) ? $0 : nil
        }
    }
}
