import Overlay
import Primitives
import Testing

@testable import Simulation

struct LossyPathTests {
    @Test(
        arguments: [("8GB", 8080, 0...0), ("8GB", 443, 95...100), ("400MB", 8080, 20...60)]
            as [(String, Int, ClosedRange<Int>)])
    func `readers behind firewalls are served, whatever port the friend has`(
        share: String, port: Int, redirects: ClosedRange<Int>
    ) throws {
        let yaml = """
            nodes: [{name: home, location: US, port: 443, share: \(share)}, {name: friend, location: DE, port: \(port)}]
            links: {loss: 0.1 %}
            clients: DE
            files: [{name: f, length: 4MB, publisher: home, replicas: 1, posted: 10min}]
            demand: {firewalled: 10 %, crowds: [{file: f, at: 1h, for: 1h, requests: 100}]}
            """
        var world = World(try Topology(yaml: yaml, file: "test.yaml", seed: 1) { _ in nil })
        world.run(for: .seconds(3 * 3600))
        let service = world.report().service
        #expect(service.served == service.requests && redirects.contains(100 * service.redirects / service.requests))
    }

    @Test(arguments: [(0, 8, true), (0.003, 50, false), (0.01, 1000, false)] as [(Double, Int64, Bool)])
    func `a sample across an ocean measures the line only if it fills it`(
        loss: Double, megabits: Int64, isMeasured: Bool
    ) throws {
        let path = TransferPath(roundTrip: .milliseconds(120), loss: loss)
        var (timing, time) = (SampleTiming(), Duration.zero)
        let line = ByteCount(megabits * 125_000)
        _ = path.send(.mebibytes(2), over: line, into: &timing, taking: &time)
        let speed = try #require(timing.speed(roundTrip: path.roundTrip))
        #expect(speed.isMeasured == isMeasured)
        let ofReader = Double(min(line, path.cap ?? line).bytes)
        #expect((0.8...1.25).contains(speed.rate.bytesPerSecond / ofReader))
    }
}
