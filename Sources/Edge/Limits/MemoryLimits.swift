import Primitives

/// How many clients fit into the memory that the process may use. The sizes include the kernel's socket buffers, which a
/// control group counts too. They are for `https`, and `Tests/EndToEnd/run resources --long` checks their sum.
struct MemoryLimits: Equatable {
    /// The program and its tables take 56 MiB, and hashing a password 32 MiB.
    private static let base: Int64 = 88 << 20
    private static let connection: Int64 = 80 << 10
    /// What a download adds to its connection with small `SendBuffers`, and what large ones add to that.
    private static let download: Int64 = 112 << 10
    private static let large: Int64 = 320 << 10

    let downloads: Int

    init(_ memory: ByteCount) {
        // An eighth stays for the page cache, for bytes in flight, and for the records of many files.
        let spare = max(0, memory.bytes - Self.base) / 8 * 7
        let forEightDownloads = 8 * Self.download + (8 + 4 + 1) * Self.connection + Self.large
        downloads = max(32, Int(spare / forEightDownloads) * 8)
    }

    /// Those beyond the downloads are for redirects, refusals and pages.
    var connections: Int { downloads + max(32, downloads / 2) + memberReserve }
    var memberReserve: Int { max(16, downloads / 8) }
    var largeBuffers: Int { downloads / 8 }
}
