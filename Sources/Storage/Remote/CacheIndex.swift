import Primitives

/// Consecutive pieces of a file, in a file of their own. They are never overwritten, so that evicting them cannot change
/// what the kernel is still sending.
struct Extent: Sendable {
    let file: FileID
    var bytes: Range<Int64>
    var number = UInt64.random(in: 0 ... .max)
    /// The end of the pieces that have arrived.
    var end: Int64
    var isFilling = false
    /// Whether this process has fetched it. Others may have suffered a power cut, and are of no use without hashes.
    var isFresh = false
    var unreadSince: ContinuousClock.Instant?
    var lastUse = 0
    var verification = Verification()

    /// Like those of `CachingPieceVerifier`, it ends with a change of the file, or after a while.
    struct Verification: Sendable {
        var pieces: Set<Int> = []
        var changed = Duration.zero
        let began = ContinuousClock.now

        func holds(ifChanged time: Duration) -> Bool { time == changed && .now - began < CachingPieceVerifier.lifetime }
    }

    var name: String { "\(file)-\(bytes.lowerBound)-\(number)" }
    /// In whole blocks of the disk.
    var size: Int64 { (Int64(bytes.count) + 4095) / 4096 * 4096 }
}

/// Which extents a cache has, and which go first.
struct CacheIndex: Sendable {
    /// Beyond this, extents are evicted whatever their size. Each takes about 400 bytes of memory.
    static let extentLimit = 100_000

    private var files: [FileID: [Extent]] = [:]
    private var (count, clock) = (0, 0)
    private(set) var size: Int64 = 0

    var names: Set<String> { Set(files.values.joined().map(\.name)) }

    /// The extent that contains this byte, or else the next one.
    func extent(of file: FileID, from offset: Int64) -> Extent? {
        files[file]?.dropFirst(position(of: offset, in: file)).first
    }

    /// The first of these bytes that is in no extent, or with `hasArrived` has not arrived.
    func firstMissing(_ bytes: Range<Int64>, of file: FileID, hasArrived: Bool = false) -> Int64? {
        var offset = bytes.lowerBound
        while offset < bytes.upperBound, let next = extent(of: file, from: offset), next.bytes.contains(offset),
            !hasArrived || next.end > offset
        {
            offset = hasArrived ? next.end : next.bytes.upperBound
        }
        return offset < bytes.upperBound ? offset : nil
    }

    /// Returns false if it overlaps another one.
    @discardableResult
    mutating func insert(_ new: Extent) -> Bool {
        guard !new.bytes.isEmpty, extent(of: new.file, from: new.bytes.lowerBound)?.bytes.overlaps(new.bytes) != true
        else { return false }
        let position = position(of: new.bytes.lowerBound, in: new.file)
        files[new.file, default: []].insert(new, at: position)
        (count, size) = (count + 1, size + new.size)
        use(new)
        return true
    }

    /// Makes it the last to be evicted. `change` must keep its bytes.
    mutating func use(_ known: Extent, change: (inout Extent) -> Void = { _ in }) {
        guard let position = position(of: known) else { return }
        clock += 1
        files[known.file]?[position].lastUse = clock
        change(&files[known.file, default: []][position])
    }

    @discardableResult
    mutating func remove(_ known: Extent) -> Extent? {
        guard let position = position(of: known), let removed = files[known.file]?.remove(at: position) else {
            return nil
        }
        if files[known.file]?.isEmpty == true { files[known.file] = nil }
        (count, size) = (count - 1, size - removed.size)
        return removed
    }

    mutating func removeAll(of file: FileID) -> [Extent] { (files[file] ?? []).reversed().compactMap { remove($0) } }

    /// Removes those that were used longest ago. A twentieth more goes, so that this seldom has to sort.
    mutating func evict(toFit limit: Int64) -> [Extent] {
        guard size > limit || count > Self.extentLimit else { return [] }
        return files.values.joined().filter { !$0.isFilling }.sorted { $0.lastUse < $1.lastUse }.compactMap {
            size > limit - limit / 20 || count > Self.extentLimit / 20 * 19 ? remove($0) : nil
        }
    }

    private func position(of known: Extent) -> Int? {
        let position = position(of: known.bytes.lowerBound, in: known.file)
        return files[known.file]?.dropFirst(position).first?.number == known.number ? position : nil
    }

    private func position(of offset: Int64, in file: FileID) -> Int {
        let all = files[file] ?? []
        var (low, high) = (0, all.count)
        while low < high {
            let middle = (low + high) / 2
            if all[middle].bytes.upperBound <= offset { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
