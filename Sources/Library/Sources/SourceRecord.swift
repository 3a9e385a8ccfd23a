import Claims
import Foundation
public import Primitives
public import Storage

/// What a source remembers of a posted file. Its key is its percent-encoded path, with the source's name.
struct SourceRecord: Codable, Sendable {
    /// Only version 0.3.0 has written these.
    struct Validators: Codable, Sendable {
        var tag: String?
        var date: String?
    }

    private static let aliasLimit = 8

    let source: String
    /// `Source.place`
    let place: String
    let file: FileID
    let length: ByteCount
    /// In seconds since 1970.
    var modified: Int64
    var readAt: WallTime
    /// Nil in a record of version 0.3.0, which has `version` or `validators` instead.
    var origin: OriginFile?
    var version: String?
    var validators: Validators?
    /// The marks under which the origin has had the same bytes before.
    var aliases: [FileID]?
    /// The `ETag` that its first reader has got; nil for the file's ID.
    var tag: FileID?
    /// Whether its claim asks for copies; nil if that is not known.
    var wantsCopies: Bool?
    var presentation: Presentation?
    var allowsStale: Bool?
    /// Of a file in a folder.
    var device: UInt64?
    /// Nil in records up to version 0.4.0, which may have cut a website's file to the length that `HEAD` stated.
    var isLengthSure: Bool?
    /// The media type that a site with old links has given it.
    var siteType: String?
    /// Set for a segment of a live stream.
    var expires: WallTime?

    /// Whether a reader who is sent to another holder now might come too late.
    func isAboutToExpire(at now: WallTime) -> Bool { expires.map { $0 < now + .seconds(15) } ?? false }

    var terms: Terms { Terms(copies: wantsCopies == true ? nil : 0, expires: expires) }

    /// Whether the origin says that it still has these bytes.
    func describes(_ found: OriginFile) -> Bool {
        guard found.length == length else { return false }
        if let origin { return origin.mark == found.mark || aliases?.contains(found.mark) == true }
        return [version, validators?.tag ?? validators?.date].contains(found.tag) || version == "\(found.mark)"
    }

    /// For the same bytes under another validator.
    mutating func succeed(_ earlier: SourceRecord) {
        (tag, wantsCopies) = (earlier.tag, earlier.wantsCopies)
        aliases = ((earlier.aliases ?? []) + [earlier.origin?.mark].compactMap(\.self)).suffix(Self.aliasLimit)
    }

    func row(at key: String) throws -> SourceRow {
        SourceRow(
            key: key, file: file, terms: terms, details: String(decoding: try JSONEncoder().encode(self), as: UTF8.self)
        )
    }
}

extension Database {
    /// By the names of their sources.
    func sourceSites() throws -> [String: SourceSite] {
        try setting(.sourceSites).map { try JSONDecoder().decode([String: SourceSite].self, from: Data($0.utf8)) }
            ?? [:]
    }

    /// Where the files were last seen that only the folders of sources have.
    public func pathsInSourceFolders() throws(StorageError) -> [FileID: String] {
        let (files, decoder) = (try filesOfSourcesAlone(), JSONDecoder())
        var paths: [FileID: String] = [:]
        for (_, details) in try sourceFiles() {
            guard let record = try? decoder.decode(SourceRecord.self, from: Data(details.utf8)),
                record.device != nil, files.contains(record.file)
            else { continue }
            paths[record.file] = record.origin?.key
        }
        return paths
    }
}
