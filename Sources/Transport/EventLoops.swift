internal import Foundation
public import NIOCore
internal import NIOPosix

/// The threads that all servers of a process share, one for each core that it may use.
public enum EventLoops {
    public static var shared: any EventLoopGroup { MultiThreadedEventLoopGroup.singleton }

    /// One further thread. Behind a crowd's TLS handshakes, members' answers would be late, and they would get none of its readers.
    public static let datagrams: any EventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    /// Shared hosts show dozens of cores, and allow only about a hundred threads. `CLinux/cores.c` limits Dispatch.
    private static let threadLimit = 8

    /// Call this once, before anything uses the loops or the threads that read files.
    public static func limitThreads() {
        let (quota, affinity) = (ControlGroups().cores ?? .max, ProcessInfo.processInfo.activeProcessorCount)
        let count = max(1, min(System.coreCount, quota, affinity, threadLimit))
        NIOSingletons.groupLoopCountSuggestion = count
        NIOSingletons.blockingPoolThreadCountSuggestion = count
    }
}

/// Extracts the system's error number (`errno`) from a socket error.
public enum SocketError {
    /// The system's error number if a socket could not be opened; nil for other errors.
    public static func number(of error: any Error) -> Int32? { (error as? IOError)?.errnoCode }
}
