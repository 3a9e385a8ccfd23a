import Foundation
import Glibc
import NIOPosix

/// A network namespace for one test, with only a loopback interface and a name server that never answers. Threads that
/// are started inside `enter`, and their sockets, belong to it. Nothing that happens there reaches any other network.
enum PrivateNetwork {
    /// Why this machine cannot have one; nil if it can.
    static let obstacle: String? = {
        guard geteuid() == 0 else { return "network namespaces take root" }
        guard FileManager.default.isExecutableFile(atPath: tool) else { return "\(tool) is missing (iproute2)" }
        return (try? enter { true }) == true ? nil : "no network namespaces here"
    }()

    private static let tool = "/usr/sbin/ip"

    struct Refused: Error, CustomStringConvertible {
        let description: String
    }

    /// Runs the body on a separate thread, inside a new network.
    static func enter<Outcome: Sendable>(_ body: @escaping @Sendable () throws -> Outcome) throws -> Outcome {
        let outcome = Box<Outcome>()
        let done = DispatchSemaphore(value: 0)
        let thread = Thread {
            outcome.result = Result {
                try leaveHost()
                return try body()
            }
            done.signal()
        }
        thread.start()
        done.wait()
        guard let result = outcome.result else { throw Refused(description: "the thread said nothing") }
        return try result.get()
    }

    /// `@unchecked`: written before the semaphore is signalled, read after it.
    private final class Box<Outcome: Sendable>: @unchecked Sendable {
        var result: Result<Outcome, any Error>?
    }

    private static func leaveHost() throws {
        try call("unshare", "new namespaces") { (unshare: @convention(c) (Int32) -> Int32) in
            unshare(0x4000_0000 | 0x0002_0000)
        }
        let configuration = "/tmp/resolv-\(getpid())-\(UInt32.random(in: 0 ... .max))"
        // A test that waits for a look-up exceeds its time limit.
        try "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n".write(
            toFile: configuration, atomically: false, encoding: .utf8)
        defer { unlink(configuration) }
        typealias Mount =
            @convention(c) (
                UnsafePointer<CChar>?, UnsafePointer<CChar>?, UnsafePointer<CChar>?, UInt, UnsafeRawPointer?
            ) -> Int32
        // Mounts made here must not be visible outside.
        try call("mount", "a private view") { (mount: Mount) in mount("none", "/", nil, 0x4_0000 | 0x4000, nil) }
        let target = realpath("/etc/resolv.conf", nil)
        defer { free(target) }
        try call("mount", "another resolv.conf") { (mount: Mount) in mount(configuration, target, nil, 0x1000, nil) }
        try ip("link", "set", "lo", "up")
    }

    /// Swift's Glibc lacks these.
    private static func call<Function>(_ name: String, _ what: String, _ body: (Function) -> Int32) throws {
        guard let symbol = dlsym(nil, name) else { throw Refused(description: "no \(name) here") }
        let outcome = body(unsafeBitCast(symbol, to: Function.self))
        guard outcome == 0 else { throw Refused(description: "\(what): \(String(cString: strerror(errno)))") }
    }

    /// Runs `ip` in the network of the calling thread.
    static func ip(_ arguments: String...) throws {
        var process = pid_t()
        var words = ([tool] + arguments).map { strdup($0) } + [nil]
        defer { for word in words { free(word) } }
        guard posix_spawn(&process, tool, nil, nil, &words, environ) == 0 else {
            throw Refused(description: "\(tool) cannot be run")
        }
        var status: Int32 = 0
        while waitpid(process, &status, 0) < 0, errno == EINTR {}
        guard status == 0 else { throw Refused(description: "ip \(arguments.joined(separator: " ")) failed") }
    }

    /// Opens a name server that receives queries and never answers. To be called inside the network.
    static func openSilentNameServer() throws -> Int32 {
        let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(53).bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let outcome = withUnsafePointer(to: address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard outcome == 0 else { throw Refused(description: "port 53 of the private network is taken") }
        return descriptor
    }
}
