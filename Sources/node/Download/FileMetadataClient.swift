import Catalogue
import Foundation
import Operations
import Primitives
import Transport

/// Fetches the documents that nodes serve about a file: its manifest and its list of mirrors.
struct FileMetadataClient: Sendable {
    private let httpClient: HTTPClient
    private let link: FileLink

    /// The longest manifest that is accepted. A manifest lists at most 65,536 hashes of 32 bytes, which take 2 MiB.
    static let manifestLimit = ByteCount.mebibytes(3)
    static let mirrorsLimit = ByteCount.mebibytes(1)
    static let timeLimit = Duration.seconds(30)
    /// The name to use if the link has none. A name is needed because the URL of a document is the file's link with a
    /// suffix: `…/<name>.manifest`.
    static let placeholderName = "file"

    init(_ link: FileLink, _ httpClient: HTTPClient) {
        self.httpClient = httpClient
        var link = link
        if link.name.isEmpty { link.name = Self.placeholderName }
        self.link = link
    }

    /// The manifest, checked against the link.
    func manifest() async throws -> Manifest {
        let answer: HTTPClientResponse
        do {
            answer = try await httpClient.send(request(".manifest", limit: Self.manifestLimit))
        } catch {
            throw CommandError(
                "The node \(link.node) does not answer (\(error)); check the link, or use one to another node.")
        }
        switch answer.head.status {
        case 200: break
        case 404: throw CommandError("The node \(link.node) does not know this file; check the link.")
        case 410, 451:
            throw CommandError(Self.absence(answer.body, at: link.node))
        case 429, 503:
            throw CommandError("The node \(link.node) is too busy to answer now; try again in a few minutes.")
        default:
            throw CommandError(
                "The server \(link.node) answers with status \(answer.head.status), so it is not a Potluck node; "
                    + "check the link.")
        }
        guard let manifest = try? Manifest(wireBytes: answer.body), manifest.file == link.file, manifest.isConsistent
        else {
            throw CommandError(
                "The answer of \(link.node) does not match the link; use a link to another node, because this one is broken, "
                    + "lies or is not a Potluck node.")
        }
        return manifest
    }

    /// The error message for a file that a node no longer offers. It quotes the node's reason, shortened and without
    /// control characters, because the node is not trusted.
    static func absence(_ body: [UInt8], at node: String) -> String {
        let said = String(decoding: body.prefix(200), as: UTF8.self).split(whereSeparator: \.isNewline).first
        let reason = said.map { " (“\($0.printable)”)" } ?? ""
        return "The node \(node) no longer offers this file\(reason); ask the person who gave you the link for a new "
            + "one."
    }

    /// The URLs that offer the file, best first. Empty if the node does not answer.
    func mirrors() async -> [FileLink.Mirror] {
        guard let answer = try? await httpClient.send(request(".mirrorlist", limit: Self.mirrorsLimit)),
            answer.head.status == 200
        else { return [] }
        return FileLink.mirrors(in: Data(answer.body), of: link.file)
    }

    private func request(_ ending: String, limit: ByteCount) -> HTTPClientRequest {
        var link = link
        link.name += ending
        var request = HTTPClientRequest("GET", link.description)
        request.usesProxy = true
        request.answerLimit = limit
        request.timeLimit = Self.timeLimit
        return request
    }
}
