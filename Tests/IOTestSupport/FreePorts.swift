import Glibc
import Synchronization

/// Finds ports of the loopback address that are free for both TCP and UDP.
///
/// They come from the range in `POTLUCK_PORTS`, such as `20000-20249`, which `deploy/test` gives to one process at a
/// time. The system does not hand out ports as low as these, so they stay free while a node restarts.
public enum FreePorts {
    struct Exhausted: Error {}

    private static let range: ClosedRange<Int> = {
        let text = getenv("POTLUCK_PORTS").map { String(cString: $0) } ?? ""
        let bounds = text.split(separator: "-").compactMap { Int($0) }
        return bounds.count == 2 ? bounds[0]...bounds[1] : 11_000...19_999
    }()
    /// Processes that share a range begin at different ports.
    private static let cursor = Atomic(Int(getpid()) * 101)

    /// Returns ports that this process has not taken before, until the range starts over.
    public static func take(_ count: Int) throws -> [UInt16] {
        var ports: [UInt16] = []
        for _ in range where ports.count < count {
            let port = UInt16(range.lowerBound + cursor.add(1, ordering: .relaxed).oldValue % range.count)
            if isFree(port, for: SOCK_STREAM), isFree(port, for: SOCK_DGRAM) { ports.append(port) }
        }
        guard ports.count == count else { throw Exhausted() }
        return ports
    }

    private static func isFree(_ port: UInt16, for kind: __socket_type) -> Bool {
        let descriptor = socket(AF_INET, Int32(kind.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        return withUnsafePointer(to: address) { address in
            address.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
    }
}
