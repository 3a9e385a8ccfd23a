import Allowance
import Primitives
import Testing

struct AllowanceLimitsTests {
    @Test func `forty megabytes serve three files of ten megabytes`() {
        let limits = AllowanceLimits(share: .megabytes(40))
        #expect(limits.guaranteed(.serving) == .zero)
        #expect(limits.guaranteed(.replication) == .megabytes(4))
        #expect(limits.guaranteed(.overlay) == .megabytes(3))
        #expect(limits.guaranteed(.answers) == ByteCount(1_200_000))
        #expect(limits.ceiling(.serving) == ByteCount(31_800_000))
        #expect(limits.ceiling(.replication) == ByteCount(35_800_000))
        #expect(limits.ceiling(.overlay) == .megabytes(3))
        #expect(limits.ceiling(.answers) == .megabytes(37))
    }

    @Test(arguments: [
        (ByteCount.megabytes(10), ByteCount.megabytes(1)), (.megabytes(30), .megabytes(3)),
        (.megabytes(299), .megabytes(3)), (.gigabytes(8), .megabytes(80)), (.zero, .zero),
    ])
    func `the overlay has one percent or three megabytes but a tenth at most`(share: ByteCount, overlay: ByteCount) {
        #expect(AllowanceLimits(share: share).guaranteed(.overlay) == overlay)
    }

    @Test func `a share beyond reason is cut and a negative one is none`() {
        #expect(AllowanceLimits(share: .max).share == AllowanceLimits.largestShare)
        #expect(AllowanceLimits(share: ByteCount(-1 as Int64)).share == .zero)
        #expect(
            AllowanceLimits(share: .max).room(for: .serving, beside: .zero)
                == AllowanceLimits(share: .max).ceiling(.serving))
    }

    @Test func `nothing fits into nothing except nothing`() {
        let limits = AllowanceLimits(share: .zero)
        for kind in TrafficClass.allCases {
            #expect(limits.fits(.zero, for: kind, beside: .zero))
            #expect(!limits.fits(ByteCount(1), for: kind, beside: .zero))
        }
    }

    @Test func `serving leaves the others what they are guaranteed`() {
        let limits = AllowanceLimits(share: .megabytes(40))
        let used = ClassTotals(serving: limits.ceiling(.serving))
        #expect(limits.room(for: .serving, beside: used) == .zero)
        for kind in [TrafficClass.replication, .overlay] {
            #expect(limits.room(for: kind, beside: used) == limits.guaranteed(kind))
        }
        #expect(
            limits.room(for: .answers, beside: used) == limits.guaranteed(.answers) + limits.guaranteed(.replication))
    }

    @Test func `replication beyond its guarantee takes from serving`() {
        let limits = AllowanceLimits(share: .megabytes(40))
        let used = ClassTotals(replication: .megabytes(14))
        // Another 2 MB are kept for future copies.
        #expect(limits.room(for: .serving, beside: used) == ByteCount(19_800_000))
    }

    @Test func `what was reserved is paid although copies take what is kept for them`() {
        let limits = AllowanceLimits(share: .megabytes(40))
        let copies = ClassTotals(replication: .megabytes(14))
        let served = limits.room(for: .serving, beside: copies)
        #expect(!limits.fits(ByteCount(1), for: .serving, beside: copies + ClassTotals(serving: served)))
        let ahead = limits.room(for: .replication, beside: copies + ClassTotals(serving: served))
        #expect(ahead == .megabytes(2))
        #expect(!limits.fits(served, for: .serving, beside: copies + ClassTotals(replication: ahead)))
        #expect(limits.pays(served, for: .serving, beside: copies + ClassTotals(replication: ahead)))
    }

    @Test func `the least share that pays for answers again is known when they are not paid for`() throws {
        let used = ClassTotals(serving: .megabytes(700), replication: .megabytes(5), answers: .megabytes(4))
        #expect(AllowanceLimits(share: .gigabytes(8)).leastShareToAnswer(beside: used) == nil)
        let least = try #require(AllowanceLimits(share: .megabytes(640)).leastShareToAnswer(beside: used))
        // What was served, plus the 14 % guaranteed to the other classes.
        #expect(least > .megabytes(813) && least < .megabytes(815))
        let limits = AllowanceLimits(share: least)
        #expect(limits.leastShareToAnswer(beside: used) == nil)
        for kind in [TrafficClass.replication, .overlay] {
            #expect(limits.room(for: kind, beside: used) == limits.guaranteed(kind) - used[kind])
        }
        #expect(limits.room(for: .answers, beside: used) == least - used.sum - limits.guaranteed(.overlay))
        // Answers have spent all that they may.
        let answers = ClassTotals(answers: .megabytes(97))
        let more = try #require(AllowanceLimits(share: .megabytes(100)).leastShareToAnswer(beside: answers))
        #expect(more > .megabytes(111) && more < .megabytes(112))
        #expect(AllowanceLimits(share: .gigabytes(8)).leastDailyToAnswer(beside: used) == nil)
        #expect(AllowanceLimits(share: .gigabytes(8), daily: .megabytes(600)).leastDailyToAnswer(beside: used) == least)
    }

    @Test func `a node that has spent too much for its new share sends nothing`() {
        let limits = AllowanceLimits(share: .megabytes(10))
        let used = ClassTotals(serving: .megabytes(30))
        for kind in TrafficClass.allCases {
            #expect(limits.room(for: kind, beside: used) == .zero)
        }
    }

    @Test(arguments: 0..<200 as Range<UInt64>)
    func `whatever fits together stays within the share`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let limits = AllowanceLimits(share: ByteCount(Int64.random(in: 0...200_000_000, using: &generator)))
        var used = ClassTotals.zero
        for _ in 0..<200 {
            let kind = TrafficClass.allCases.randomElement(using: &generator) ?? .serving
            let room = limits.room(for: kind, beside: used)
            let size = ByteCount(Int64.random(in: 0...max(1, limits.share.bytes / 4), using: &generator))
            #expect(limits.fits(size, for: kind, beside: used) == (size <= room))
            if size <= room { used[kind] += size }
            #expect(used.sum <= limits.share)
            for other in TrafficClass.allCases {
                #expect(used[other] <= limits.ceiling(other))
                let takenByAnswers =
                    other == .replication ? max(.zero, used.answers - limits.guaranteed(.answers)) : .zero
                let guaranteedLeft = max(.zero, limits.guaranteed(other) - used[other] - takenByAnswers)
                #expect(limits.room(for: other, beside: used) >= guaranteedLeft)
            }
        }
    }
}
