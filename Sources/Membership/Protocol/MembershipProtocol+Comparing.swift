internal import Primitives

/// Finds news that one of two nodes missed. The nodes first compare one hash over all quiet news, which is old enough
/// to have reached all members. Then they compare one hash for each bucket of members. Finally, they compare a digest
/// of a few bytes for each member in the buckets that differ.
extension MembershipProtocol {
    mutating func compareQuiet(
        _ pulse: Pulse, on index: Int, isSettled: Bool, at now: Instant, _ effects: inout Effects
    ) {
        guard isSettled else { return }
        guard table.quietHash(at: pulse.minute, age: settings.quietAge) != pulse.quietHash else {
            table[link: index].mismatches = 0
            table[link: index].needsComparison = false
            return
        }
        table[link: index].mismatches += 1
        let needsComparison = table[link: index].needsComparison
        let isRested = table[link: index].compared.map { now - $0 >= interval(of: index) * settings.bucketSpacing }
        guard needsComparison || table[link: index].mismatches >= settings.mismatches && isRested ?? true else {
            return
        }
        table[link: index].mismatches = 0
        table[link: index].needsComparison = false
        table[link: index].compared = now
        let hashes = table.bucketHashes(at: pulse.minute, age: settings.quietAge)
        effects.append(.send(Envelope(.buckets(minute: pulse.minute, hashes: hashes)), to: table.members.id(index)))
    }

    mutating func received(
        minute: UInt32, hashes: [UInt32], from index: Int, at now: Instant, _ effects: inout Effects
    ) {
        let own = table.bucketHashes(at: minute, age: settings.quietAge)
        var differing = BucketSet()
        for bucket in 0..<BucketSet.count where own[bucket] != hashes[bucket] { differing.insert(UInt8(bucket)) }
        table[link: index].questioned = now
        sendRows(of: differing, at: minute, isQuestion: true, to: index, &effects)
    }

    /// Processes a neighbour's digests of the members in some buckets.
    mutating func received(_ rows: MemberDigests, from index: Int, at now: Instant, _ effects: inout Effects) {
        // These digests can make this node send a lot of news. They are therefore accepted only as a prompt reply to
        // hashes or digests that this node has sent.
        let asked = rows.isQuestion ? table[link: index].compared : table[link: index].questioned
        guard let asked, now - asked < interval(of: index) else { return }
        let own = table.rows(in: rows.buckets, at: rows.minute, age: settings.quietAge)
        var theirs: [UInt32: UInt32] = [:]
        for row in rows.rows { theirs[row.id] = row.hash }
        let member = table.members.ids[index]
        for (id, row) in own where id != member {
            let hash = theirs[row.id] ?? 0
            guard hash != row.hash else { continue }
            enqueue(id, hasCard: hash >> 16 == row.hash >> 16, on: index)
        }
        if rows.isQuestion { sendRows(of: rows.buckets, at: rows.minute, isQuestion: false, to: index, &effects) }
        if !table[link: index].catchUp.isEmpty { hasten(index, at: now) }
    }

    /// Sends the digests for as many buckets as fit into a few datagrams. The next comparison finds the rest.
    private mutating func sendRows(
        of buckets: BucketSet, at minute: UInt32, isQuestion: Bool, to index: Int, _ effects: inout Effects
    ) {
        var digests = MemberDigests(minute: minute, buckets: BucketSet(), rows: [], isQuestion: isQuestion)
        var sent = 0
        let id = table.members.id(index)
        // Starts with a random bucket, so that the same buckets are not left out each time the datagrams are full.
        let first = Int.random(in: 0..<BucketSet.count, using: &generator)
        for offset in 0..<BucketSet.count {
            let bucket = UInt8((first + offset) % BucketSet.count)
            guard buckets.contains(bucket) else { continue }
            var one = BucketSet()
            one.insert(bucket)
            let rows = table.rows(in: one, at: minute, age: settings.quietAge).prefix(MemberDigests.limit).map(\.row)
            if digests.rows.count + rows.count > MemberDigests.limit {
                effects.append(.send(Envelope(.rows(digests)), to: id))
                digests = MemberDigests(minute: minute, buckets: BucketSet(), rows: [], isQuestion: isQuestion)
                sent += 1
                guard sent < settings.rowDatagramLimit else {
                    table[link: index].needsComparison = true
                    return
                }
            }
            digests.buckets.insert(bucket)
            digests.rows += rows
        }
        if !digests.buckets.isEmpty { effects.append(.send(Envelope(.rows(digests)), to: id)) }
    }
}
