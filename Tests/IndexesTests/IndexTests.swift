import Primitives
import Testing

@testable import Indexes

/// An index in memory.
private final class Blocks {
    var all: [IndexBlock.ID: [UInt8]] = [:]

    /// - Returns: also the bytes of the blocks that are new.
    func build(_ entries: [(String, [UInt8])], sealedWith seal: RecoveryKey? = nil) throws -> (
        root: IndexBlock.ID, new: Int
    ) {
        var new = 0
        var builder = IndexBuilder(sealedWith: seal) { id, _, bytes in
            #expect(bytes.count <= IndexBlock.sizeLimit)
            if self.all.updateValue(bytes, forKey: id) == nil { new += bytes.count }
        }
        for (key, value) in entries { try builder.add(value, at: Array(key.utf8)) }
        return (try builder.finish().root, new)
    }

    func reader(_ root: IndexBlock.ID, sealedWith seal: RecoveryKey? = nil, limit: Int = .max) -> IndexReader {
        IndexReader(root: root, sealedWith: seal, readingAtMost: limit) { try #require(self.all[$0]) }
    }
}

private func entries(_ count: Int, keyLength: Int = 0) -> [(String, [UInt8])] {
    (0..<count).map {
        (
            "\(1_000_000 + $0)" + String(repeating: "x", count: keyLength),
            UInt64($0).wireBytes + [UInt8](repeating: 7, count: 40)
        )
    }
}

extension IndexReader {
    fileprivate func all() throws -> [[UInt8]] {
        var values: [[UInt8]] = []
        try scan { _, value in
            values.append(value)
            return .next
        }
        return values
    }
}

private let key = RecoveryKey(seed: Bytes32(1, 2, 3, 4))

@Suite("An index") struct IndexTests {
    @Test(arguments: [0, 1, 2, 70, 3000], [0, 1900]) func `gives back what it was made of`(count: Int, keyLength: Int)
        throws
    {
        let (blocks, given) = (Blocks(), entries(count, keyLength: keyLength))
        let reader = blocks.reader(try blocks.build(given).root)
        #expect(try reader.all() == given.map(\.1))
        for (key, value) in given.enumerated().filter({ $0.offset % 37 == 0 }).map(\.element) {
            #expect(try reader.value(at: Array(key.utf8)) == value && reader.value(at: Array(key.utf8) + [0]) == nil)
        }
    }

    @Test(arguments: [0, 15_999, 16_000, 16_001, 500_000]) func `takes values of any length`(length: Int) throws {
        var (blocks, given) = (Blocks(), entries(500))
        given[250].1 = (0..<length).map { UInt8(truncatingIfNeeded: $0 / 7) }
        let reader = blocks.reader(try blocks.build(given).root)
        #expect(try reader.value(at: Array(given[250].0.utf8)) == given[250].1 && reader.all() == given.map(\.1))
    }

    @Test(arguments: [nil, key]) func `has few new blocks after a change`(seal: RecoveryKey?) throws {
        var (blocks, given) = (Blocks(), entries(100_000))
        #expect(try blocks.build(given, sealedWith: seal).new > 5_000_000)
        for place in [0, 31_415, 99_990] {
            given[place].1[0] = 1
            #expect(try blocks.build(given, sealedWith: seal).new < 50_000)
            given.remove(at: place + 1)
            #expect(try blocks.build(given, sealedWith: seal).new < 50_000)
        }
    }

    @Test func `is read only where a reader looks`() throws {
        let (blocks, given) = (Blocks(), entries(100_000))
        var seen: [[UInt8]] = []
        try blocks.reader(try blocks.build(given).root, limit: 100_000).scan(from: Array("1000010".utf8)) { key, _ in
            seen.append(key)
            return seen.count == 1 ? .skip(to: Array("1090000".utf8)) : .stop
        }
        #expect(seen == [Array("1000010".utf8), Array("1090000".utf8)])
    }

    @Test func `cannot keep a reader busy by naming one block again and again`() throws {
        let blocks = Blocks()
        var id = try blocks.build([]).root
        for level in 1...10 {
            let bytes = IndexBlock(level: level, children: Array(repeating: id, count: 200), content: []).wireBytes
            id = IndexBlock.id(of: bytes)
            blocks.all[id] = bytes
        }
        #expect(throws: WireError.self) { try blocks.reader(id, limit: 1_000_000).all() }
    }

    @Test func `shows nothing of its entries if it is sealed, and opens only with its key`() throws {
        let (blocks, secret) = (Blocks(), Array("correct horse".utf8))
        let root = try blocks.build((0..<2000).map { ("correct horse \($0)", secret) }, sealedWith: key).root
        #expect(!blocks.all.values.contains { $0.contains(secret) })
        #expect(try blocks.reader(root, sealedWith: key).all() == Array(repeating: secret, count: 2000))
        #expect(throws: WireError.self) { try blocks.reader(root, sealedWith: RecoveryKey(seed: .zero)).all() }
    }
}

@Suite("A recovery key") struct RecoveryKeyTests {
    @Test(
        arguments: [
            { $0 }, { $0.uppercased() }, { "\u{FEFF}\($0)\r\n" }, { $0.replacing("-", with: " ") },
            { $0.replacing("-", with: "–\n") },
            { "My key: \($0)\nKeep it safe." }, { String($0.dropFirst(12)) },
            { "potluck-key" + $0.dropFirst(11).replacing("o", with: "0").replacing("l", with: "1") },
        ] as [@Sendable (String) -> String])
    func `is read as people copy it`(change: @Sendable (String) -> String) {
        #expect(RecoveryKey(typed: change(key.text)) == key)
    }

    @Test func `is refused with any wrong or missing letter`() {
        let letters = Array(key.text)
        for index in letters.indices.dropFirst(12) where letters[index] != "-" {
            var (wrong, short) = (letters, letters)
            wrong[index] = wrong[index] == "a" ? "c" : "a"
            short.remove(at: index)
            #expect(RecoveryKey(typed: String(wrong)) == nil && RecoveryKey(typed: String(short)) == nil)
        }
    }
}

@Suite("The bound of what a node has spent") struct SpendingBoundTests {
    private let share = ByteCount.gigabytes(8)
    private let end = WallTime(milliseconds: 1000)

    @Test func `stays ahead, and is raised about forty times in a period`() {
        var bounds: [SpendingBound] = []
        for spent in stride(from: 0, through: share.bytes, by: 1_000_000).map({ ByteCount($0) }) {
            let bound = SpendingBound(spent: spent, of: share, rate: .megabytes(1), periodEnds: end, after: bounds.last)
            #expect(spent + share / 40 <= bound.most && bound.most <= spent + share / 20)
            if bound != bounds.last { bounds.append(bound) }
        }
        #expect(bounds.count <= 41)
    }

    @Test func `leaves a fast node ten seconds`() {
        let last = SpendingBound(spent: .zero, of: share, rate: .zero, periodEnds: end, after: nil)
        let bound = SpendingBound(
            spent: .megabytes(100), of: share, rate: .megabytes(100), periodEnds: end, after: last)
        #expect(bound.most >= .megabytes(1100))
    }

    @Test func `comes down when the limit does`() {
        let last = SpendingBound(spent: .zero, of: share, rate: .zero, periodEnds: end, after: nil)
        #expect(
            SpendingBound(spent: .zero, of: .gigabytes(1), rate: .zero, periodEnds: end, after: last).most
                == .megabytes(50))
    }

    @Test func `knows what was spent on earlier days`() {
        let midnight = WallTime(milliseconds: 500)
        let bound = SpendingBound(
            spent: .gigabytes(7), of: share, rate: .zero, periodEnds: end, today: (midnight, .gigabytes(1)), after: nil)
        let times = [WallTime(milliseconds: 499), midnight, end]
        #expect(times.map(bound.spent(beforeDayOf:)) == [.gigabytes(6), .gigabytes(7), .zero])
    }

    @Test func `gives way to a later figure of the owner, unless that is below what was spent`() {
        let bound = SpendingBound(
            spent: .gigabytes(4), reserved: .gigabytes(2), of: share, rate: .zero, periodEnds: end, after: nil)
        #expect(bound.most == .megabytes(6400))
        let (early, late) = (WallTime(milliseconds: 100), WallTime(milliseconds: 200))
        func isReplaced(by megabytes: Int64?, until periodEnds: WallTime? = nil, readAt: WallTime? = nil) -> Bool {
            RestoredSpending(figure: megabytes.map { .megabytes($0) }, periodEnds: periodEnds ?? end, at: early)
                .replaces(bound, readAt: readAt ?? early)
        }
        #expect([nil, 4, 3400, 3600, 7000].map { isReplaced(by: $0) } == [false, false, false, true, true])
        #expect(isReplaced(by: 4, until: end + .month) && !isReplaced(by: 4000, readAt: late))
    }

    @Test func `proves no estimate`() {
        let bound = SpendingBound(
            spent: .gigabytes(7), estimate: .gigabytes(6), of: share, rate: .zero, periodEnds: end, after: nil)
        #expect(bound.most == .megabytes(7400))
        #expect([end, end + .month].map(bound.proof(inPeriodUntil:)) == [.gigabytes(1), .zero])
    }

    @Test func `counts only in its period`() {
        let bound = SpendingBound(spent: .gigabytes(7), of: share, rate: .zero, periodEnds: end, after: nil)
        #expect(
            [end, end + .month].map { bound.spent(inPeriodUntil: $0, of: share) } == [
                .megabytes(7400), .megabytes(400),
            ])
    }
}

@Suite("What is assumed to be spent") struct AssumedSpendingTests {
    private let end = WallTime(milliseconds: 1000)

    @Test func `leaves the vault's proof and later traffic proven, through any corrections`() {
        var assumed = AssumedSpending()
        assumed.note(.zero, becoming: .megabytes(91), proof: .megabytes(86), isEstimate: true, inPeriodUntil: end)
        #expect(assumed.proven(of: .megabytes(93), inPeriodUntil: end) == .megabytes(88))
        #expect([end, end + .month].map(assumed.estimate(inPeriodUntil:)) == [.megabytes(5), .zero])
        assumed.note(.megabytes(93), becoming: .gigabytes(90), isEstimate: false, inPeriodUntil: end)
        #expect(assumed.proven(of: .gigabytes(90), inPeriodUntil: end) == .megabytes(88))
        #expect(assumed.estimate(inPeriodUntil: end) == .zero)
        #expect(assumed.proven(of: .megabytes(3), inPeriodUntil: end + .month) == .megabytes(3))
    }

    @Test func `admits a figure that is up to an eighth below the proof`() {
        #expect(
            [1, 69, 70, 90].map { AssumedSpending.admits(.megabytes($0), after: .megabytes(80)) } == [
                false, false, true, true,
            ])
    }
}

@Suite("The mark for the next version") struct SpendingMarkTests {
    private let share = ByteCount.gigabytes(8)
    private let end = WallTime(milliseconds: 1000)

    @Test func `stays ahead, by little while the run has sent little`() {
        var marks: [SpendingMark] = []
        for sent in stride(from: 0, through: 7_000_000_000, by: 1_000_000).map({ ByteCount($0) }) {
            let mark = SpendingMark(spent: .gigabytes(1) + sent, of: share, periodEnds: end, after: marks.last)
            let price = mark.spent(inPeriodUntil: end) - .gigabytes(1) - sent
            #expect(.zero < price && price <= min(max(.megabytes(4), sent / 16), .megabytes(200)))
            if mark != marks.last { marks.append(mark) }
        }
        #expect(marks.count <= 100)
    }

    @Test func `lets a crash take only a part of what is left`() {
        #expect(
            SpendingMark(spent: share, of: share, left: ByteCount(800_000), periodEnds: end, after: nil).way
                == ByteCount(200_000))
    }

    @Test func `begins anew with a period, and follows a lowered limit`() {
        let first = SpendingMark(spent: .zero, of: share, periodEnds: end, after: nil)
        let last = SpendingMark(spent: .gigabytes(4), of: share, periodEnds: end, after: first)
        #expect(last.spent(inPeriodUntil: end + .month) == .zero)
        #expect(SpendingMark(spent: .zero, of: share, periodEnds: end + .month, after: last).way == .megabytes(4))
        #expect(SpendingMark(spent: .gigabytes(4), of: share / 8, periodEnds: end, after: last).way == .megabytes(25))
    }
}
