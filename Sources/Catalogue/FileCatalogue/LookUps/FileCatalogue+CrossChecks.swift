internal import Crypto
internal import Primitives

/// A posting for a list makes the list's members the trackers, so its publisher could hide a file of the whole network from
/// them. A member that has no copy therefore asks the network's trackers too, without telling them the file's ID.
extension FileCatalogue {
    /// So many files with the same beginning are compared with a veiled ID. Only invented IDs begin alike.
    private static let unveilingLimit = 4096

    /// The network's trackers that are not on the file's lists, if they have to be asked before readers get an answer.
    func trackersToCrossCheck(_ file: FileID) -> [NodeID] {
        guard let entry = files[file], entry.holding == nil, !entry.isPublisher(own) else { return [] }
        let informed = PermittedHolders(knowing: entry.postings.lazy.map(\.value))
        guard informed != .network, informed.permits(own), !lookUps.isCrossChecked(file, at: now) else { return [] }
        let trackers = members.trackers(of: file)
        return trackers.contains(own) ? [] : trackers.filter { !informed.permits($0) }
    }

    /// Returns whether a reader of a file that has a route has to wait for a cross-check.
    mutating func awaitCrossCheck(of file: FileID) -> Bool {
        guard !trackersToCrossCheck(file).isEmpty else { return false }
        if lookUps[file] == nil, !lookUps.isFull, lookUps.admit(at: now) == nil { lookUp(file, isWanted: true) }
        lookUps[file]?.isWanted = true
        return lookUps[file] != nil
    }

    mutating func endCrossCheck(of file: FileID) {
        let until = now + Constants.longestNegativeLifetime
        lookUps.noteCrossCheck(of: file, until: until)
        timers.add(.forget(file), at: until)
        markRouteChanged(file)
    }

    /// The file that another node means with this ID, which may be veiled.
    func unveiled(_ id: FileID) -> FileID {
        guard files[id] == nil else { return id }
        return files.entries.ids(beginningWith: id.bytes.words.0, limit: Self.unveilingLimit)
            .first { $0.veiled == id } ?? id
    }
}

extension FileID {
    /// The first 64 bits of this ID, and a hash of it. Only a node that knows the ID can recognise it.
    var veiled: FileID {
        var hasher = SHA256()
        hasher.update(data: Array("potluck veiled file 1".utf8))
        FileMerkleTree.update(&hasher, with: bytes)
        let words = FileMerkleTree.digest(of: hasher).words
        return FileID(Bytes32(bytes.words.0, words.1, words.2, words.3))
    }
}
