import Operations
import Primitives
import Synchronization

/// Hands files to the running node in order: small ones together, others one at a time.
struct FileSender {
    let postingOptions: [String: String]
    let isPrivate: Bool
    let daemon: DaemonClient
    let interrupt: InterruptHandler
    /// Set once the node has refused a batch. Alone, each file gets its own answer.
    private(set) var sendsAlone = false

    /// Posts at least the first of these files.
    mutating func postNext(of sources: ArraySlice<PostSource>) async throws -> [PostedView] {
        let batch = isPrivate || sendsAlone || sources.count == 1 ? [] : await Self.read(batchFrom: sources)
        if batch.count > 1 {
            interrupt.now { [daemon, name = batch[0].source.name] in
                "“\(name)” and the files after it may not be posted; `\(program) list\(daemon.option)` shows which are."
            }
            if let views = try await daemon.post(batch, postingOptions) { return views }
            sendsAlone = true
        }
        return [try await post(sources[sources.startIndex])]
    }

    static func body(of batch: [(source: PostSource, content: [UInt8])]) throws -> [UInt8] {
        try PostBatch.body(of: batch.map { (PostBatch.Item(name: $0.name, type: $0.mediaType, length: $1.count), $1) })
    }

    /// Ends before the first file that is too large, changes or cannot be read.
    static func read(batchFrom sources: ArraySlice<PostSource>) async -> [(source: PostSource, content: [UInt8])] {
        var (batch, room) = ([(source: PostSource, content: [UInt8])](), PostBatch.contentLimit)
        for source in sources.prefix(PostBatch.fileLimit) {
            guard source.length <= min(room, PostBatch.contentLimit / 4),
                let file = try? await StableFile.open(source, patience: .milliseconds(100)),
                file.length <= room, let content = file.content()
            else { break }
            batch.append((source, content))
            room -= file.length
        }
        return batch
    }

    private func post(
        _ source: PostSource
    ) async throws -> PostedView {
        var before: StableFile?
        for _ in 0..<StableFile.attempts {
            let file = try await StableFile.open(source, after: before) {
                Terminal.remark("“\(source.name)” is being written to; waiting until it stops changing for a second.")
            }
            do {
                return try await post(file, as: source)
            } catch is SourceChanged {
                Terminal.remark("“\(source.name)” changed while it was read; it is read again when it stops changing.")
                before = file
            }
        }
        throw CommandError(StableFile.sentence(about: source, before?.version, FileVersion(path: source.path)))
    }

    /// Tries once to post the file. Throws `SourceChanged` if the file changes in the meantime.
    private func post(
        _ file: StableFile, as source: PostSource
    ) async throws -> PostedView {
        let display = ProgressDisplay(source.name, total: file.length)
        defer { display.end() }
        let isHandedOver = Atomic(false)
        interrupt.now {
            display.end()
            return isHandedOver.load(ordering: .relaxed)
                ? "The node has received all of “\(source.name)” and may post it; `\(program) list\(daemon.option)` shows whether it did."
                : "“\(source.name)” was not posted; run the command again to share it."
        }
        return try await daemon.post(file, as: source, postingOptions, isPrivate: isPrivate) { done in
            display.update(done)
            if done >= file.length { isHandedOver.store(true, ordering: .relaxed) }
        }
    }
}
