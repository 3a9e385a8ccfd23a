import Primitives
import Testing

@Suite struct FileTableTests {
    @Test(arguments: 0..<4 as Range<UInt64>)
    func `agrees with a dictionary while it grows and shrinks, and leaves its copies alone`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let ids = (0..<1500).map { _ in FileID(Bytes32(generator.next() % 700, generator.next(), 0, 0)) }
        var (table, expected) = (FileTable<Int>(), [FileID: Int]())
        for kept in [90, 2, 0, 60] {
            let (copy, before) = (table, expected)
            for id in ids.shuffled(using: &generator) {
                let number = Int.random(in: 0..<100, using: &generator)
                table[id] = number < kept ? number : nil
                expected[id] = number < kept ? number : nil
            }
            #expect(ids.allSatisfy { table[$0] == expected[$0] && copy[$0] == before[$0] })
            #expect(table.ids == expected.keys.sorted() && table.count == expected.count)
            for last in ids.prefix(20) {
                let even = expected.filter { $0.key > last && $0.value.isMultiple(of: 2) }.keys.sorted()
                #expect(table.ids(after: last, limit: 200) { $1.isMultiple(of: 2) } == Array(even.prefix(200)))
            }
        }
    }
}
