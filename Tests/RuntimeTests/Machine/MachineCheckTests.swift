import Primitives
import Testing

@testable import Runtime

@Suite struct MachineCheckTests {
    @Test(
        arguments: [
            (0, 200, true), (9, 200, true), (40, 200, false), (900, 20_000, true), (1100, 20_000, false),
            (1900, 4_000_000, true), (40_000, 4_000_000, false), (0, 0, false),
        ] as [(Int64, Int64, Bool)])
    func `a disk is nearly full if little is left both in bytes and of its size`(free: Int64, size: Int64, warns: Bool)
    {
        let advice = MachineCheck.advice(on: "/srv", free: .megabytes(free), of: .megabytes(size))
        #expect((advice?.hasPrefix("The disk of /srv is nearly full") == true) == warns)
    }
}
