internal import Primitives

// A packed entry loses nothing, and takes a fifth of the memory. Most of what remains is signatures.
extension FileEntry.Fields {
    /// - Parameter seal: marks the statements as verified, which they were before they were packed.
    mutating func packStatements(with packer: inout some FieldPacking, seal: Verified<Bool>) {
        let (file, nobody) = (file, NodeID(.zero))
        packer.pack(&postings, blank: seal.part { _ in Posting(blankFor: file) }) { packer, verified in
            var posting = verified.value
            posting.pack(with: &packer)
            verified = verified.part { _ in posting }
        }
        let blank = seal.part { _ in HolderAnnouncement(file: file, holder: nobody, version: 0, state: .gone) }
        packer.pack(&heard, blank: FileEntry.ReceivedAnnouncement(announcement: blank, at: .zero)) { packer, heard in
            let known = heard.announcement.value
            var (holder, version, signature) = (known.holder, known.version, known.signature)
            packer.pack(&holder)
            packer.pack(&version)
            packer.pack(&signature)
            let state = HolderAnnouncement.State(rawValue: UInt8(packer.packed(Int64(known.state.rawValue)))) ?? .gone
            let announcement = HolderAnnouncement(
                file: file, holder: holder, version: version, state: state, signature: signature)
            heard = FileEntry.ReceivedAnnouncement(
                announcement: seal.part { _ in announcement }, at: packer.packed(heard.at))
        }
        if packer.packed(holding != nil) { packHolding(with: &packer) }
        packer.pack(&liars, usually: [])
    }

    /// The rest of the fields, which a route does not depend on.
    mutating func packProgress(with packer: inout some FieldPacking) {
        packer.pack(&provenLength, usually: holding?.posting.value.length)
        packer.pack(&withdrawals, usually: [])
        packer.pack(&doubted, usually: nil)
        packer.pack(&trackers, blank: NodeID(.zero)) { $0.pack(&$1) }
        packer.pack(&isUnsaved)
        packer.pack(&ownVersion)
        packer.pack(&repetitionsLeft)
        relaysAt = packer.packed(relaysAt)
        packer.pack(&isRelayDue)
        packer.pack(&goneUntil)
        packer.pack(&freshUntil)
        packer.pack(&awaitsTrackers)
        packer.pack(&awaitsSuccessorUntil)
        packer.pack(&damages)
        packer.pack(&repairs)
        if packer.packed(readership != nil) { packer.keep(&readership) }
        if packer.packed(firstCopy != nil) { packer.keep(&firstCopy) }
        if packer.packed(revalidation != nil) { packer.pack(&revalidation, usually: .notBegun) }
        guard packer.packed(placement != nil) else { return }
        if placement == nil { placement = PlacementState(notBefore: .zero, number: 0, needsOtherTrackers: false) }
        placement?.pack(with: &packer)
    }

    private mutating func packHolding(with packer: inout some FieldPacking) {
        let isUsual = holding.map { $0.pieces.isFull && $0.posting.value == postings.first?.value } ?? false
        guard packer.packed(isUsual) else { return packer.keep(&holding) }
        var sha256 = holding?.sha256
        packer.pack(&sha256, usually: postings[0].value.sha256)
        holding = StoredCopy(
            posting: postings[0],
            pieces: Bitfield(count: postings[0].value.geometry.count, full: true), sha256: sha256,
            isOwn: packer.packed(holding?.isOwn == true))
    }
}

extension PlacementState {
    fileprivate mutating func pack(with packer: inout some FieldPacking) {
        if packer.packed(!offers.isBlank) { packer.keep(&offers) }
        if packer.packed(demand.isEmpty) {
            demand = ReaderDemand(at: packer.packed(demand.copied.at))
        } else {
            packer.keep(&demand)
        }
        packer.pack(&number)
        notBefore = packer.packed(notBefore)
        packer.pack(&needsOtherTrackers)
        packer.pack(&hasSoughtHolders)
        packer.pack(&nextCheckAt)
        packer.pack(&isShort)
        packer.pack(&isQueued)
        packer.pack(&shortSince)
        packer.pack(&nudgeAt)
        packer.pack(&takeoverAt)
        packer.pack(&recallAt)
        proofAt = packer.packed(proofAt == notBefore) ? notBefore : packer.packed(proofAt)
        packer.pack(&proofs)
        packer.pack(&retiresAt)
        guard packer.packed(toldBy != nil) else { return }
        var member = toldBy?.member ?? NodeID(.zero)
        packer.pack(&member)
        toldBy = (member, packer.packed(toldBy?.at ?? .zero))
    }
}

extension Posting {
    fileprivate init(blankFor file: FileID) {
        (self.file, publisher, length, name, mediaType, sha256) = (file, NodeID(.zero), .zero, "", "", .zero)
        (audience, replicas, postedAt, sequence, signature) = (.network, 0, WallTime(milliseconds: 0), 0, .none)
    }

    fileprivate mutating func pack(with packer: inout some FieldPacking) {
        packer.pack(&publisher)
        length = ByteCount(packer.packed(length.bytes))
        packer.pack(name: &name)
        packer.pack(mediaType: &mediaType)
        packer.pack(&sha256)
        packer.pack(&audience, usually: .network)
        packer.pack(&keyHash, usually: nil)
        replicas = UInt8(packer.packed(Int64(replicas)))
        postedAt = packer.packed(postedAt)
        expires = packer.packed(expires != nil) ? packer.packed(expires ?? postedAt) : nil
        packer.pack(&sequence)
        packer.pack(&signature)
    }
}
