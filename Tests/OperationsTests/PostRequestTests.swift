import Catalogue
import Primitives
import Testing

@testable import Operations

@Suite struct PostRequestTests {
    private func posting(expires: WallTime?) throws -> Posting {
        try #require(
            Posting(
                file: FileID(.zero), publisher: Sample.own, length: ByteCount(1), name: "film.mp4",
                mediaType: "video/mp4", sha256: .zero, audience: .named([Sample.other]), replicas: 5,
                postedAt: Sample.noon, expires: expires, sequence: 1))
    }

    private func request(expires: WallTime?, isReplacing: Bool = false) -> PostRequest {
        PostRequest(
            name: "film.bin", mediaType: "application/octet-stream", length: ByteCount(1), expires: expires,
            isReplacing: isReplacing)
    }

    @Test func `links keep the name, type and life that they were posted with`() throws {
        let (soon, later) = (Sample.noon + .seconds(60), Sample.noon + .seconds(3600))
        let ends: [(before: WallTime?, now: WallTime?, after: WallTime?)] = [
            (nil, soon, nil), (soon, nil, nil), (soon, later, later), (later, soon, later), (nil, nil, nil),
        ]
        for end in ends {
            let kept = try request(expires: end.now).keeping(posting(expires: end.before))
            #expect(
                kept
                    == PostRequest(
                        name: "film.mp4", mediaType: "video/mp4", length: ByteCount(1), replicas: 5,
                        audience: .named([Sample.other]), expires: end.after))
        }
    }

    @Test func `copies are as was said last, and all is when that is asked for`() throws {
        var request = request(expires: nil)
        (request.replicas, request.audience) = (2, .network)
        let kept = try request.keeping(posting(expires: nil))
        #expect(kept.replicas == 2 && kept.audience == .network && kept.name == "film.mp4")
        let replacing = self.request(expires: Sample.noon, isReplacing: true)
        #expect(try replacing.keeping(posting(expires: nil)) == replacing)
    }
}
