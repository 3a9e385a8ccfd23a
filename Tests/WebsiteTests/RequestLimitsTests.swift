import Edge
import Primitives
import Testing

@testable import Website

@Suite("Request limits")
struct RequestLimitsTests {
    @Test
    func `a household that floods stable names is refused, and its neighbour is not`() throws {
        let limits = RequestLimits()
        let flooding = try #require(AddressRange("192.0.2.1/32"))
        let neighbour = try #require(AddressRange("192.0.2.2/32"))
        for _ in 0..<2000 { try limits.admitStableName(from: flooding) }
        let error = #expect(throws: HTTPError.self) {
            for _ in 0..<2000 { try limits.admitStableName(from: flooding) }
        }
        #expect(error?.status == .tooManyRequests)
        try limits.admitStableName(from: neighbour)
    }
}
