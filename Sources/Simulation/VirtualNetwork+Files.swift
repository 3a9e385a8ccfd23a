internal import Catalogue
internal import Membership
internal import Overlay
@_spi(Verification) internal import Primitives

/// Posts files, withdraws them, and shows where their copies are.
extension VirtualNetwork {
    /// Puts a new file on a node's disk, and posts it.
    @discardableResult
    mutating func post(
        _ length: ByteCount, pieces: [Bytes32]? = nil, on index: Int, replicas: UInt8 = 2,
        audience: PermittedHolders = .network, expires: WallTime? = nil, keyHash: Bytes32? = nil
    ) -> FileID {
        let geometry = PieceGeometry(length: length)
        let pieces =
            pieces
            ?? (0..<geometry.count).map { _ in
                Bytes32(generator.next(), generator.next(), generator.next(), generator.next())
            }
        let content = FileID(geometry: geometry, pieces: pieces)
        let posting = Posting(
            file: keyHash.map { FileID(of: content, withKey: $0) } ?? content, publisher: nodes[index].id,
            length: length,
            name: "a file",
            mediaType: "video/webm", sha256: Bytes32(generator.next(), 0, 0, 0), audience: audience,
            keyHash: keyHash, replicas: replicas, postedAt: wallTime, expires: expires,
            sequence: UInt64(wallTime.milliseconds))
        guard let posting else { preconditionFailure("the posting is outside the limits") }
        put(Manifest(posting: posting.signed, pieces: pieces), on: index)
        return posting.file
    }

    /// Posts a known file again, from the same node or another.
    mutating func post(
        _ manifest: Manifest?, on index: Int, replicas: UInt8? = nil, audience: PermittedHolders = .network,
        expires: WallTime? = nil
    ) {
        guard let known = manifest?.posting, let pieces = manifest?.pieces,
            let catalogue = nodes[index].process?.overlay.catalogue
        else { preconditionFailure("the file is unknown, or the node is not running") }
        let posting = Posting(
            file: known.file, publisher: nodes[index].id, length: known.length, name: "the same file",
            mediaType: known.mediaType, sha256: known.sha256, audience: audience,
            keyHash: known.keyHash, replicas: replicas ?? known.replicas, postedAt: wallTime, expires: expires,
            sequence: catalogue.nextSequence(for: known.file, at: wallTime))
        guard let posting else { preconditionFailure("the posting is outside the limits") }
        put(Manifest(posting: posting.signed, pieces: pieces), on: index)
    }

    private mutating func put(_ manifest: Manifest, on index: Int) {
        // If the disk is full, a real node reports this to its operator and posts nothing.
        guard !nodes[index].troubles.isDiskFull else { return }
        measures.copying.posted(manifest.file, manifest.posting.length, by: index)
        nodes[index].disk.storeAll(of: manifest)
        checkers.audiences.posted(manifest.posting)
        stirLinks(at: currentRun(of: index))
        deliver(.file(.posted(Verified(checked: manifest), sha256: manifest.posting.sha256)), to: currentRun(of: index))
    }

    mutating func withdraw(_ file: FileID, on index: Int) {
        checkers.audiences.asked(toWithdraw: file, by: nodes[index].id)
        stirLinks(at: currentRun(of: index))
        deliver(.file(.withdraw(file)), to: currentRun(of: index))
    }

    func manifest(of file: FileID, at index: Int) -> Manifest? { nodes[index].disk.holdings[file]?.manifest.value }

    func hasBytes(of file: FileID, at index: Int) -> Bool {
        nodes[index].disk.bytes[file] != nil || nodes[index].disk.holdings[file] != nil
    }

    /// The nodes, running or not, whose disks have a record of the file or any of its bytes.
    func copies(of file: FileID) -> [Int] { nodes.indices.filter { hasBytes(of: file, at: $0) } }

    /// How many whole files are on a node's disk.
    func heldWhole(at index: Int) -> Int {
        nodes[index].disk.holdings.values.count { $0.isComplete }
    }

    /// Whether a posting of the file became durable on its publisher's disk. From then on the file must not be lost.
    func isAccepted(_ file: FileID) -> Bool { nodes.contains { $0.disk.accepted[file] != nil } }

    /// Whether this posting, or a newer one that replaces it, became durable on its publisher's disk.
    func isAccepted(_ posting: Posting) -> Bool {
        let accepted = nodes[index(of: posting.publisher)].disk.accepted[posting.file]
        return accepted.map { $0 >= posting.sequence } ?? false
    }

    /// Running nodes with a whole copy on disk.
    func holders(of file: FileID) -> [Int] {
        nodes.indices.filter { nodes[$0].isUp && nodes[$0].disk.hasWhole(file) }
    }

    /// The nodes with a whole copy, according to the given node. The list can include that node.
    func knownHolders(of file: FileID, at index: Int) -> [Int] {
        guard let route = nodes[index].process?.overlay.catalogue.route(of: file) else { return [] }
        let others = route.holders.filter(\.isComplete).map { self.index(of: $0.id) }
        return (route.own == .complete ? others + [index] : others).sorted()
    }

    /// The file's trackers (the nodes that list its holders), according to the first running node.
    func trackers(of file: FileID) -> [Int] {
        let observer = nodes.first { $0.isUp }
        return observer?.process?.overlay.catalogue.trackers(of: file).map { index(of: $0) } ?? []
    }

    /// Whether every running node sees exactly the other running nodes as present.
    var isAgreed: Bool {
        nodes.allSatisfy { observer in
            guard let membership = observer.process?.overlay.membership else { return true }
            return nodes.allSatisfy { node in
                node.id == observer.id || (membership[node.id]?.isPresent ?? false) == node.isUp
            }
        }
    }

    /// A client requests the file from each running node. Returns the outcomes in the order of the nodes.
    mutating func askEverywhere(for file: FileID, near place: Place? = nil) -> [VirtualClient.Outcome?] {
        let asked = nodes.indices.filter { nodes[$0].isUp }.map { ask(file, at: $0, near: place) }
        run(for: .seconds(20)) { network in asked.allSatisfy { network.clients[$0]?.outcome != nil } }
        return asked.map { clients[$0]?.outcome }
    }
}

extension Optional<VirtualClient.Outcome> {
    var isServed: Bool {
        if case .served? = self { true } else { false }
    }
}
