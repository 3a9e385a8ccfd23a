import Testing
import Transport

@Suite struct CountMinSketchTests {
    @Test func `estimates are never too low, and rarely much too high`() {
        var sketch = CountMinSketch<Int, Int64>(columns: 4096)
        let (keys, amount) = (10_000, Int64(1000))
        for key in 0..<keys { sketch.add(amount + Int64(key % 7), for: key) }
        #expect((0..<keys).allSatisfy { sketch[$0] >= amount + Int64($0 % 7) })
        // An error of twice the average sum in a counter. Its probability is 1 in 40 for one counter, and almost 0 for
        // all four.
        let much = 2 * Int64(keys) * (amount + 6) / 4096
        #expect((0..<keys).count { sketch[$0] > amount + 6 + much } < 10)
    }

    @Test func `a stranger has had nothing where one key has`() {
        var sketch = CountMinSketch<String, Int64>(columns: 4096)
        sketch.add(5, for: "a")
        sketch.add(6, for: "a")
        #expect(sketch["a"] == 11)
        #expect((0..<1000).count { sketch["\($0)"] > 0 } == 0)
    }

    @Test func `what has grown to the most stays there`() {
        var sketch = CountMinSketch<Int, UInt8>(columns: 1)
        for _ in 0..<3 { sketch.add(200, for: 1) }
        #expect(sketch[1] == .max && sketch[2] == .max)
    }
}
