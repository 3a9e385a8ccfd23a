import OrderedCollections
import Primitives

/// A node that was suspended or cut off treats its copies as it would after a restart.
extension FileCatalogue {
    /// Withholds the copies until a comparison or a confirmation shows that they are still offered.
    mutating func makeSureOfCopies() {
        guard clock.isRunning, !isRestoring, resumption?.stage != .reading, leaving == nil,
            !files.entries.ids(.copy, after: nil, limit: 1).isEmpty
        else { return }
        sweeps[.resume] = nil
        resumption = Resumption(patience: Constants.runningConfirmationPatience)
        sweep(.withhold)
    }

    mutating func withhold(_ file: FileID) {
        guard let entry = files[file], let holding = entry.holding, holding.isComplete, !holding.isOwn else { return }
        for party in FileParties(entry, own: own).members { resumption?.awaited.insert(party.id) }
        guard entry.revalidation == nil else { return }
        files[file]?.revalidation = .notBegun
        markRouteChanged(file)
    }
}
