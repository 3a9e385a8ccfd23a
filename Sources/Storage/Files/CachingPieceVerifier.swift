import CLinux
public import Catalogue
import Dispatch
import Glibc
public import Overlay
public import Primitives
import Synchronization

/// Verifies pieces before they are sent, and remembers which parts of files were verified. So a piece is hashed once
/// and can then be sent any number of times. Parts are verified again after they have left the page cache, after the
/// file was written to, and when `lifetime` has passed. The first verification of a piece covers all of it. Later ones
/// cover only the requested parts.
///
/// A verification is valid as long as the file is unchanged. The system records the time of every change in `st_ctim`.
/// Programs cannot set that time, unlike the file's other times. Two kinds of changes can leave `st_ctim` as it was,
/// and stay unnoticed. First, a few file systems store only whole seconds, so all changes within one second have the
/// same time. Second, if a program writes to a memory-mapped page twice before the system saves the page, only the
/// first write updates the time.
public final class CachingPieceVerifier: OutgoingPieceVerifier {
    /// Identifies a state of a file. After every change of the file, its stamp is different.
    fileprivate struct Stamp {
        let device: UInt64
        let inode: UInt64
        let length: Int64
        let changed: Int64
        let changedNanoseconds: Int64
        /// Whether pieces of the file are still being written.
        let isFilling: Bool

        /// Returns nil if the system does not give the information.
        init?(_ descriptor: Int32, isFilling: Bool) {
            var facts = stat()
            guard fstat(descriptor, &facts) == 0 else { return nil }
            self.isFilling = isFilling
            device = UInt64(facts.st_dev)
            inode = UInt64(facts.st_ino)
            length = Int64(facts.st_size)
            changed = Int64(facts.st_ctim.tv_sec)
            changedNanoseconds = Int64(facts.st_ctim.tv_nsec)
        }

        /// Returns a stamp that is certain to differ after the next change. The clock for file times advances in steps
        /// of at most 10 ms, and two changes within one step get the same time. So if the file has only just changed,
        /// this method waits until the step is over.
        static func settled(_ descriptor: Int32, isFilling: Bool) -> Stamp? {
            let stamp = Stamp(descriptor, isFilling: isFilling)
            guard let stamp, !isFilling else { return stamp }
            var now = timespec()
            clock_gettime(CLOCK_REALTIME, &now)
            let seconds = Int64(now.tv_sec) - stamp.changed
            let age = seconds * 1_000_000_000 + Int64(now.tv_nsec) - stamp.changedNanoseconds
            guard (0..<clockStep).contains(age) else { return stamp }
            usleep(UInt32((clockStep - age) / 1000) + 1)
            return Stamp(descriptor, isFilling: isFilling)
        }

        /// `settled` waits until the file's last change is this old, in nanoseconds. This is twice the clock's longest
        /// step.
        private static let clockStep: Int64 = 20_000_000

        /// Whether the file is unchanged since this stamp was taken. While pieces are being fetched, changes do not
        /// matter: the node writes to the file all the time, and verifies each piece before it writes it.
        func holds(_ now: Stamp) -> Bool {
            guard (device, inode, length) == (now.device, now.inode, now.length) else { return false }
            return now.isFilling || (changed, changedNanoseconds) == (now.changed, now.changedNanoseconds)
        }
    }

    fileprivate struct Record {
        /// Lets the last readers of a file that is removed finish their downloads.
        let manifest: Manifest
        let parts: PieceSubdivision
        var stamp: Stamp
        let began: ContinuousClock.Instant
        /// The verified parts of each piece.
        var verified: [PieceSubdivision.Set]
        /// The pieces whose parts were all verified.
        var whole: Bitfield
    }

    private final class Hold: Sendable {
        let release: @Sendable () -> Void

        init(release: @escaping @Sendable () -> Void) { self.release = release }
        deinit { release() }
    }

    /// How long a verification is valid. Bytes can leave the page cache, and another process can reload them from the
    /// disk without this node noticing. They would still count as verified, even if the disk has damaged them. This
    /// limit ensures that they are verified again. The value is a guess: hashing popular files once an hour takes a
    /// thousandth of a core per gigabyte.
    static let lifetime = Duration.seconds(3600)
    /// The most files and pieces to remember; the pieces take 4 MiB. When a limit is reached, all files that are not
    /// being sent are forgotten and verified again.
    static let (recordLimit, pieceLimit) = (4096, 2 * PieceGeometry.pieceLimit)
    /// How many bytes to verify ahead of the requested ones, so that reading and hashing overlap with sending. A hard
    /// disk reads this many bytes in 40 ms.
    private static let ahead: Int64 = 4 << 20
    /// The maximum number of pending `verifyAhead` jobs. Each job takes a file descriptor. Above the limit, bytes are
    /// verified only when a reader requests them, and the reader has to wait.
    private static let aheadLimit = 8
    /// How many times to try to verify bytes before they are sent. A try fails if memory is so short that some bytes
    /// leave the page cache before the try ends. After this many tries, the bytes are sent nevertheless.
    private static let tries = 2

    private let manifest: @Sendable (FileID) throws -> Manifest?
    private let records = Mutex<[FileID: Record]>([:])
    /// The number of results of `hold` that exist for each file.
    private let holds = Mutex<[FileID: Int]>([:])
    /// The files and pieces that were added to `records` since it was last cleared.
    private let added = Mutex((files: 0, pieces: 0))
    /// The pieces that threads are hashing now. Another thread that needs the same piece waits.
    private let underWay = Mutex<[PieceKey: DispatchGroup]>([:])
    private let hashes = PartHashes()
    let aheadQueue = DispatchQueue(label: "potluck.verifying")
    private let aheadCount = Atomic<Int>(0)

    private typealias PieceKey = PartHashes.PieceKey

    /// - Parameter manifest: returns the manifest of a file that is here.
    public init(manifest: @escaping @Sendable (FileID) throws -> Manifest?) {
        self.manifest = manifest
    }

    public func hold(_ file: FileID) -> (any Sendable)? {
        holds.withLock { $0[file, default: 0] += 1 }
        return Hold { self.holds.withLock { $0[file] = $0[file].flatMap { $0 > 1 ? $0 - 1 : nil } } }
    }

    public func isVerified(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) -> Bool {
        guard let stamp = Stamp(descriptor, isFilling: isFilling) else { return false }
        let isKnown = records.withLock { records in
            guard let index = records.index(forKey: file) else { return false }
            return records.values[index].covers(bytes, stamp)
        }
        return isKnown && clinux_is_all_cached(descriptor, bytes.lowerBound, Int64(bytes.count)) != 0
    }

    public func verify(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) throws {
        guard let manifest = try manifest(file) ?? records.withLock({ $0[file]?.manifest }) else {
            throw StorageError.noSuchFile(file)
        }
        let reader = PieceChecker(manifest, on: descriptor, path: "\(file)")
        for _ in 0..<Self.tries {
            try verify(bytes, isFilling: isFilling, reader)
            if isVerified(bytes, of: file, isFilling: isFilling, on: descriptor) { break }
        }
        if !isFilling { verifyAhead(after: bytes.upperBound - 1, of: manifest, descriptor) }
    }

    private func verify(_ bytes: Range<Int64>, isFilling: Bool, _ reader: borrowing PieceChecker) throws(DamagedPiece) {
        let (manifest, descriptor) = (reader.manifest, reader.descriptor)
        guard let stamp = Stamp.settled(descriptor, isFilling: isFilling) else { return }
        let whole = begin(manifest, stamp)
        let parts = PieceSubdivision(manifest.geometry)
        for piece in manifest.geometry.pieces(covering: bytes) {
            let asked = manifest.geometry.bytes(of: piece).clamped(to: bytes)
            if whole[piece], clinux_is_all_cached(descriptor, asked.lowerBound, Int64(asked.count)) != 0 { continue }
            let place = PieceKey(file: manifest.file, piece: piece)
            func missing() -> [Int] {
                let known = self.known(place, stamp)
                return parts.covering(bytes, in: piece).filter { part in
                    let asked = parts.bytes(of: part, in: piece).clamped(to: bytes)
                    return known & PieceSubdivision.set([part]) == 0
                        || clinux_is_all_cached(descriptor, asked.lowerBound, Int64(asked.count)) == 0
                }
            }
            var unknown = missing()
            if !unknown.isEmpty, joins(place) { unknown = missing() }
            guard !unknown.isEmpty else { continue }
            let group = begin(place)
            defer { end(place, group) }
            set(PieceSubdivision.set(unknown), of: place, false, stamp)
            set(try hash(unknown, of: place, reader), of: place, true, stamp)
        }
    }

    /// Verifies these parts of a piece, or the whole piece if it was not verified before. Returns the verified parts.
    private func hash(
        _ wanted: [Int], of place: PieceKey, _ reader: borrowing PieceChecker
    ) throws(DamagedPiece) -> PieceSubdivision.Set {
        let sound: PieceSubdivision.Set?
        do throws(StorageError) {
            if let known = hashes[place] {
                sound = try compare(wanted, of: place, with: known, reader)
            } else {
                sound = try hashWhole(place, reader)
            }
        } catch {
            throw DamagedPiece(place.piece, cause: error)
        }
        guard let sound else { throw DamagedPiece(place.piece) }
        return sound
    }

    private func hashWhole(
        _ place: PieceKey, _ reader: borrowing PieceChecker
    ) throws(StorageError) -> PieceSubdivision.Set? {
        let geometry = reader.manifest.geometry
        let bytes = geometry.bytes(of: place.piece)
        clinux_read_ahead(reader.descriptor, bytes.lowerBound, Int64(bytes.count))
        guard !PieceSubdivision(geometry).areWhole else {
            return try reader.isSound(place.piece) ? PieceSubdivision.set([0]) : nil
        }
        guard let found = try reader.hashes(ofPartsOf: place.piece) else { return nil }
        hashes.remember(found, of: place)
        return PieceSubdivision.set(found.indices)
    }

    private func compare(
        _ wanted: [Int], of place: PieceKey, with known: [Bytes32], _ reader: borrowing PieceChecker
    ) throws(StorageError) -> PieceSubdivision.Set? {
        let parts = PieceSubdivision(reader.manifest.geometry)
        let places = wanted.map { parts.bytes(of: $0, in: place.piece) }
        // Requests all parts at once, so that the disk works while the first one is hashed.
        for bytes in places { clinux_read_ahead(reader.descriptor, bytes.lowerBound, Int64(bytes.count)) }
        for (part, bytes) in zip(wanted, places) {
            guard try reader.hash(bytes) == known[part] else { return nil }
        }
        return PieceSubdivision.set(wanted)
    }

    /// Waits for a thread that is hashing the same piece. Returns whether there was one.
    private func joins(_ place: PieceKey) -> Bool {
        guard let group = underWay.withLock({ $0[place] }) else { return false }
        group.wait()
        return true
    }

    private func begin(_ place: PieceKey) -> DispatchGroup {
        let group = DispatchGroup()
        group.enter()
        underWay.withLock { $0[place] = group }
        return group
    }

    private func end(_ place: PieceKey, _ group: DispatchGroup) {
        underWay.withLock { if $0[place] === group { $0[place] = nil } }
        group.leave()
    }

    /// Returns the pieces that are still known to be correct. If the file has changed, forgets everything about it
    /// first.
    private func begin(_ manifest: Manifest, _ stamp: Stamp) -> Bitfield {
        records.withLock { records in
            if let record = records[manifest.file], record.isValid(stamp) { return record.whole }
            if records[manifest.file] == nil { makeRoom(for: manifest, in: &records) }
            let none = Bitfield(count: manifest.geometry.count)
            records[manifest.file] = Record(
                manifest: manifest, parts: PieceSubdivision(manifest.geometry), stamp: stamp, began: .now,
                verified: Array(repeating: 0, count: none.count), whole: none)
            return none
        }
    }

    private func makeRoom(for manifest: Manifest, in records: inout [FileID: Record]) {
        added.withLock { added in
            if added.files >= Self.recordLimit || added.pieces + manifest.pieces.count > Self.pieceLimit {
                records = holds.withLock { holds in records.filter { holds[$0.key] != nil } }
                added = (0, 0)
            }
            added = (added.files + 1, added.pieces + manifest.pieces.count)
        }
    }

    /// The parts of the piece that were verified in the file's current state.
    private func known(_ place: PieceKey, _ stamp: Stamp) -> PieceSubdivision.Set {
        records.withLock { records in
            guard let record = records[place.file], record.isValid(stamp) else { return 0 }
            return record.verified[place.piece]
        }
    }

    private func set(_ parts: PieceSubdivision.Set, of place: PieceKey, _ isVerified: Bool, _ stamp: Stamp) {
        records.withLock { records in
            // If the file was changed or forgotten during the verification, the result is not recorded.
            guard records[place.file]?.stamp.holds(stamp) == true else { return }
            records[place.file]?.set(parts, of: place.piece, isVerified)
        }
    }

    /// On another thread, verifies the bytes that will probably be requested next. These bytes begin after the part
    /// that contains the offset `last`. Damage is reported only when a reader requests the damaged bytes.
    private func verifyAhead(after last: Int64, of manifest: Manifest, _ descriptor: Int32) {
        let geometry = manifest.geometry
        let parts = PieceSubdivision(geometry)
        guard let piece = geometry.pieces(covering: last..<last + 1).first,
            let part = parts.covering(last..<last + 1, in: piece).first
        else { return }
        let start = parts.bytes(of: part, in: piece).upperBound
        let next = (start..<start + Self.ahead).clamped(to: 0..<geometry.length.bytes)
        guard !next.isEmpty, aheadCount.load(ordering: .relaxed) < Self.aheadLimit else { return }
        let copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
        guard copy >= 0 else { return }
        aheadCount.wrappingAdd(1, ordering: .relaxed)
        aheadQueue.async {
            let reader = PieceChecker(manifest, on: copy, path: "\(manifest.file)")
            try? self.verify(next, isFilling: false, reader)
            close(copy)
            self.aheadCount.wrappingSubtract(1, ordering: .relaxed)
        }
    }
}

extension CachingPieceVerifier.Record {
    fileprivate mutating func set(_ parts: PieceSubdivision.Set, of piece: Int, _ isVerified: Bool) {
        if isVerified { verified[piece] |= parts } else { verified[piece] &= ~parts }
        whole[piece] = verified[piece] == PieceSubdivision.set(0..<self.parts.count(of: piece))
    }

    fileprivate func isValid(_ now: CachingPieceVerifier.Stamp) -> Bool {
        stamp.holds(now) && began.duration(to: .now) < CachingPieceVerifier.lifetime
    }

    fileprivate func covers(_ bytes: Range<Int64>, _ now: CachingPieceVerifier.Stamp) -> Bool {
        guard isValid(now) else { return false }
        let pieces = parts.geometry.pieces(covering: bytes)
        return whole.contains(pieces)
            || pieces.allSatisfy { piece in
                let asked = PieceSubdivision.set(parts.covering(bytes, in: piece))
                return verified[piece] & asked == asked
            }
    }
}
