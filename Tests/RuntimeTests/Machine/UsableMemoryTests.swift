import Primitives
import Testing

@testable import Runtime

struct UsableMemoryTests {
    private func usable(setting: Int64? = nil, group: Int64? = nil) -> (Int64, UsableMemory.Source) {
        let memory = UsableMemory(
            setting: setting.map(ByteCount.mebibytes), controlGroup: group.map(ByteCount.mebibytes),
            machine: .mebibytes(1000))
        return (memory.size.bytes >> 20, memory.source)
    }

    @Test func `the lowest limit counts, and only the owner can give the whole machine`() {
        #expect(usable() == (750, .machine))
        #expect(usable(group: 5000) == (750, .machine))
        #expect(usable(setting: 900) == (900, .setting))
        #expect(usable(setting: 5000) == (1000, .machine))
        #expect(usable(setting: 5000, group: 1000) == (1000, .machine))
        #expect(usable(setting: 300, group: 200) == (200, .controlGroup))
        #expect(usable(setting: 200, group: 300) == (200, .setting))
    }
}
