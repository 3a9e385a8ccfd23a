/// The sizes of packet headers, from the Ethernet header on. Network interfaces and hosting providers count the
/// headers, so the allowance has to pay for them too.
public enum PacketHeaders {
    public static let ethernet: Int64 = 14
    private static let udpAlone: Int64 = 8
    /// The TCP header with timestamps, which both ends usually use.
    private static let tcpAlone: Int64 = 32
    /// The bytes that selective acknowledgements (SACK) add to a TCP header after packets were lost. The
    /// acknowledgement then lists up to three ranges of received data (RFC 2018).
    public static let missing: Int64 = 28

    /// The headers of one datagram.
    public static func udp(isIPv6: Bool) -> Int64 { ethernet + ip(isIPv6) + udpAlone }

    /// The headers of one packet of a TCP connection.
    public static func tcp(isIPv6: Bool) -> Int64 { ethernet + ip(isIPv6) + tcpAlone }

    /// The largest payload of a TCP packet on Ethernet.
    public static func segment(isIPv6: Bool) -> Int64 { 1500 - ip(isIPv6) - tcpAlone }

    private static func ip(_ isIPv6: Bool) -> Int64 { isIPv6 ? 40 : 20 }
}
