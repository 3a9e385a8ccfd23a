/// uTP (BEP 29), which nodes do not speak. Clients try it first. Without a refusal, libtorrent waits some seconds before it
/// tries TCP, and Transmission 3 gives the seed up.
public enum MicroTransport {
    private static let headerLength = 20
    /// The packet's type, and the version 1.
    private static let (opening, reset): (UInt8, UInt8) = (0x41, 0x31)

    /// Nil unless the datagram opens a connection.
    public static func reset(answering datagram: [UInt8]) -> [UInt8]? {
        guard datagram.first == opening, (headerLength...64).contains(datagram.count) else { return nil }
        let (connection, sequence) = (datagram[2..<4], datagram[16..<18])
        return Array([[reset, 0], connection, ArraySlice(repeating: 0, count: 14), sequence].joined())
    }
}
