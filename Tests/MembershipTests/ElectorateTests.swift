import Primitives
import Testing

@testable import Membership

@Suite struct ElectorateTests {
    /// 0 is the founder, and 1 its deputy. 4 has invited 5, 6 and 7.
    private func winner(isAway: Bool = true, _ votes: [Int: Int], isMerge: Bool = false, in network: Int = 0) -> Int? {
        func id(_ number: Int) -> NodeID { NodeID(Bytes32(UInt64(number), 0, 0, 0)) }
        let electorate = Electorate(
            founder: id(0), deputies: [id(1)], isFounderAway: isAway,
            branches: [[1], [2], [3], [4, 5, 6, 7]].map { $0.map(id) })
        let signed = votes.map {
            MoveVote(by: id($0), moving: id(network), to: id($1), isMerge: isMerge, at: WallTime(milliseconds: 1))
        }
        return electorate.decision(signed).map { Int($0.destination.bytes.words.0) }
    }

    @Test func `the founder decides alone, and nobody else while it is there`() {
        #expect(winner(isAway: false, [0: 2, 1: 1]) == 2)
        #expect(winner(isAway: false, [0: 9], isMerge: true) == 9)
        #expect(winner(isAway: false, [1: 1, 2: 1, 3: 1, 4: 1]) == nil)
        #expect(winner(isAway: false, [0: 0]) == nil)
        #expect(winner(isAway: false, [0: 2], in: 8) == nil)
    }

    @Test func `a deputy can take over, but not choose another founder or merge`() {
        #expect(winner([1: 1]) == 1)
        #expect(winner([1: 2]) == nil)
        #expect(winner([1: 9, 2: 9, 3: 9], isMerge: true) == nil)
    }

    @Test func `a new founder needs more than half of the branches`() {
        #expect(winner([2: 2, 3: 2]) == nil)
        #expect(winner([2: 2, 3: 2, 5: 2]) == 2)
        #expect(winner([4: 4, 5: 4, 6: 4, 7: 4, 3: 4]) == nil)
        #expect(winner([2: 2, 3: 2, 8: 2, 9: 2]) == nil)
    }
}
