import Foundation
import Primitives
import Routing
import Serving
import Synchronization
import Testing

@testable import Edge

/// `Tests/Answers/readers.txt` has the answer of the server to each kind of reader in each situation. If a change is meant,
/// run this test with `POTLUCK_RECORD=1`, and read the difference.
@Suite("The answers that readers get") struct RecordedAnswersTests {
    private enum Link: CaseIterable { case link, stableName, path, playlist, atSupporter }
    private enum Here: CaseIterable { case ready, shareSpent, accountSpent, unreadable, noCopy }
    private enum Friend: CaseIterable { case none, ready, onlyHTTPS, spent }

    private static let later = "If-Modified-Since: Sat, 01 Jan 2033 00:00:00 GMT"
    private static let readers: [(name: String, method: String, fields: [String])] = [
        ("curl", "GET", ["User-Agent: curl/8.0"]),
        ("HEAD", "HEAD", ["User-Agent: curl/8.0"]),
        ("range", "GET", ["User-Agent: curl/8.0", "Range: bytes=1000-"]),
        ("https", "GET", ["User-Agent: curl/8.0", "X-Forwarded-For: 192.0.2.7", "X-Forwarded-Proto: https"]),
        ("nameless", "GET", []),
        ("wget-resuming", "GET", ["User-Agent: Wget/1.21.3", "Range: bytes=1000-"]),
        ("wget-N", "GET", ["User-Agent: Wget/1.21.3", later]),
        ("git", "GET", ["User-Agent: git/2.39.5"]),
        ("rclone-HEAD", "HEAD", ["User-Agent: rclone/v1.60.1"]),
        ("Java", "GET", ["User-Agent: Java/17.0.9"]),
        ("crawler", "GET", ["User-Agent: Mozilla/5.0 (compatible; GPTBot/1.2)"]),
    ]

    @Test func `are the recorded ones`() async throws {
        var lines: [String] = []
        for link in Link.allCases {
            for here in Here.allCases {
                for friend in Friend.allCases {
                    var groups: [(answer: String, readers: [String])] = []
                    for reader in Self.readers {
                        let answer = try await answer(to: reader.method, reader.fields, link, here, friend)
                        if !groups.contains(where: { $0.answer == answer }) { groups.append((answer, [])) }
                        groups[groups.firstIndex { $0.answer == answer }!].readers.append(reader.name)
                    }
                    lines.append("\(link), here \(here), friend \(friend)")
                    lines += groups.map { "    \($0.readers.joined(separator: " ")): \($0.answer)" }
                }
            }
        }
        let file = URL(filePath: #filePath).appending(path: "../../Answers/readers.txt").standardized
        if ProcessInfo.processInfo.environment["POTLUCK_RECORD"] != nil {
            try (lines.joined(separator: "\n") + "\n").write(to: file, atomically: true, encoding: .utf8)
        }
        let recorded = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").map(String.init)
        #expect(Array(lines.difference(from: recorded)).isEmpty)
    }

    private func answer(to method: String, _ fields: [String], _ link: Link, _ here: Here, _ friend: Friend)
        async throws -> String
    {
        let (owner, other) = (Owner(isSpent: here == .accountSpent), NodeID(Bytes32(9, 9, 9, 9)))
        let world = try await EdgeWorld(
            share: here == .shareSpent ? ByteCount(100_000) : .gigabytes(10),
            services: { ($0.website, $0.paths, $0.downloads, $0.support) = (owner, owner, owner, owner) })
        let file = world.facts(
            of: world.file, here == .noCopy ? .none : .complete, holders: friend == .none ? [] : [other])
        owner.file.withLock { $0 = file }
        world.route(
            other, url: friend == .onlyHTTPS ? "https://friend.example" : "http://friend.example",
            remaining: friend == .spent ? .zero : .gigabytes(10_000))
        world.routing.apply(link == .atSupporter ? .fileEnded(world.file, .withdrawn) : .file(file))
        if here == .unreadable { world.fail(with: RawClient.Failure()) }
        let path =
            switch link {
            case .link, .atSupporter: world.path
            case .stableName: "/anna/latest.mp4"
            case .path: "/tree/film.mp4"
            case .playlist: "/tree/list.m3u8"
            }
        let request = (["\(method) \(path) HTTP/1.1", "Host: a"] + fields + ["", ""]).joined(separator: "\r\n")
        let response = try await world.client().exchange(request, hasBody: method == "GET")
        await world.stop()
        let place = response["Location"].map { location in
            location.hasSuffix("?rest") ? "back here" : location.split(separator: "/").prefix(2).joined(separator: "//")
        }
        let sentence = response.status >= 400 ? response.text.split(separator: "\n").first.map(String.init) : nil
        return ["\(response.status)", place, response["Retry-After"].map { "\($0) s" }, sentence]
            .compactMap(\.self).joined(separator: ", ")
    }
}

/// Has the file under a stable name, at each path of a tree, and as a supporter.
private final class Owner: WebsiteBackend, PathBackend, DownloadObserver, SupportBackend {
    let file = Mutex<RoutingFile?>(nil)
    private let isSpent: Bool
    private var id: FileID { file.withLock { $0?.id } ?? FileID(.zero) }

    init(isSpent: Bool) { self.isSpent = isSpent }

    func answers(below segment: String) -> Bool { segment != "f" }
    func file(named name: String, of account: String) -> NamedFile? {
        account == "anna"
            ? NamedFile(id, name: "a film.mp4", account: nil, namedAt: EdgeWorld.wallTime, earlierNaming: nil) : nil
    }
    func page(replacing file: FileID, account: String?) -> String? { nil }
    func respond(to request: WebRequest) -> WebResponse { WebResponse(.found, fields: [("Location", "its link")]) }
    func page(explaining error: HTTPError, languages: String?) -> WebResponse { WebResponse(error.status) }

    func hasPaths(below segment: String) -> Bool { segment == "tree" }
    func file(at request: PathRequest) -> PathFile? { PathFile(.posted(id), modified: 1_600_000_000, account: "tree") }
    func choose(for request: SiteRequest) -> SiteChoice { fatalError("No site asks.") }
    func sender(of request: PathRequest) -> SiteAnswer { fatalError("No site asks.") }
    func compressed(_ file: RoutingFile, at path: PathFile?) -> CompressedFile? { nil }
    func isOfMember(_ segment: String, at head: HTTPRequestHead) -> Bool { false }
    func networkURL(ofName name: String, of publisher: NodeID) -> String? { nil }

    func begin(_ download: ReaderDownload) throws(Obstacle) -> @Sendable (Int64, BitRate?) -> Void {
        if isSpent { throw .account }
        return { _, _ in }
    }
    func obstacle(to download: ReaderDownload) -> Obstacle? { isSpent ? .account : nil }
    func count(_ download: ReaderDownload, sent: Int64, byMirror mirror: NodeID) {}
    func beginCopy(of file: FileID, size: ByteCount) -> (@Sendable (Int64) -> Void)? { nil }
    func access(to file: RoutingFile, name: [UInt8], account: String?) -> LinkAccess { LinkAccess() }
    func accept(counts body: [UInt8], from member: NodeID) {}

    func isSupporter(_ node: NodeID) -> Bool { false }
    func mayCopy(_ file: FileID, to supporter: NodeID) -> Bool { false }
    func prospect(ofCopying file: RoutingFile) -> CopyProspect { .none }
    func supported(_ file: FileID, isSecure: Bool) -> SupportedFile? {
        SupportedFile(self.file.withLock { $0?.own == .complete ? $0 : nil }, home: "http://publisher.example")
    }
    func copy(of file: FileID) -> RoutingFile.OwnCopy { self.file.withLock { $0?.own ?? .none } }
    func readerWaits(at offset: Int64, of file: FileID) {}
    func answer(_ order: [UInt8], from publisher: NodeID) -> [UInt8] { [] }
}
