import Glibc
import Primitives

/// A socket filter (socket(7), `SO_ATTACH_FILTER`) with which the kernel drops new TCP connections without an answer, unless they come
/// from this machine or from one of some ranges.
///
/// Accepted connections inherit the filter, so it looks only at packets that open one.
struct CallerFilter: Equatable {
    /// More ranges are left out, since older kernels allow a socket only 20 kB for its options.
    static let rangeLimit = 100

    /// `struct sock_filter` of <linux/filter.h>. A jump skips this many instructions.
    private struct Instruction: Equatable {
        var code: UInt16
        var ifTrue: UInt8 = 0
        var ifFalse: UInt8 = 0
        var value: UInt32 = 0

        static func word(at offset: Int32) -> Self { Self(code: 0x20, value: UInt32(bitPattern: offset)) }
        static func byte(at offset: Int32) -> Self { Self(code: 0x30, value: UInt32(bitPattern: offset)) }
        static func constant(_ value: UInt32) -> Self { Self(code: 0x00, value: value) }
        static func store(_ cell: Int) -> Self { Self(code: 0x02, value: UInt32(cell)) }
        static func load(_ cell: Int) -> Self { Self(code: 0x60, value: UInt32(cell)) }
        static func and(_ mask: UInt32) -> Self { Self(code: 0x54, value: mask) }
        static func skip(_ count: Int) -> Self { Self(code: 0x05, value: UInt32(count)) }
        static func skip(_ count: Int, unless value: UInt32) -> Self {
            Self(code: 0x15, ifFalse: UInt8(count), value: value)
        }
        static let accept = Self(code: 0x06, value: .max)
        static let drop = Self(code: 0x06)
    }

    /// Offsets count from the TCP header. Negative ones name the IP header, and the type of the interface.
    private static let offsets: (flags: Int32, network: Int32, interfaceType: Int32) = (13, -0x10_0000, -0x1000 + 28)
    private static let synchronise: UInt32 = 0x02
    private static let loopback: UInt32 = 772
    private static let options: (attach: Int32, detach: Int32) = (26, 27)

    private let program: [Instruction]

    init(admitting ranges: [AddressRange]) {
        let offsets = Self.offsets
        // The caller's address goes into four cells, one of IPv4 as in `::ffff:192.0.2.1`.
        let v4: [Instruction] = [
            .constant(0), .store(0), .store(1), .constant(0xFFFF), .store(2), .word(at: offsets.network + 12),
            .store(3),
        ]
        let v6: [Instruction] = (0..<4).flatMap { [.word(at: offsets.network + 8 + 4 * Int32($0)), .store($0)] }
        var program: [Instruction] = [
            .byte(at: offsets.flags), .and(Self.synchronise), .skip(1, unless: 0), .accept,
            .word(at: offsets.interfaceType), .skip(1, unless: Self.loopback), .accept,
            .byte(at: offsets.network), .and(0xF0), .skip(v4.count + 1, unless: 0x40),
        ]
        program += v4 + [.skip(v6.count)] + v6
        for range in ranges.prefix(Self.rangeLimit) { program += Self.accepting(range) }
        self.program = program + [.drop]
    }

    private static func accepting(_ range: AddressRange) -> [Instruction] {
        let (high, low, length): (UInt64, UInt64, Int) =
            switch range.first {
            case .v4(let word): (0, 0xFFFF << 32 | UInt64(word), 96 + range.prefixLength)
            case .v6(let high, let low): (high, low, range.prefixLength)
            }
        var rest = [Instruction.accept]
        for (cell, word) in [high >> 32, high, low >> 32, low].enumerated() where length > 32 * cell {
            let mask: [Instruction] = length < 32 * (cell + 1) ? [.and(.max << (32 * (cell + 1) - length))] : []
            rest = [.load(cell)] + mask + [.skip(rest.count, unless: UInt32(truncatingIfNeeded: word))] + rest
        }
        return rest
    }

    /// Replaces the socket's filter.
    func attach(to socket: Int32) {
        program.withUnsafeBytes {
            // `struct sock_fprog`.
            var option = (count: UInt16(program.count), instructions: $0.baseAddress)
            let length = socklen_t(MemoryLayout.size(ofValue: option))
            _ = setsockopt(socket, SOL_SOCKET, Self.options.attach, &option, length)
        }
    }

    static func detach(from socket: Int32) {
        var unused: Int32 = 0
        setsockopt(socket, SOL_SOCKET, options.detach, &unused, socklen_t(MemoryLayout<Int32>.size))
    }
}
