import CZlib
import Catalogue
import Dispatch
public import Edge
import Operations
import Primitives
public import Routing
import Storage

/// The text files of sources that readers have lately wanted with gzip, in temporary files.
actor CompressedTexts {
    private struct Entry {
        /// Its result is nil if the file cannot be read, or does not shrink.
        let making: Task<CompressedFile?, Never>
        let length: ByteCount
        var usedAt: Instant
    }

    /// Beyond these, those that were used longest ago are removed. The length is that of the texts.
    private static let limits = (files: 200, length: ByteCount.megabytes(500), idleTime: Duration.seconds(600))
    private static let blockSize = 1 << 18

    private var entries: [FileID: Entry] = [:]
    private var waiting = 0
    /// For short and for long files, so that a long one does not hold up all others.
    private let queues = ["short", "long"].map { DispatchQueue(label: "potluck.compressing.\($0)") }

    func file(
        _ id: FileID, of length: ByteCount, in folder: PieceFolder, at now: Instant,
        open: @escaping @Sendable () async throws -> BlockingReader
    )
        async -> CompressedFile?
    {
        if entries[id] == nil, waiting < Self.limits.files / 4 {
            waiting += 1
            let isLong = length > .megabytes(4)
            let making = Task { () -> CompressedFile? in
                defer { waiting -= 1 }
                do {
                    let read = try await open()
                    return try await queues[isLong ? 1 : 0].perform {
                        try Self.compress(id, of: length, level: isLong ? 6 : 9, in: folder, read)
                    }
                } catch {
                    entries[id] = nil
                    return nil
                }
            }
            entries[id] = Entry(making: making, length: length, usedAt: now)
            trim(at: now)
        }
        entries[id]?.usedAt = now
        return await entries[id]?.making.value
    }

    func trim(at now: Instant) {
        var length = ByteCount.zero
        for (count, (id, entry)) in entries.sorted(by: { $0.value.usedAt > $1.value.usedAt }).enumerated() {
            length += entry.length
            if count >= Self.limits.files || length > Self.limits.length || now - entry.usedAt > Self.limits.idleTime {
                entries[id] = nil
            }
        }
    }

    /// Verifies the text, since nothing can verify the result.
    private static func compress(
        _ id: FileID, of length: ByteCount, level: Int, in folder: PieceFolder, _ read: BlockingReader
    ) throws -> CompressedFile? {
        let file = try ArrivingFile(in: folder, length: nil)
        guard let stream = gzdopen(try file.open(), "w\(level)") else { return nil }
        var (hasher, isWritten) = (FileHasher(), true)
        do {
            defer { isWritten = gzclose(stream) == Z_OK && isWritten }
            for offset in stride(from: 0, to: length.bytes, by: blockSize) where isWritten {
                try read(offset, min(blockSize, Int(length.bytes - offset))).withUnsafeBytes {
                    hasher.update($0)
                    isWritten = gzwrite(stream, $0.baseAddress, UInt32($0.count)) == $0.count
                }
            }
        }
        guard isWritten, hasher.finish().fileID == id else { throw OriginFailure.changed }
        let size = try file.length()
        return size < length.percent(90) ? CompressedFile(length: size) { try file.open() } : nil
    }
}

extension Library {
    /// After this time, the reader gets the text as it is, and later readers get it compressed.
    private static let compressionPatience = Duration.seconds(2)

    public func compressed(_ file: RoutingFile, at path: PathFile?) async -> CompressedFile? {
        let (results, waiting) = AsyncStream.makeStream(of: CompressedFile?.self)
        let timer = Task {
            try await sources.clock.sleep(for: Self.compressionPatience)
            waiting.finish()
        }
        defer { timer.cancel() }
        Task { waiting.yield(try? await compress(file, path?.body as? SourceVersion)) }
        for await result in results { return result }
        return nil
    }

    private func compress(_ file: RoutingFile, _ version: SourceVersion?) async throws -> CompressedFile? {
        guard let folder = sources.folder else { return nil }
        let id = try await version?.content().digests.fileID ?? file.id
        return await sources.texts.file(id, of: file.length, in: folder, at: sources.clock.now()) { [self] in
            if let version { version.readArrived } else { try await node.host.open(id) }
        }
    }
}
