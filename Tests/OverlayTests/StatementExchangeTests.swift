import Primitives
import Testing

@testable import Overlay

@Suite struct StatementExchangeTests {
    @Test func `comparisons follow each other soon until three members agree, then about once an hour`() {
        var exchange = StatementExchange(generator: SeededGenerator(seed: 1))
        #expect(exchange.due == nil)
        exchange.begin(at: .zero)
        #expect(exchange.due == Instant.zero + .seconds(5))
        var pauses: [Duration] = []
        for _ in 0..<12 {
            exchange.noteAttempt(at: .zero)
            pauses.append((exchange.due ?? .zero) - Instant.zero)
        }
        #expect(pauses.prefix(4) == [.seconds(5), .seconds(10), .seconds(20), .seconds(40)])
        #expect(pauses.last == .seconds(3_600))
        for _ in 1..<StatementExchange.firstAgreements {
            exchange.noteAgreement(share: .gigabytes(8), at: .zero)
            #expect(exchange.due == Instant.zero + .seconds(5))
        }
        for _ in 0..<100 {
            exchange.noteAgreement(share: .gigabytes(8), at: .zero)
            let pause = (exchange.due ?? .zero) - Instant.zero
            #expect(pause >= .seconds(1_800) && pause <= .seconds(5_400))
        }
        exchange.noteAttempt(at: .zero)
        #expect(exchange.due == Instant.zero + .seconds(5))
    }

    @Test func `a refusal makes a node compare soon, but not again and again`() {
        var exchange = StatementExchange(generator: SeededGenerator(seed: 1))
        exchange.noteRefusal(at: .zero)
        #expect(exchange.due == nil, "it has not started")
        exchange.begin(at: .zero)
        exchange.noteAttempt(at: .zero)
        for _ in 0..<StatementExchange.firstAgreements { exchange.noteAgreement(share: .gigabytes(8), at: .zero) }
        let due = exchange.due
        exchange.noteRefusal(at: Instant.zero + .seconds(599))
        #expect(exchange.due == due)
        exchange.noteRefusal(at: Instant.zero + .seconds(600))
        #expect(exchange.due == Instant.zero + .seconds(605))
    }
}
