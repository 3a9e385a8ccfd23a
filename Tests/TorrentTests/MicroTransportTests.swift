import Testing
import Torrent

@Suite struct MicroTransportTests {
    private let opening: [UInt8] = [0x41, 0, 7, 8] + Array(repeating: 9, count: 12) + [1, 2, 0, 0]

    @Test func `an opening is reset with its own numbers`() {
        #expect(MicroTransport.reset(answering: opening) == [0x31, 0, 7, 8] + Array(repeating: 0, count: 14) + [1, 2])
    }

    @Test func `a reset and a short datagram get no reply`() throws {
        #expect(MicroTransport.reset(answering: try #require(MicroTransport.reset(answering: opening))) == nil)
        #expect(MicroTransport.reset(answering: opening.dropLast()) == nil)
    }
}
