internal import Catalogue
internal import Overlay
internal import Primitives

/// The nodes' disk writes, and the events that follow when a write has ended.
extension VirtualNetwork {
    /// How long a node waits before it retries a transaction that the disk refused, as in `DurableWriteQueue`.
    private static let retryDelay = Duration.seconds(1)

    private mutating func writingTime(at index: Int) -> Duration {
        VirtualNetworkSettings.draw(conditions.writing, using: &nodes[index].chance) * nodes[index].troubles.slowness
    }

    mutating func write(_ run: Run) {
        schedule(.written(run), after: writingTime(at: run.node))
    }

    mutating func written(_ run: Run) {
        guard isRunning(run) else { return }
        let isFull = nodes[run.node].troubles.isDiskFull
        let records = isFull ? [] : nodes[run.node].disk.writing.flatMap(\.records)
        let then = nodes[run.node].disk.finish(isRefused: isFull)
        observe(records, writtenBy: run.node)
        accept(records.compactMap { if case .holding(.holding(let holding)) = $0 { holding } else { nil } })
        for case .holding(.posting(let posting, isOwn: true)) in records {
            checkers.audiences.accepted(posting.value, at: now)
        }
        checkGivenUp(at: run.node)
        if isFull {
            schedule(.writeAgain(run), after: Self.retryDelay)
        } else if nodes[run.node].disk.beginNext() {
            write(run)
        } else {
            checkers.tombstones.settled(run.node)
        }
        perform(then, of: run)
    }

    mutating func writeAgain(_ run: Run) {
        guard isRunning(run), nodes[run.node].disk.beginNext() else { return }
        write(run)
    }

    // MARK: Files

    /// Reserves disk space for a file. The node accepts only files for which it has room, so this fails only if other
    /// programs have filled the disk.
    mutating func prepare(_ manifest: Manifest, at run: Run) {
        guard !nodes[run.node].troubles.isDiskFull || nodes[run.node].disk.isPrepared(manifest.file) else {
            return schedule(.event(.file(.noRoom(manifest.file)), run), after: .milliseconds(1))
        }
        nodes[run.node].disk.prepare(manifest)
        schedule(
            .event(.file(.prepared(manifest.file)), run), after: .milliseconds(1) * nodes[run.node].troubles.slowness)
    }

    /// Writes pieces into reserved space. Returns the moment at which they will be durable. Writes become durable one
    /// after the other.
    mutating func write(_ pieces: Range<Int>, of file: FileID, at index: Int) -> Instant {
        nodes[index].disk.write(pieces, of: file)
        let time = VirtualNetworkSettings.draw(.microseconds(500) ... .milliseconds(2), using: &nodes[index].chance)
        let durable = max(nodes[index].disk.synchronisedAt, now + time * nodes[index].troubles.slowness)
        nodes[index].disk.synchronisedAt = durable
        return durable
    }

    mutating func synchronised(_ fetch: PieceFetchID, _ file: FileID, _ pieces: Range<Int>, at run: Run) {
        guard isRunning(run) else { return }
        nodes[run.node].disk.synchronise(pieces, of: file)
        deliver(.file(.stored(fetch, pieces)), to: run)
    }

    mutating func complete(_ file: FileID, at run: Run) {
        let pause = Duration.milliseconds(5) * nodes[run.node].troubles.slowness
        guard let bytes = nodes[run.node].disk.bytes[file], bytes.isFull,
            let posting = nodes[run.node].disk.holdings[file]?.manifest.value.posting
        else {
            judge(.recordsMatchDisk, at: run.node, "reports an incomplete file as complete")
            return schedule(.event(.file(.damaged(file)), run), after: pause)
        }
        schedule(.event(.file(.completed(file, sha256: posting.sha256)), run), after: pause)
    }
}
