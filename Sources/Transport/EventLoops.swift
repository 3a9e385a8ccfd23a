public import NIOCore
internal import NIOPosix

/// The threads that all servers and datagram sockets of a process share, one for each core.
public enum EventLoops {
    public static var shared: any EventLoopGroup { MultiThreadedEventLoopGroup.singleton }
}

/// Extracts the system's error number (`errno`) from a socket error.
public enum SocketError {
    /// The system's error number if a socket could not be opened; nil for other errors.
    public static func number(of error: any Error) -> Int32? { (error as? IOError)?.errnoCode }
}
