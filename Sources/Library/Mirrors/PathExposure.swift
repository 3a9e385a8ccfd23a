import Catalogue
import Claims
import Operations
import Primitives

/// Follows the claims of one transaction, to find the paths that it withdraws or hides. A path that gets another file is not among them.
struct PathExposure {
    private enum Level: Comparable { case ended, restricted, open }

    private struct Identity: Hashable {
        let (file, owner, kind, key): (FileID, Claim.Owner, Claim.Kind, String)

        init(_ claim: Claim) { (file, owner, kind, key) = (claim.file, claim.owner, claim.kind, claim.key) }
    }

    /// Each claim as it was before the transaction, and as it is now.
    private var changes: [Identity: (old: Claim?, new: Claim?)] = [:]

    /// - Parameter old: nil for a new claim, as `new` is for a removed one.
    mutating func note(_ old: Claim?, becoming new: Claim?) {
        guard let claim = new ?? old else { return }
        changes[Identity(claim), default: (old, nil)].new = new
    }

    func narrowedPaths(at now: WallTime) -> [String] {
        func levels(_ claims: [Claim]) -> [String: Level] {
            claims.reduce(into: [:]) { levels, claim in
                guard let path = claim.pathAtMirrors, claim.isLive(at: now) else { return }
                levels[path] = max(levels[path] ?? .ended, claim.isOpen && !claim.file.isPrivate ? .open : .restricted)
            }
        }
        let after = levels(changes.values.compactMap(\.new))
        return levels(changes.values.compactMap(\.old)).filter { after[$0] ?? .ended < $1 }.map(\.key)
    }
}

extension Claim {
    /// With its account or source; nil for a link.
    var pathAtMirrors: String? {
        guard let owner = owner.name, !key.isEmpty else { return nil }
        return switch kind {
        case .link: nil
        case .publication: owner + "/" + name
        case .path, .source: fullPath
        }
    }

    /// Whether it is neither a draft nor for a list.
    fileprivate var isOpen: Bool { !isUnreleased && terms.list == nil }
}
