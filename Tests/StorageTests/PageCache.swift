import CLinux
import Glibc
import Testing

@testable import Storage

/// Makes the system forget what it has read of a file.
enum PageCache {
    static let canDrop = ConditionTrait.enabled("temporary files are in memory on this machine") {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        try OpenFile(scratch.path + "/probe", O_RDWR | O_CREAT).write(bytes(65_536), at: 0)
        return try drop(scratch.path + "/probe", length: 65_536)
    }

    /// Returns whether no page of the first bytes is left. The system keeps pages that are busy, so this tries again.
    static func drop(_ path: String, length: Int64) throws -> Bool {
        let file = try OpenFile(path, O_RDWR)
        try file.synchronize()
        let descriptor = file.descriptor
        for _ in 0..<200 {
            posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
            if stride(from: 0, to: length, by: 4096).allSatisfy({ clinux_is_all_cached(descriptor, $0, 1) == 0 }) {
                return true
            }
            usleep(10_000)
        }
        return false
    }
}
