public import Operations
import Overlay
import Primitives
import Transport

/// Tries a new mirror with a few files, and says what it has and what will not work.
public struct MirrorTrial: Sendable {
    public static let fileCount = 6

    private let mirror: MirrorSettings
    private let results: [(copy: MirrorCopy, answer: MirrorAnswer)]
    /// For a path that no server has.
    private let unknown: MirrorAnswer

    /// - Throws: if the mirror could serve no reader, whatever files it has.
    public init(of mirror: MirrorSettings, with files: [Library.MirroredFile], by client: MirrorClient)
        async throws(AdminError)
    {
        let copies = files.map {
            MirrorCopy(
                FileID(.zero), of: $0.length,
                at: String(decoding: $0.path.utf8.dropFirst(mirror.folder.utf8.count), as: UTF8.self))
        }
        async let unknown = client.probe(
            MirrorCopy(FileID(.zero), of: ByteCount(1), at: "no-such-file-\(UInt32.random(in: 0 ... .max)).zip"))
        let results = await copies.mapConcurrently { await (copy: $0, answer: client.probe($0)) }
        (self.mirror, self.results, self.unknown) = (
            mirror, results.sorted { $0.copy.path < $1.copy.path }, await unknown
        )
        guard versions.isEmpty else { return }
        // A limit lets at least one request pass.
        guard self.unknown != .busy || results.contains(where: { $0.answer != .busy }) else {
            throw AdminError(.failed, "\(mirror.url) was not added, since it answers with the status 503.")
        }
        for answer in results.isEmpty ? [self.unknown] : results.map(\.answer) {
            switch answer {
            case .silent(let reason) where reason.contains("wrong version number"):
                throw AdminError(
                    .failed, "\(mirror.url) was not added, since it does not speak https; begin its URL with http://.")
            case .silent(let reason):
                throw AdminError(.failed, "\(mirror.url) was not added, since it cannot be reached: \(reason).")
            case .fault(.refused(let reason)):
                throw AdminError(.failed, "\(mirror.url) was not added, since it \(reason).")
            case .fault(.unaffordable):
                throw AdminError(.conflict, "This node has no allowance left for trying a mirror.")
            case .fault(.missing), .fault(.page), .fault(.different), .found, .limited, .busy, .inconclusive: break
            }
        }
    }

    /// Whether it is protected against hotlinking.
    /// - Parameter client: one that names another site as its `Referer`.
    public func refusesReferrers(_ client: MirrorClient) async -> Bool {
        for case (let copy, .found) in results {
            return if case .fault = await client.probe(copy) { true } else { false }
        }
        return false
    }

    private var versions: [MirrorVersion] {
        results.compactMap { if case .found(let version, _) = $0.answer { version } else { nil } }
    }

    public var remarks: [String] {
        let limits: [(applies: Bool, sentence: String)] = [
            (
                unknown == .fault(.page),
                "It answers with a web page for files that it lacks; this node sends no readers to those."
            ),
            (
                versions.contains(where: \.isWalled),
                "It answers browsers with a page or a refusal, so it gets only other programs."
            ),
            (
                versions.contains { $0.wrongType != nil },
                "It sends some files as text although they are none, so browsers are not sent there for those."
            ),
            (
                versions.contains { !$0.hasRanges },
                "It sends no ranges, so it gets no players, resumed downloads or torrent clients."
            ),
            (
                versions.contains { !$0.hasValidator },
                "It gives its files no date or ETag, so a change that keeps the length may go unnoticed."
            ),
            (
                versions.contains { !$0.isShared },
                "Scripts in web pages are not sent there, since it lacks “Access-Control-Allow-Origin: *”."
            ),
            (
                mirror.url.hasPrefix("http:"),
                "Readers who use https are not sent there, since its URL begins with http."
            ),
        ]
        return [contents] + limits.filter(\.applies).map(\.sentence)
    }

    private var contents: String {
        guard !results.isEmpty else {
            return
                "It answers, but this node knows no file in \(mirror.folder) to try; check that name unless the files come later."
        }
        let tried = "It has \(versions.count) of \(HumanReadable.count(results.count, "file", "files")) tried"
        guard let (copy, answer) = results.first(where: { if case .found = $0.answer { false } else { true } }) else {
            return tried + ". Each file is checked before its first reader is sent there."
        }
        guard answer != .limited, answer != .busy else { return tried + ", and has refused further requests for now." }
        let lack = answer == .fault(.different(mark: nil)) ? "has another length" : "cannot be had"
        return tried + "; \(mirror.url(of: copy.path)) \(lack). "
            + (versions.isEmpty
                ? "Fill the mirror, or check its URL." : "It gets readers only for the files that pass a check.")
    }
}
