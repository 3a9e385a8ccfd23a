/// Each value in the table `settings`, by its key. What the vault has, what catching up replaces, and what leaving a network
/// deletes all follow from its scope.
public enum StoredValue: String, CaseIterable, Sendable {
    public enum Scope: Sendable {
        /// It is about one disk or one copy of the node. The vault lacks it, and has all others.
        case disk
        /// Each change of it makes a new version of the vault.
        case owner
        /// The node changes it often. It is saved along with other changes, or when a command has changed it.
        case node
        /// The same, and it is deleted when the node leaves its network.
        case network
    }

    case folderMark = "files.mark"
    case diskScan, storeKeeper, notified, vault, heldWithdrawals, usedCorrection, census
    /// The kernel's name for the boot in which the node has started. A proper stop deletes it.
    case runningBoot
    /// See `LedgerState.settled` and `KnownTime`.
    case settledSpending, knownTime
    case readerCounts = "readers.counts"
    /// Those of other publishers.
    case heldBlocks = "readers.heldBlocks"
    case mirrorChecks = "mirrors.checks"
    case assumedSpending
    /// The hashes of the addresses from which an owner has last used the website.
    case ownersAddresses

    case store
    case mirrors = "owner.mirrors"
    /// Its value is the node for which the key was shown.
    case shownRecoveryKey = "owner.recoveryKey"
    case nameSeniority = "owner.names"
    case supporters = "owner.supporters"
    case supportedPublishers = "owner.supported"
    case blocks = "owner.blocks"
    case exemptions = "owner.exemptions"
    case takesRequests = "owner.takesRequests"

    case bill, storeLosses
    case sourceSites = "sources.sites"
    case mirrorAmounts = "mirrors.amounts"
    case mirrorBounds = "mirrors.bounds"
    case budgets = "files.budgets"
    case speeds = "lines.speeds"
    case ownDemand = "allowance.ownDemand"
    case debts = "lending.debts"
    /// This setting exists while claims are missing, after a migration or after damage.
    case incompleteClaims = "claims.incomplete"
    /// It is stored from when the node has left a network, or has found a stranger at the name, until
    /// all addresses of the name are those of members.
    case doubtfulNetworkName = "name.isDoubtful"
    /// The names of withdrawn files. The names are stored because a withdrawal contains only the
    /// file's ID. If a withdrawn file is posted again with an expiry time, that time is stored too.
    case withdrawnNames = "withdrawn.names"
    /// The names of files that were posted here under several names. All names of such a file are
    /// kept: a node has only one posting of a file, with one name, but earlier links contain the other names.
    case postedNames = "posted.linkNames"
    /// The secrets that have been found in trees and sources. A node that lacks it has not held any back so far.
    case secretSurvey = "secrets.survey"
    case leftNetworks = "left.networks"
    /// It stays when the node leaves, since private files are still confined to these members.
    case earlierNetworks = "left.moves"
    case earlierCircle = "left.circle"

    /// The value of `open` in the last signed charter.
    case signedOpen = "network.signedOpen"
    /// It is stored if this node joined an open network, which needs no invite.
    case joinedOpenNetwork = "network.isOpen"
    /// The source address of this node's join request, as the admitting member saw
    /// it.
    case seenAs = "network.seenAs"
    case certificateTerms = "network.certificate-terms"
    case reports = "network.reports"
    case ownRequest = "network.ownRequest"
    case requests = "network.requests"
    case invitePurposes = "network.invitePurposes"
    case leaving = "network.leaving"
    case votes = "network.votes"

    public var scope: Scope {
        switch self {
        case .folderMark, .diskScan, .storeKeeper, .notified, .vault, .heldWithdrawals, .usedCorrection, .census,
            .runningBoot, .settledSpending, .knownTime, .readerCounts, .heldBlocks, .mirrorChecks, .assumedSpending,
            .ownersAddresses:
            .disk
        case .store, .shownRecoveryKey, .nameSeniority, .supporters, .supportedPublishers, .takesRequests, .blocks,
            .exemptions, .mirrors, .mirrorBounds:
            .owner
        case .bill, .storeLosses, .sourceSites, .budgets, .speeds, .ownDemand, .debts, .incompleteClaims,
            .doubtfulNetworkName,
            .withdrawnNames, .mirrorAmounts,
            .postedNames, .secretSurvey, .leftNetworks, .earlierNetworks, .earlierCircle:
            .node
        case .signedOpen, .joinedOpenNetwork, .seenAs, .certificateTerms, .reports, .ownRequest, .requests,
            .invitePurposes,
            .leaving, .votes:
            .network
        }
    }

    /// A list for `IN` in SQL.
    static func keys(of scope: Scope) -> String {
        "(\(allCases.filter { $0.scope == scope }.map { "'\($0.rawValue)'" }.joined(separator: ", ")))"
    }
}
