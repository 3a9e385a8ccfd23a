import Allowance
import CLinux
import NIOCore
import Primitives
import Synchronization
import Testing
import Transport

@testable import Edge

@Suite("On a kernel that tells less of a connection")
struct OldKernelTests {
    /// Kernel versions, with the length that `tcp_info` had in them.
    static let kernels = [
        ("Linux 4.5", MemoryLayout<clinux_tcp_info>.offset(of: \.notsent_bytes)),
        ("Linux 4.18", MemoryLayout<clinux_tcp_info>.offset(of: \.bytes_sent)),
        ("Linux 5.3", MemoryLayout<clinux_tcp_info>.offset(of: \.rcv_ooopack)),
    ]

    @Test(arguments: kernels)
    func `what was sent is paid for, whether it was taken whole or cut off`(_ kernel: (name: String, length: Int?))
        async throws
    {
        let length = try #require(kernel.length)
        let world = try await EdgeWorld(length: 8_000_000, settings: { $0.countsPacketOverhead = true })
        let loop = world.server.channel.withLock { $0.eventLoop }
        try await loop.submit { clinux_shorten_tcp_info(UInt32(length)) }.get()

        var client: RawClient? = try world.client()
        let response = try #require(try await client?.exchange(world.get()))
        client = nil
        #expect(try await world.settled { $0.server.counts.connections == 0 })
        let whole = world.allowance.usage.spent.serving.bytes
        #expect(whole > response.byteCount && whole < response.byteCount * 5 / 4, "\(kernel.name)")

        client = try world.client(receiveBuffer: 65_536)
        try await client?.send(world.get())
        let received = Int64(try #require(try await client?.skip(atLeast: 2_000_000)))
        client?.abort()
        client = nil
        #expect(try await world.settled { $0.server.counts.connections == 0 })
        #expect(world.allowance.usage.spent.serving.bytes - whole >= received, "\(kernel.name)")
        #expect(world.allowance.usage.reserved == .zero)
        await world.stop()
    }
}
