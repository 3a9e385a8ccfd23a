import Synchronization

/// Consecutive bytes of a file in memory, filled once and then read by several workers at the same time.
///
/// `@unchecked Sendable`: until `share` is called, the buffer has one owner, which alone writes to it. From then until
/// the last `release`, it is only read. After that it has one owner again. Dispatch queues pass the buffer to its
/// readers, and an atomic counter makes the last reader the new owner. The queues and the counter guarantee that
/// earlier reads and writes are complete before the next thread begins.
final class SharedBuffer: @unchecked Sendable {
    private let memory: UnsafeMutableRawBufferPointer
    private(set) var count = 0
    private let readers = Atomic<Int>(0)

    init(byteCount: Int) {
        memory = .allocate(byteCount: byteCount, alignment: 4096)
    }

    deinit {
        memory.deallocate()
    }

    var isFull: Bool { count == memory.count }
    var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: memory[..<count]) }

    /// Copies as many of the bytes as fit. Returns how many.
    func fill(from bytes: UnsafeRawBufferPointer) -> Int {
        let taken = min(bytes.count, memory.count - count)
        UnsafeMutableRawBufferPointer(rebasing: memory[count..<count + taken])
            .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[..<taken]))
        count += taken
        return taken
    }

    /// Call this before the workers begin to read the buffer. Its content must not change until the last of them has
    /// called `release`.
    func share(among count: Int) {
        readers.store(count, ordering: .releasing)
    }

    /// Each reader calls this when it is done. Returns true for the last reader. The buffer is then empty and belongs
    /// to this reader.
    func release() -> Bool {
        guard readers.wrappingSubtract(1, ordering: .acquiringAndReleasing).newValue == 0 else { return false }
        count = 0
        return true
    }
}
